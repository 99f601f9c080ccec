/* The CEL type conversion functions. Conversions of constants are folded when the expression is compiled. */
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
    /* The limits themselves are rejected too, because as doubles they may be the result of rounding. */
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
    if (cel_text_of(args[0], &text)) return cel_text_from_buf(run, &text);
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
    {.name = "dyn", .signature = "(A) dyn", .run = same, .cost = CEL_COST_SAME},
    {.name = "int", .signature = "(int) int", .run = same, .cost = CEL_COST_ONE},
    {.name = "int", .signature = "(uint) int", .run = uint_to_int, .cost = CEL_COST_ONE},
    {.name = "int", .signature = "(double) int", .run = double_to_int, .cost = CEL_COST_ONE},
    {.name = "int", .signature = "(string) int", .run = string_to_int, .cost = CEL_COST_ONE},
    {.name = "int", .signature = "(timestamp) int", .run = time_to_int, .cost = CEL_COST_ONE},
    {.name = "uint", .signature = "(uint) uint", .run = same, .cost = CEL_COST_ONE},
    {.name = "uint", .signature = "(int) uint", .run = int_to_uint, .cost = CEL_COST_ONE},
    {.name = "uint", .signature = "(double) uint", .run = double_to_uint, .cost = CEL_COST_ONE},
    {.name = "uint", .signature = "(string) uint", .run = string_to_uint, .cost = CEL_COST_ONE},
    {.name = "double", .signature = "(double) double", .run = same, .cost = CEL_COST_ONE},
    {.name = "double", .signature = "(int) double", .run = int_to_double, .cost = CEL_COST_ONE},
    {.name = "double", .signature = "(uint) double", .run = int_to_double, .cost = CEL_COST_ONE},
    {.name = "double",
     .signature = "(string) double",
     .run = string_to_double,
     .cost = CEL_COST_ONE},
    {.name = "bool", .signature = "(bool) bool", .run = same, .cost = CEL_COST_ONE},
    {.name = "bool", .signature = "(string) bool", .run = string_to_bool, .cost = CEL_COST_ONE},
    {.name = "string", .signature = "(string) string", .run = same, .cost = CEL_COST_SAME},
    {.name = "string", .signature = "(bool) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string", .signature = "(int) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string", .signature = "(uint) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string", .signature = "(double) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string",
     .signature = "(bytes) string",
     .run = to_string,
     .cost = CEL_COST_FROM_BYTES},
    {.name = "string", .signature = "(timestamp) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string", .signature = "(duration) string", .run = to_string, .cost = CEL_COST_ONE},
    {.name = "string",
     .signature = "(ip) string",
     .run = to_string,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "string",
     .signature = "(cidr) string",
     .run = to_string,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "bytes", .signature = "(bytes) bytes", .run = same, .cost = CEL_COST_SAME},
    {.name = "bytes", .signature = "(string) bytes", .run = to_bytes, .cost = CEL_COST_TO_BYTES},
    {.name = "duration", .signature = "(duration) duration", .run = same, .cost = CEL_COST_ONE},
    {.name = "duration",
     .signature = "(string) duration",
     .run = string_to_duration,
     .cost = CEL_COST_ONE},
    {.name = "timestamp", .signature = "(timestamp) timestamp", .run = same, .cost = CEL_COST_ONE},
    {.name = "timestamp",
     .signature = "(string) timestamp",
     .run = string_to_time,
     .cost = CEL_COST_ONE},
    {.name = "timestamp", .signature = "(int) timestamp", .run = int_to_time, .cost = CEL_COST_ONE},
    {0},
};
