#include "bench/arrivals/csv_values.h"

#include "base/mem.h"
#include "proto/scalar/duration.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <strings.h>

enum { CELL_MAX = 64 };
#define CSV_AMOUNT_MAX 9e15

bool csv_is_missing(struct str text)
{
    static const char *const spellings[] = {"nan", "nat",  "null", "none", "<none>",
                                            "n/a", "#n/a", "na",   "-",    "\\n"};
    for (size_t i = 0; i < COUNT_OF(spellings); i++)
        if (text.n == strlen(spellings[i]) && strncasecmp(text.p, spellings[i], text.n) == 0)
            return true;
    return !text.n;
}

/* Copies a number with a decimal point instead of a decimal comma, and without the space before its unit. It refuses
 * separators that mean different things in different countries. */
static const char *cell_normalize(struct csv_cell cell, char out[CELL_MAX])
{
    if (cell.text.n >= CELL_MAX || memchr(cell.text.p, 0, cell.text.n)) return "is not a number";
    snprintf(out, CELL_MAX, "%.*s", STR_ARGS(cell.text));
    size_t whole = strspn(out, "0123456789");
    char *mark = out + whole;
    if (*mark == ',' || (*mark == '.' && cell.delimiter == ';')) {
        size_t digits = strspn(mark + 1, "0123456789");
        if (digits == 3 && whole && whole <= 3 && out[0] != '0')
            return "may have a thousands separator; remove it, or add a 0 to the decimals";
        *mark = '.';
    }
    char *space = strchr(out, ' ');
    if (space && isalpha((unsigned char)space[1])) memmove(space, space + 1, strlen(space));
    return NULL;
}

static bool cell_is_plain(const char *text, double *out)
{
    char *end;
    if (text[strspn(text, "0123456789.eE+-")]) return false;
    *out = strtod(text, &end);
    return end != text && !*end && isfinite(*out);
}

static const char *cell_check_range(double value)
{
    return value < 0 ? "is negative" : value > CSV_AMOUNT_MAX ? "is too large" : NULL;
}

static const char *cell_parse_quantity(struct csv_cell cell, bool bytes, double *out)
{
    char text[CELL_MAX];
    const char *problem = cell_normalize(cell, text);
    int64_t milli;
    if (problem) return problem;
    if (cell_is_plain(text, out)) return cell_check_range(*out *= cell.unit ? cell.unit : 1);
    if (cell.unit)
        return "is not a plain number, which this column needs because its name gives the unit";
    size_t n = strlen(text);
    if (bytes && n > 1 && text[n - 1] == 'B') text[--n] = 0;
    if (bytes && n > 1 && text[n - 1] == 'K') text[n - 1] = 'k';
    if (!quantity_milli(str_of(text), &milli))
        return bytes ? "is not an amount of memory; write it as in 512Mi or 4Gi"
                     : "is not a number or quantity; write it as in 2, 0.5 or 500m";
    return cell_check_range(*out = (double)milli / 1000);
}

const char *csv_parse_amount(struct csv_cell cell, double *out)
{
    return cell_parse_quantity(cell, false, out);
}

const char *csv_parse_bytes(struct csv_cell cell, double *out)
{
    const char *problem = cell_parse_quantity(cell, true, out);
    if (problem || cell.unit || *out == 0 || *out >= 1 << 20) return problem;
    return "is less than 1Mi; add a unit as in 512Mi, or name the column's unit with --column "
           "memory_mib=NAME (or memory_gib, memory_bytes)";
}

static bool cell_is_integer(struct csv_cell cell, double least, double most, double *out)
{
    char text[CELL_MAX];
    return !cell_normalize(cell, text) && cell_is_plain(text, out) && *out == floor(*out) &&
           *out >= least && *out <= most;
}

const char *csv_parse_whole(struct csv_cell cell, double *out)
{
    return cell_is_integer(cell, 0, 1e6, out) ? NULL : "is not a whole number from 0 to 1000000";
}

const char *csv_parse_priority(struct csv_cell cell, double *out)
{
    return cell_is_integer(cell, INT32_MIN, 1e9, out)
               ? NULL
               : "is not a whole number up to 1000000000; if this is no Kubernetes priority, skip "
                 "the column with --column priority=";
}

const char *csv_parse_priority_class(struct csv_cell cell, double *out)
{
    static const struct {
        const char *word;
        double priority;
    } classes[] = {{"hp", 1000}, {"high", 1000}, {"lp", 0}, {"low", 0}, {"spot", 0}};
    for (size_t i = 0; i < COUNT_OF(classes); i++) {
        if (cell.text.n != strlen(classes[i].word) ||
            strncasecmp(cell.text.p, classes[i].word, cell.text.n) != 0)
            continue;
        *out = classes[i].priority;
        return NULL;
    }
    return "is not HP, high, LP, low or spot; skip the column with --column priority_class=";
}

const char *csv_parse_time(struct csv_cell cell, double *out)
{
    char text[CELL_MAX];
    struct moment moment;
    if (cell.text.n >= strlen("2026-01-31") && cell.text.p[4] == '-' &&
        !moment_parse(cell.text, NULL, 0, &moment, NULL)) {
        *out = (double)moment.first_ms / 1e3;
        return NULL;
    }
    const char *problem = cell_normalize(cell, text);
    if (problem) return problem;
    if (!cell_is_plain(text, out))
        return "is not a time; write seconds, or a date as in 2026-01-31T03:12:00Z";
    /* As Unix seconds, this would be after the year 5000. */
    if (!cell.unit && *out >= 1e11)
        return "is too large for seconds; give --time-unit ms, us or ns";
    return cell_check_range(*out *= cell.unit ? cell.unit : 1);
}

static bool cell_is_clock(struct str text, double *out)
{
    struct str part;
    uint64_t number;
    int parts = 0;
    for (*out = 0; str_split(&text, ':', &part); parts++) {
        if (!str_to_u64(part, &number) || (parts && number >= 60)) return false;
        *out = *out * 60 + (double)number;
    }
    return parts == 3;
}

const char *csv_parse_duration(struct csv_cell cell, double *out)
{
    char text[CELL_MAX];
    const char *problem = cell_normalize(cell, text);
    int64_t count;
    if (problem) return problem;
    if (cell_is_plain(text, out))
        *out *= cell.unit ? cell.unit : 1;
    else if (!duration_parse(str_of(text), &count, NULL))
        *out = (double)count / 1e9;
    else if (moment_parse_age(str_of(text), &count))
        *out = (double)count;
    else if (!cell_is_clock(str_of(text), out))
        return "is not a duration; write seconds, or as in 1h30m or 01:30:00";
    return cell_check_range(*out);
}
