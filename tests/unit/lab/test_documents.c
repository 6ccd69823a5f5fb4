/* The documents of an experiment: chosen, laid out in libraries, checked byte by byte. */
#include "../../../src/experiment/documents.h"
#include "../../support/test.h"
#include "../store_help.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[256], tempdir[256];

static int make_dir(void **state)
{
    (void)state;
    help_make_dir(dir, "documents");
    help_make_dir(tempdir, "documents-temp");
    return 0;
}

/* Two peers, so as many documents are needed as twice the files. */
static enum di_err open_from(struct documents *d, const char *from, size_t files, char why[512])
{
    struct experiment_config cfg;
    experiment_config_init(&cfg);
    cfg.peers = 2;
    cfg.files_per_peer = files;
    cfg.rfc_dir = from;
    cfg.seed = 1;
    why[0] = '\0';
    return documents_open(d, &cfg, tempdir, why);
}

TEST_WITH(documents_are_the_texts_that_a_peer_would_offer, make_dir, NULL)
{
    struct documents d;
    char why[512], name[512];
    help_write_text(dir, "RFC7.TXT", "seven");
    help_write_text(dir, "rfc0099999.txt", "large");
    help_write_text(dir, "rfc8.txt", "");
    help_write_text(dir, "rfc11.txt", "Network Working Group\nRequest for Comments: 12\n");
    help_write_text(dir, "rfc9.pdf", "%PDF-1.4 nine");
    help_write_text(dir, "rfc-index.txt", "not this one");
    (void)snprintf(name, sizeof name, "%s/rfc10.txt", dir);
    assert_int_equal(mkdir(name, 0700), 0);
    assert_int_equal(open_from(&d, dir, 1, why), DI_OK);
    assert_int_equal(d.count, 2);
    assert_int_equal(documents_find(&d, 7)->bytes, 5);
    assert_non_null(documents_find(&d, 99999));
    assert_null(documents_find(&d, 8));
    documents_close(&d);

    help_make_dir(tempdir, "documents-again");
    assert_int_equal(open_from(&d, dir, 2, why), DI_NOT_FOUND);
    assert_non_null(strstr(why, "contains 2 shareable text documents"));
}

TEST_WITH(a_directory_of_many_documents_is_taken_and_its_end_shown, make_dir, NULL)
{
    struct documents d;
    char deep[512], name[32], why[512];
    (void)snprintf(deep, sizeof deep, "%s/%0100d", dir, 7);
    assert_int_equal(mkdir(deep, 0700), 0);
    for (unsigned n = 1; n <= 200; n++) {
        (void)snprintf(name, sizeof name, "rfc%u.txt", n);
        help_write_text(deep, name, name);
    }
    assert_int_equal(open_from(&d, deep, 100, why), DI_OK);
    assert_int_equal(d.count, 200);
    assert_non_null(strstr(d.description, "200 RFCs from ..."));
    assert_non_null(strstr(d.description, "0007, "));
    documents_close(&d);
}

TEST_WITH(the_description_names_the_directory_without_its_path, make_dir, NULL)
{
    struct documents d;
    char given[512], why[512];
    (void)snprintf(given, sizeof given, "%s/rfcs/", dir);
    assert_int_equal(mkdir(given, 0700), 0);
    help_write_text(given, "rfc1.txt", "one");
    help_write_text(given, "rfc2.txt", "two");
    assert_int_equal(open_from(&d, given, 1, why), DI_OK);
    assert_string_equal(d.description, "2 RFCs from rfcs, 6 B");
    documents_close(&d);
}

TEST_WITH(a_directory_that_is_not_there_is_named, make_dir, NULL)
{
    struct documents d;
    char none[512], why[512];
    (void)snprintf(none, sizeof none, "%s/none", dir);
    assert_int_equal(open_from(&d, none, 1, why), DI_NOT_FOUND);
    assert_non_null(strstr(why, none));
    /* Nor can any be made there. */
    struct experiment_config cfg;
    experiment_config_init(&cfg);
    cfg.peers = 2;
    cfg.files_per_peer = 1;
    assert_int_not_equal(documents_open(&d, &cfg, none, why), DI_OK);
}

TEST_WITH(a_library_is_laid_out_and_checked, make_dir, NULL)
{
    struct documents d;
    char library[512], none[600], why[512];
    help_write_text(dir, "rfc7.txt", "seven");
    help_write_text(dir, "rfc8.txt", "eight");
    assert_int_equal(open_from(&d, dir, 1, why), DI_OK);
    (void)snprintf(library, sizeof library, "%s/library", tempdir);
    (void)snprintf(none, sizeof none, "%s/none", tempdir);
    assert_int_equal(mkdir(library, 0700), 0);

    const struct experiment_document *seven = documents_find(&d, 7);
    assert_int_not_equal(documents_verify_copy(seven, library, why), DI_OK);
    assert_non_null(strstr(why, "was reported as downloaded but"));
    assert_int_equal(documents_install(&d, 0, 2, library, why), DI_OK);
    assert_int_equal(documents_verify_copy(seven, library, why), DI_OK);
    /* They are there: not written over. */
    assert_int_equal(documents_install(&d, 0, 2, library, why), DI_EXISTS);
    assert_int_not_equal(documents_install(&d, 0, 2, none, why), DI_OK);
    assert_non_null(strstr(why, "cannot copy to "));

    char copy[600];
    (void)snprintf(copy, sizeof copy, "%s/rfc7.txt", library);
    assert_int_equal(unlink(copy), 0);
    help_write_text(library, "rfc7.txt", "Seven");
    assert_int_equal(documents_verify_copy(seven, library, why), DI_MISMATCH);
    help_write_text(library, "rfc7.txt", "seven, and more");
    assert_int_equal(documents_verify_copy(seven, library, why), DI_MISMATCH);
    assert_non_null(strstr(why, "copy: 15 bytes, original: 5 bytes"));
    documents_close(&d);
}
