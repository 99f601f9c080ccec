/* Conversions between types. Those of constants are made when an expression is compiled. */
#include "kube/cel/function.h"
#include "kube/cel/text.h"
#include "kube/cel/time.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

static struct cel_value same(CEL_CALL)
{
    return args[0];
}

static struct cel_value unreadable(struct cel_run *run, enum cel_kind wanted)
{
    return cel_fail(run, "type conversion error from 'string' to '%s'", cel_kind_name(wanted));
}

static struct cel_value double_to_int(CEL_CALL)
{
    double d = args[0].d;
    /* The limits themselves are rounded numbers, and refused. */
    if (!(d > -9223372036854775808.0 && d < 9223372036854775808.0))
        return cel_fail(run, "integer overflow");
    return cel_int((int64_t)d);
}

static struct cel_value uint_to_int(CEL_CALL)
{
    return args[0].u > INT64_MAX ? cel_fail(run, "integer overflow") : cel_int(args[0].i);
}

static struct cel_value string_to_int(CEL_CALL)
{
    struct str s = args[0].s;
    int64_t i;
    if (s.n > 1 && s.p[0] == '+' && s.p[1] != '-') s = (struct str){s.p + 1, s.n - 1};
    if (str_to_i64(s, &i)) return cel_int(i);
    return unreadable(run, CEL_INT);
}

static struct cel_value time_to_int(CEL_CALL)
{
    return cel_int(args[0].time.unix_s);
}

static struct cel_value int_to_uint(CEL_CALL)
{
    return args[0].i < 0 ? cel_fail(run, "unsigned integer overflow") : cel_uint(args[0].u);
}

static struct cel_value double_to_uint(CEL_CALL)
{
    double d = args[0].d;
    if (!(d >= 0 && d < 18446744073709551616.0)) return cel_fail(run, "unsigned integer overflow");
    return cel_uint((uint64_t)d);
}

static struct cel_value string_to_uint(CEL_CALL)
{
    uint64_t u;
    if (str_to_u64(args[0].s, &u)) return cel_uint(u);
    return unreadable(run, CEL_UINT);
}

static struct cel_value int_to_double(CEL_CALL)
{
    return cel_double(args[0].kind == CEL_INT ? (double)args[0].i : (double)args[0].u);
}

static struct cel_value string_to_double(CEL_CALL)
{
    char text[400], *end = text;
    struct str s = args[0].s;
    if (s.n && s.n < sizeof text) {
        memcpy(text, s.p, s.n);
        text[s.n] = '\0';
        errno = 0;
        double d = strtod(text, &end);
        bool blank = text[0] == ' ' || (text[0] >= '\t' && text[0] <= '\r');
        bool overflow = errno == ERANGE && isinf(d);
        if (*end == '\0' && (size_t)(end - text) == s.n && !blank && !overflow)
            return cel_double(d);
    }
    return unreadable(run, CEL_DOUBLE);
}

static struct cel_value string_to_bool(CEL_CALL)
{
    static const char *const words[2][6] = {{"false", "False", "FALSE", "f", "F", "0"},
                                            {"true", "True", "TRUE", "t", "T", "1"}};
    for (unsigned i = 0; i < 12; i++)
        if (str_is(args[0].s, words[i / 6][i % 6])) return cel_bool(i / 6);
    return unreadable(run, CEL_BOOL);
}

static struct cel_value to_string(CEL_CALL)
{
    struct buf text buf_auto = BUF_INIT;
    if (cel_text_of(args[0], &text)) return cel_text_take(run, &text);
    return cel_fail(run, "invalid UTF-8 in bytes, cannot convert to string");
}

static struct cel_value to_bytes(CEL_CALL)
{
    return cel_bytes(args[0].s);
}

static struct cel_value string_to_duration(CEL_CALL)
{
    struct cel_value v;
    return cel_duration_parse(args[0].s, &v) ? v : unreadable(run, CEL_DURATION);
}

static struct cel_value string_to_time(CEL_CALL)
{
    struct cel_value v;
    return cel_time_parse(args[0].s, &v) ? v : unreadable(run, CEL_TIMESTAMP);
}

static struct cel_value int_to_time(CEL_CALL)
{
    struct cel_value v = {.kind = CEL_TIMESTAMP, .time = {.unix_s = args[0].i}};
    bool fits = args[0].i >= CEL_TIME_MIN && args[0].i <= CEL_TIME_MAX;
    return fits ? v : cel_fail(run, "timestamp overflow");
}

const struct cel_function_row cel_library_convert[] = {
    {"dyn", "(A) dyn", same, CEL_COST_SAME, 0},
    {"int", "(int) int", same, CEL_COST_ONE, 0},
    {"int", "(uint) int", uint_to_int, CEL_COST_ONE, 0},
    {"int", "(double) int", double_to_int, CEL_COST_ONE, 0},
    {"int", "(string) int", string_to_int, CEL_COST_ONE, 0},
    {"int", "(timestamp) int", time_to_int, CEL_COST_ONE, 0},
    {"uint", "(uint) uint", same, CEL_COST_ONE, 0},
    {"uint", "(int) uint", int_to_uint, CEL_COST_ONE, 0},
    {"uint", "(double) uint", double_to_uint, CEL_COST_ONE, 0},
    {"uint", "(string) uint", string_to_uint, CEL_COST_ONE, 0},
    {"double", "(double) double", same, CEL_COST_ONE, 0},
    {"double", "(int) double", int_to_double, CEL_COST_ONE, 0},
    {"double", "(uint) double", int_to_double, CEL_COST_ONE, 0},
    {"double", "(string) double", string_to_double, CEL_COST_ONE, 0},
    {"bool", "(bool) bool", same, CEL_COST_ONE, 0},
    {"bool", "(string) bool", string_to_bool, CEL_COST_ONE, 0},
    {"string", "(string) string", same, CEL_COST_SAME, 0},
    {"string", "(bool) string", to_string, CEL_COST_ONE, 0},
    {"string", "(int) string", to_string, CEL_COST_ONE, 0},
    {"string", "(uint) string", to_string, CEL_COST_ONE, 0},
    {"string", "(double) string", to_string, CEL_COST_ONE, 0},
    {"string", "(bytes) string", to_string, CEL_COST_FROM_BYTES, 0},
    {"string", "(timestamp) string", to_string, CEL_COST_ONE, 0},
    {"string", "(duration) string", to_string, CEL_COST_ONE, 0},
    {"string", "(ip) string", to_string, CEL_COST_ONE, 30},
    {"string", "(cidr) string", to_string, CEL_COST_ONE, 30},
    {"bytes", "(bytes) bytes", same, CEL_COST_SAME, 0},
    {"bytes", "(string) bytes", to_bytes, CEL_COST_TO_BYTES, 0},
    {"duration", "(duration) duration", same, CEL_COST_ONE, 0},
    {"duration", "(string) duration", string_to_duration, CEL_COST_ONE, 0},
    {"timestamp", "(timestamp) timestamp", same, CEL_COST_ONE, 0},
    {"timestamp", "(string) timestamp", string_to_time, CEL_COST_ONE, 0},
    {"timestamp", "(int) timestamp", int_to_time, CEL_COST_ONE, 0},
    {0},
};
