/* The string formats that Kubernetes checks. Any other format is accepted and ignored. */
#include "base/mem.h"
#include "kube/structural/regex.h"
#include "kube/structural/structural.h"
#include "proto/codec/base64.h"
#include "proto/scalar/address.h"
#include "proto/scalar/names.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

typedef bool format_fn(struct str text);

struct structural_format {
    const char *name;
    format_fn *check;    /* The function that checks the format, or NULL. */
    const char *pattern; /* The pattern that the whole string must match if `check` is NULL. */
};

static bool format_date_time(struct str s)
{
    int64_t us;
    return time_parse(s, &us);
}

static bool format_date(struct str s)
{
    char whole[40];
    int64_t us;
    if (s.n != 10) return false;
    int n = snprintf(whole, sizeof whole, "%.*sT00:00:00Z", STR_ARGS(s));
    return time_parse((struct str){whole, (size_t)n}, &us);
}

static bool format_byte(struct str s)
{
    buf_auto struct buf out = BUF_INIT;
    return base64_decode_lenient(s, &out);
}

static bool format_address(struct str s, int family)
{
    unsigned char bytes[16];
    return address_parse(s, bytes) == family && !memchr(s.p, '\0', s.n);
}

static bool format_ipv4(struct str s)
{
    return format_address(s, AF_INET);
}

static bool format_ipv6(struct str s)
{
    return format_address(s, AF_INET6);
}

static bool format_cidr(struct str s)
{
    const char *slash = s.n ? memchr(s.p, '/', s.n) : NULL;
    uint64_t bits;
    if (!slash) return false;
    struct str address = {s.p, (size_t)(slash - s.p)}, rest = {slash + 1, s.n - address.n - 1};
    if (!str_to_u64(rest, &bits)) return false;
    return (bits <= 32 && format_ipv4(address)) || (bits <= 128 && format_ipv6(address));
}

static bool format_long_name(struct str s)
{
    return !name_check_dns_subdomain(s);
}

static bool format_short_name(struct str s)
{
    return !name_check_dns_label(s);
}

static bool format_any(struct str s)
{
    (void)s;
    return true;
}

#define HEX "[0-9a-fA-F]"
static const struct structural_format formats[] = {
    {.name = "bsonobjectid", .pattern = HEX "{24}"},
    {.name = "byte", .check = format_byte},
    {.name = "cidr", .check = format_cidr},
    {.name = "creditcard",
     .pattern =
         "(?:4[0-9]{12}(?:[0-9]{3})?|5[1-5][0-9]{14}|6(?:011|5[0-9]{2})[0-9]{12}|3[47][0-9]{13}|"
         "3(?:0[0-5]|[68][0-9])[0-9]{11}|(?:2131|1800|35[0-9]{3})[0-9]{11})"},
    {.name = "date", .check = format_date},
    {.name = "date-time", .check = format_date_time},
    {.name = "datetime", .check = format_date_time},
    {.name = "duration",
     .pattern =
         "[-+]?(?:0|(?:(?:[0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)(?:ns|us|µs|μs|ms|s|m|h))+|"
         "[0-9]+ *(?:ns|us|µs|ms|s|m|h|d|w|sec|secs|second|seconds|min|mins|minute|minutes|hr|hrs|"
         "hour|hours|day|days|wk|wks|week|weeks))"},
    {.name = "email", .pattern = "[^@\\s<>]+@[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?"},
    {.name = "hexcolor", .pattern = "#?(?:" HEX "{3}|" HEX "{6})"},
    {.name = "hostname",
     .pattern = "[A-Za-z0-9](?:[A-Za-z0-9-]{0,62})(?:\\.[A-Za-z0-9](?:[A-Za-z0-9-]{0,62}))*\\.?"},
    {.name = "ipv4", .check = format_ipv4},
    {.name = "ipv6", .check = format_ipv6},
    {.name = "isbn", .pattern = "(?:[0-9][ -]?){9}[0-9X]|(?:[0-9][ -]?){12}[0-9]"},
    {.name = "isbn10", .pattern = "(?:[0-9][ -]?){9}[0-9X]"},
    {.name = "isbn13", .pattern = "(?:[0-9][ -]?){12}[0-9]"},
    {.name = "k8s-long-name", .check = format_long_name},
    {.name = "k8s-short-name", .check = format_short_name},
    {.name = "mac", .pattern = HEX "{2}(?:[:-]" HEX "{2}){5}|(?:" HEX "{4}\\.){2}" HEX "{4}"},
    {.name = "password", .check = format_any},
    {.name = "rgbcolor",
     .pattern = "rgb\\(\\s*[0-9]{1,3}\\s*,\\s*[0-9]{1,3}\\s*,\\s*[0-9]{1,3}\\s*\\)"},
    {.name = "ssn", .pattern = "[0-9]{3}[- ]?[0-9]{2}[- ]?[0-9]{4}"},
    {.name = "uri", .pattern = "(?:[A-Za-z][A-Za-z0-9+.-]*:[^\\s]+|/[^\\s]*)"},
    {.name = "uuid", .pattern = HEX "{8}-?" HEX "{4}-?" HEX "{4}-?" HEX "{4}-?" HEX "{12}"},
    {.name = "uuid3", .pattern = HEX "{8}-?" HEX "{4}-?3" HEX "{3}-?" HEX "{4}-?" HEX "{12}"},
    {.name = "uuid4",
     .pattern = HEX "{8}-?" HEX "{4}-?4" HEX "{3}-?[89abAB]" HEX "{3}-?" HEX "{12}"},
    {.name = "uuid5",
     .pattern = HEX "{8}-?" HEX "{4}-?5" HEX "{3}-?[89abAB]" HEX "{3}-?" HEX "{12}"},
};
enum { FORMATS = COUNT_OF(formats) };

static pthread_once_t format_once = PTHREAD_ONCE_INIT;
static struct regex *format_regex[FORMATS];

static void format_compile_all(void)
{
    for (size_t i = 0; i < FORMATS; i++) {
        char whole[600];
        if (!formats[i].pattern) continue;
        snprintf(whole, sizeof whole, "^(?:%s)$", formats[i].pattern);
        int rc = regex_compile(str_of(whole), &format_regex[i], NULL);
        assert(rc == 0); /* The patterns are constants, so they always compile. */
        (void)rc;
    }
}

const struct structural_format *structural_format(struct str name)
{
    for (size_t i = 0; i < FORMATS; i++)
        if (str_is(name, formats[i].name)) return &formats[i];
    return NULL;
}

bool structural_format_matches(const struct structural_format *f, struct str text)
{
    if (f->check) return f->check(text);
    pthread_once(&format_once, format_compile_all);
    return regex_matches(format_regex[f - formats], text);
}

const char *structural_format_name(const struct structural_format *f)
{
    return f->name;
}
