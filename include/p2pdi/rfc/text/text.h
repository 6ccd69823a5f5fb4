/*
 * The parsed text of an RFC: its lines without page breaks, and its sections, references and links.
 * The terminal output, the web pages and the search all use this rather than parsing RFCs
 * themselves. Pure.
 *
 * Any peer can supply a malicious file. Parsing therefore takes linear time, and at most ten times
 * the file's size in memory; a file below 1 MiB counts as 1 MiB. Lines, headings, references or
 * links that exceed the limits are omitted, and a note at the end of the text reports this.
 */
#ifndef P2PDI_RFC_TEXT_H
#define P2PDI_RFC_TEXT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/rfc_attrs.h"
#include "p2pdi/common/base/text.h"

#include <stddef.h>
#include <stdint.h>

#define RFC_LINE_SIZE 1024  /* including the NUL; a longer line is split */
#define RFC_SECTION_SIZE 24 /* for a section number, including the NUL */
#define RFC_LABEL_SIZE 48

/*
 * The part of the document that a line belongs to. Parts after RFC_PART_ABSTRACT have no technical
 * content.
 */
enum rfc_part {
    RFC_PART_BODY,
    RFC_PART_HEADING, /* the heading of a section of the body */
    RFC_PART_ABSTRACT,
    RFC_PART_HEAD,        /* number, authors and title on the first page */
    RFC_PART_BOILERPLATE, /* status, copyright, addresses, acknowledgements, index */
    RFC_PART_CONTENTS,
    RFC_PART_REFERENCES,
};

#define RFC_NOTE_MARK "!! " /* prefix of each line of an inserted note */

/*
 * The kind of inserted note that a line belongs to, or NONE for the RFC's own text. See
 * rfc_notes_insert.
 */
enum rfc_note {
    RFC_NOTE_NONE,
    RFC_NOTE_VERIFIED,
    RFC_NOTE_EDITORIAL, /* a verified erratum that is only editorial */
    RFC_NOTE_UNVERIFIED,
    RFC_NOTE_SUCCESSORS,
    RFC_NOTE_LIMIT,
};

struct rfc_line {
    const char *text;     /* sanitised UTF-8, without tabs or trailing spaces; never NULL */
    uint32_t source_line; /* line number in the file, starting at 1 */
    uint16_t len;         /* in bytes */
    uint16_t indent;
    enum rfc_part part;
    enum rfc_note note;
};

struct rfc_section {
    char number[RFC_SECTION_SIZE]; /* "4.2", "A.1", "A"; "" if unnumbered, like "Abstract" */
    char title[RFC_TITLE_SIZE];    /* without the number; may be "" */
    bool is_appendix;
    int depth;            /* 0 at the top level */
    size_t line;          /* the first line of the heading */
    size_t heading_lines; /* number of lines in the heading */
    /* Offset of body text that begins on the heading's line; 0 if there is none. */
    uint16_t body_offset;
    size_t end; /* the first line after the section and its subsections */
};

/* A page with a numbered footer. The page begins after the previous footer. */
struct rfc_page {
    char number[8];       /* "49", "iii" */
    uint32_t footer_line; /* the footer's line number in the file */
};

enum rfc_reference_kind { RFC_REFERENCE_UNCLASSIFIED, RFC_NORMATIVE, RFC_INFORMATIVE };

/* An entry in a list of references. An entry that names several RFCs appears once for each. */
struct rfc_reference {
    char label[RFC_LABEL_SIZE]; /* without brackets: "HTTP", "RFC2119", "12"; "" if it has none */
    uint32_t rfc;               /* 0 if the entry does not cite an RFC */
    enum rfc_reference_kind kind;
    size_t line, end; /* `end` is exclusive */
};

enum rfc_link_kind {
    RFC_LINK_CITATION, /* "RFC 793", "[RFC793]", "[HTTP]", "793" in "Obsoletes: 793" */
    RFC_LINK_SECTION,  /* "Section 5.3", "Appendix A", a number in the table of contents */
    RFC_LINK_FIGURE,   /* "Figure 3", "Table 2"; only rfc_anchors_link_figures finds these */
};

/*
 * A hyperlink within a line. "Section 2 of [HTTP]" yields a section link and a citation link, which
 * both point to that section. A link within the document is created only if its target exists.
 */
struct rfc_link {
    size_t line;
    uint16_t from, to; /* the link's range of bytes within its line */
    enum rfc_link_kind kind;
    uint32_t rfc; /* the target RFC, or 0 if the link points to `target_line` in this document */
    char section[RFC_SECTION_SIZE]; /* "" if the target is a whole RFC, or a reference */
    size_t target_line; /* the line of a heading, a figure, or a reference to a non-RFC */
    const struct rfc_reference *reference; /* the entry that a label like [HTTP] names, or NULL */
};

struct rfc_cancel {
    bool (*is_cancelled)(void *arg); /* NULL if the work cannot be cancelled */
    void *arg;
};

/* A parsed RFC. The arrays are in text order. */
struct rfc_text {
    uint32_t rfc;
    size_t size_bytes; /* the size of the file */
    struct rfc_cancel cancel;
    struct rfc_line *lines;
    size_t count;
    struct rfc_section *sections;
    size_t section_count;
    uint16_t *sections_by_number; /* indexes of the numbered sections, sorted by section number */
    size_t numbered_count;
    struct rfc_page *pages;
    size_t page_count;
    struct rfc_reference *references;
    size_t reference_count;
    bool has_split_references; /* normative and informative references are listed separately */
    struct rfc_link *links;
    size_t link_count;
    char *bytes; /* storage for the lines' text: consecutive strings, each with its NUL */
    char *note_bytes;
    char *note_marks; /* a change mark for each byte of note_bytes (rfc_notes_change_marks) */
};

/*
 * Parses the untrusted bytes of a file: UTF-8 or Windows-1252, with LF or CRLF line ends. The
 * bytes are copied. Errors: DI_NOMEM.
 */
enum di_err rfc_text_new(uint32_t rfc, struct slice bytes, struct rfc_text **out);
/*
 * Like rfc_text_new, but may return DI_CANCELLED. `cancel` is stored in the result, and is also
 * polled later when finding blocks, placing errata and rendering the web page.
 */
enum di_err rfc_text_new_cancellable(uint32_t rfc, struct slice bytes, struct rfc_cancel cancel,
                                     struct rfc_text **out);
/*
 * Splits a file into lines and removes page breaks, but does not find pages, sections or links.
 * Errors: DI_NOMEM.
 */
enum di_err rfc_text_new_lines(struct slice bytes, struct rfc_text **out);
void rfc_text_free(struct rfc_text *t);

#define RFC_CANCEL_STEPS 1024

/*
 * Was the work cancelled? `step` is the caller's loop counter; the callback is polled only every
 * RFC_CANCEL_STEPS steps.
 */
static inline bool rfc_text_is_cancelled(const struct rfc_text *t, size_t step)
{
    return step % RFC_CANCEL_STEPS == 0 && t->cancel.is_cancelled != NULL &&
           t->cancel.is_cancelled(t->cancel.arg);
}

/* Does the next line of a paragraph join this one without a space, as after "Retry-"? */
bool rfc_line_joins_next(const struct rfc_line *l);
/* Returns the length of a section number without a final ".0": 3 and 3.0 are the same section. */
size_t rfc_section_number_length(const char *number);
/* Finds a section by its number, such as "4.2" or "a.1". Returns NULL if there is none. */
const struct rfc_section *rfc_text_find_section(const struct rfc_text *t, const char *number);
/*
 * Returns the innermost section that contains a line, or NULL if the line precedes the first
 * section.
 */
const struct rfc_section *rfc_text_section_at(const struct rfc_text *t, size_t line);
/* Returns the links of a line from left to right, and stores their number in *count. */
const struct rfc_link *rfc_text_line_links(const struct rfc_text *t, size_t line, size_t *count);
/* Looks up an RFC's title in the text's references. Returns false if it is not there. */
bool rfc_text_reference_title(const struct rfc_text *t, uint32_t rfc, char out[RFC_TITLE_SIZE]);

#define RFC_HEAD_NUMBERS_MAX 64

/* The metadata on an RFC's first page. Missing values are "" or 0. */
struct rfc_header_fields {
    char authors[256]; /* "R. Fielding, Ed., M. Nottingham, Ed." */
    char category[48]; /* at the time of publication: "Standards Track", "Informational" */
    int year, month;   /* month: 1 to 12 */
    uint32_t obsoletes[RFC_HEAD_NUMBERS_MAX], updates[RFC_HEAD_NUMBERS_MAX];
    size_t obsoletes_count, updates_count;
};

/* Reads the metadata on the first page, except for the title (see first_page_title). */
void rfc_text_parse_header(const struct rfc_text *t, struct rfc_header_fields *out);

#endif
