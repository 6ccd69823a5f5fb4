/*
 * The minimum and the maximum of two numbers. Pure.
 *
 * Each argument is evaluated once, so it may read a clock or an atomic. The result has the type of a + b.
 */
#ifndef P2PDI_BASE_MINMAX_H
#define P2PDI_BASE_MINMAX_H

#define DI_MIN(a, b) MINMAX_FUNCTION(min, (a) + (b))(a, b)
#define DI_MAX(a, b) MINMAX_FUNCTION(max, (a) + (b))(a, b)

/* Selects the function for the type of `sum`. _Generic does not evaluate `sum`. */
/* clang-format off */
#define MINMAX_FUNCTION(which, sum) _Generic((sum), \
    int: di_##which##_int, \
    unsigned: di_##which##_unsigned, \
    long: di_##which##_long, \
    unsigned long: di_##which##_ulong, \
    long long: di_##which##_llong, \
    unsigned long long: di_##which##_ullong, \
    double: di_##which##_double)
/* clang-format on */

#define MINMAX_DEFINE(type, name)                                                                  \
    static inline type di_min_##name(type a, type b)                                               \
    {                                                                                              \
        return a < b ? a : b;                                                                      \
    }                                                                                              \
    static inline type di_max_##name(type a, type b)                                               \
    {                                                                                              \
        return a > b ? a : b;                                                                      \
    }

MINMAX_DEFINE(int, int)
MINMAX_DEFINE(unsigned, unsigned)
MINMAX_DEFINE(long, long)
MINMAX_DEFINE(unsigned long, ulong)
MINMAX_DEFINE(long long, llong)
MINMAX_DEFINE(unsigned long long, ullong)
MINMAX_DEFINE(double, double)

#endif
