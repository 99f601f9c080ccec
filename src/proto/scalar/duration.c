#include "proto/scalar/duration.h"

#include "base/mem.h"

#include <stdckdint.h>

static bool is_digit(struct str s)
{
    return s.n && s.p[0] >= '0' && s.p[0] <= '9';
}

static void advance(struct str *s, size_t n)
{
    *s = (struct str){s->p + n, s->n - n};
}

/* Consumes the leading digits of *s as a number. Returns false if the number is too large. */
static bool take_whole(struct str *s, uint64_t *out)
{
    for (*out = 0; is_digit(*s); advance(s, 1)) {
        if (*out > (1ULL << 63) / 10) return false;
        *out = *out * 10 + (uint64_t)(s->p[0] - '0');
        if (*out > 1ULL << 63) return false;
    }
    return true;
}

/* Consumes the digits after the decimal point. The fraction is *value / *scale. Digits that do not fit into *value are
 * skipped. */
static void take_fraction(struct str *s, uint64_t *value, double *scale)
{
    bool full = false;
    for (*value = 0, *scale = 1; is_digit(*s); advance(s, 1)) {
        full |= *value > ((1ULL << 63) - 1) / 10;
        if (full) continue;
        *value = *value * 10 + (uint64_t)(s->p[0] - '0');
        *scale *= 10;
    }
}

static struct str take_unit(struct str *s)
{
    struct str unit = {s->p, 0};
    while (unit.n < s->n && s->p[unit.n] != '.' &&
           !is_digit((struct str){s->p + unit.n, s->n - unit.n}))
        unit.n++;
    advance(s, unit.n);
    return unit;
}

static uint64_t unit_ns(struct str unit)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{.name = "ns", .ns = 1},           {.name = "us", .ns = 1000},
                 {.name = "\xc2\xb5s", .ns = 1000}, /* The micro sign, U+00B5. */
                 {.name = "\xce\xbcs", .ns = 1000}, /* The Greek letter mu, U+03BC. */
                 {.name = "ms", .ns = 1000000},     {.name = "s", .ns = 1000000000},
                 {.name = "m", .ns = 60000000000},  {.name = "h", .ns = 3600000000000}};
    for (size_t i = 0; i < COUNT_OF(units); i++)
        if (str_is(unit, units[i].name)) return units[i].ns;
    return 0;
}

static int invalid(struct str text, struct error *err)
{
    return error_set(err, E_INVALID, "time: invalid duration \"%.*s\"", STR_ARGS(text));
}

/* Consumes one number and its unit from *rest, and adds the nanoseconds to *sum. */
static int add_part(struct str text, struct str *rest, uint64_t *sum, struct error *err)
{
    uint64_t whole, fraction = 0, scaled;
    double scale = 1;
    size_t before = rest->n;
    if (!is_digit(*rest) && rest->p[0] != '.') return invalid(text, err);
    if (!take_whole(rest, &whole)) return invalid(text, err);
    size_t digits = before - rest->n;
    if (rest->n && rest->p[0] == '.') {
        advance(rest, 1);
        before = rest->n;
        take_fraction(rest, &fraction, &scale);
        digits += before - rest->n;
    }
    if (!digits) return invalid(text, err);
    struct str unit = take_unit(rest);
    uint64_t ns = unit_ns(unit);
    if (!unit.n)
        return error_set(err, E_INVALID, "time: missing unit in duration \"%.*s\"", STR_ARGS(text));
    if (!ns)
        return error_set(err, E_INVALID, "time: unknown unit \"%.*s\" in duration \"%.*s\"",
                         STR_ARGS(unit), STR_ARGS(text));
    if (ckd_mul(&scaled, whole, ns)) return invalid(text, err);
    scaled += (uint64_t)((double)fraction * ((double)ns / scale));
    if (scaled > 1ULL << 63 || ckd_add(sum, *sum, scaled) || *sum > 1ULL << 63)
        return invalid(text, err);
    return 0;
}

int duration_parse(struct str text, int64_t *out_ns, struct error *err)
{
    struct str rest = text;
    uint64_t sum = 0;
    bool negative = rest.n && rest.p[0] == '-';
    if (negative || (rest.n && rest.p[0] == '+')) advance(&rest, 1);
    if (!rest.n) return invalid(text, err);
    if (str_is(rest, "0")) rest.n = 0;
    while (rest.n) {
        int rc = add_part(text, &rest, &sum, err);
        if (rc) return rc;
    }
    if (!negative && sum > INT64_MAX) return invalid(text, err);
    *out_ns = negative ? (int64_t)(0 - sum) : (int64_t)sum;
    return 0;
}
