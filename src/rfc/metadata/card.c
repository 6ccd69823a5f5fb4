/* Converts RFC statuses, series and months to and from words. Pure. */
#include "p2pdi/rfc/metadata/card.h"

static const struct {
    const char *text, *brief;
} statuses[] = {
#define X(name, text, brief) {text, brief},
    RFC_STATUS_MAP(X)
#undef X
};

static const char *const series_names[] = {"", "BCP", "STD", "FYI"};

static const char *const months[] = {"",        "January",  "February", "March",  "April",
                                     "May",     "June",     "July",     "August", "September",
                                     "October", "November", "December"};

const char *rfc_status_text(enum rfc_status status)
{
    return statuses[status < RFC_STATUS_COUNT ? status : RFC_STATUS_UNKNOWN].text;
}

const char *rfc_status_abbreviation(enum rfc_status status)
{
    return statuses[status < RFC_STATUS_COUNT ? status : RFC_STATUS_UNKNOWN].brief;
}

enum rfc_status rfc_status_parse(struct slice words)
{
    for (enum rfc_status status = 0; status < RFC_STATUS_COUNT; status++)
        if (slice_equal_nocase(slice_trim(words), slice_of(statuses[status].text)))
            return status;
    return RFC_STATUS_UNKNOWN;
}

const char *rfc_series_text(enum rfc_series series)
{
    return series_names[series <= RFC_SERIES_FYI ? series : RFC_SERIES_NONE];
}

enum rfc_series rfc_series_parse(struct slice word, uint32_t *number)
{
    const size_t number_offset = word.n > 3 && word.p[3] == '-' ? 4 : 3; /* "bcp-14" */
    for (enum rfc_series series = RFC_SERIES_BCP; word.n > 3 && series <= RFC_SERIES_FYI; series++)
        if (slice_equal_nocase((struct slice){word.p, 3}, slice_of(series_names[series])) &&
            text_parse_u32(slice_trim(slice_after(word, number_offset)), RFC_NUMBER_MAX, number))
            return series;
    return RFC_SERIES_NONE;
}

const char *rfc_absence_text(enum rfc_absence absence)
{
    static const char *const words[] = {
        [RFC_NOT_ABSENT] = "",
        [RFC_NOT_ISSUED] = "was never issued",
        [RFC_WITHOUT_TEXT] =
            "has no plain-text version; it was published only in another format, such as PDF"};
    return words[absence];
}

const char *rfc_month_text(unsigned month)
{
    return months[month <= 12 ? month : 0];
}

unsigned rfc_month_parse(struct slice word)
{
    for (unsigned month = 1; month <= 12; month++)
        if (slice_equal_nocase(word, slice_of(months[month])))
            return month;
    return 0;
}

bool rfc_relatives_has(const struct rfc_relatives *list, uint32_t rfc)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->rfcs[i] == rfc)
            return true;
    return false;
}
