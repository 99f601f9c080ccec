/* The string formats that Kubernetes checks. Any other format is accepted and ignored. */
#include "base/mem.h"
#include "kube/structural/regex.h"
#include "kube/structural/structural.h"
#include "proto/codec/base64.h"
#include "proto/scalar/address.h"
#include "proto/scalar/names.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>
#include <ctype.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

typedef bool format_fn(struct str text);

struct structural_format {
    const char *name;
    /* A string must pass `check` and match `pattern` as a whole. Either may be NULL. */
    format_fn *check;
    const char *pattern;
    bool has_only_digits; /* The pattern sees only the digits of the string. */
};

static bool format_date(struct str s)
{
    char whole[40];
    int64_t us;
    if (s.n != 10) return false;
    int n = snprintf(whole, sizeof whole, "%.*sT00:00:00Z", STR_ARGS(s));
    return time_parse((struct str){whole, (size_t)n}, &us);
}

static bool format_starts_with_date(struct str s)
{
    return s.n > 10 && format_date((struct str){s.p, 10});
}

/* Kubernetes allows the letters and symbols of any script in a label. */
static bool format_hostname(struct str s)
{
    struct str label;
    if (s.n > 1 && s.p[s.n - 1] == '.') s.n--;
    if (!s.n || s.p[s.n - 1] == '.') return false;
    while (str_split(&s, '.', &label)) {
        if (!label.n || label.n > 63 || label.p[0] == '-') return false;
        for (size_t i = 0; i < label.n; i++) {
            unsigned char c = (unsigned char)label.p[i];
            if (c < 0x80 && !isalnum(c) && !(c && strchr("-$+<=>^`|~", c))) return false;
        }
    }
    return true;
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

/* Returns the family of an address whose numbers may have leading zeros, or 0. */
static int format_family(struct str s)
{
    buf_auto struct buf plain = BUF_INIT;
    for (size_t i = 0; i < s.n; i++) {
        bool starts = !plain.len || !isxdigit((unsigned char)plain.data[plain.len - 1]);
        if (s.p[i] != '0' || !starts || i + 1 == s.n || !isxdigit((unsigned char)s.p[i + 1]))
            buf_putc(&plain, s.p[i]);
    }
    if (format_address(buf_str(&plain), AF_INET)) return AF_INET;
    return format_address(buf_str(&plain), AF_INET6) ? AF_INET6 : 0;
}

/* This includes an IPv6 address that ends in the dotted form. */
static bool format_ipv4(struct str s)
{
    return s.n && format_family(s) && memchr(s.p, '.', s.n);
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
    int family = address.n ? format_family(address) : 0;
    return family && bits <= (family == AF_INET ? 32 : 128);
}

static bool format_long_name(struct str s)
{
    return !name_check_dns_subdomain(s);
}

static bool format_short_name(struct str s)
{
    return !name_check_dns_label(s);
}

#define HEX "[0-9a-fA-F]"
#define DATE_TIME                                                                                  \
    "[0-9-]{10}[Tt](?:[01][0-9]|2[0-3])(?::[0-5][0-9]){2}(?:.[0-9]+)?"                             \
    "(?:[Zz]|[+-][0-9]{2}:[0-9]{2})"
#define ISBN10 "(?:[\\s-]*[0-9]){9}[\\s-]*[0-9X][\\s-]*"
#define ISBN13 "(?:[\\s-]*[0-9]){13}[\\s-]*"
#define MAILBOX                                                                                    \
    "(?:[^@\\s<>]+|\"(?:[^\"\\\\]|\\\\.)*\")@\\s*(?:[^@\\s<>()\\[\\],:;\"\\\\]+|\\[[^\\]]+\\])"
#define PRINTABLE "[^\\x00-\\x1f\\x7f]*"
static const struct structural_format formats[] = {
    {.name = "bsonobjectid", .pattern = HEX "{24}"},
    {.name = "byte", .check = format_byte},
    {.name = "cidr", .check = format_cidr},
    {.name = "creditcard",
     .has_only_digits = true,
     .pattern =
         "(?:4[0-9]{12}(?:[0-9]{3})?|5[1-5][0-9]{14}|6(?:011|5[0-9]{2})[0-9]{12}|3[47][0-9]{13}|"
         "3(?:0[0-5]|[68][0-9])[0-9]{11}|(?:2131|1800|35[0-9]{3})[0-9]{11})"},
    {.name = "date", .check = format_date},
    {.name = "date-time", .check = format_starts_with_date, .pattern = DATE_TIME},
    {.name = "datetime", .check = format_starts_with_date, .pattern = DATE_TIME},
    /* Apart from the form of Go, any text is a duration that has a number with a known unit somewhere. */
    {.name = "duration",
     .pattern = "[-+]?(?:0|(?:(?:[0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)(?:ns|us|µs|μs|ms|s|m|h))+|"
                "(?s:.*[0-9]\\s*(?i:(?:ns|us|µs|ms|s|m|h|hr|hrs|d|w|wk|wks)(?:[^a-zµ].*)?|"
                "(?:nano|micro|milli|sec|min|hour|day|week).*)))"},
    {.name = "email",
     .pattern =
         "\\s*(?:" MAILBOX "|(?:[^<>@\"]|\"[^\"]*\")*<\\s*" MAILBOX ">)(?:\\s*\\(.*\\))?\\s*"},
    {.name = "hexcolor", .pattern = "#?(?:" HEX "{3}|" HEX "{6})"},
    {.name = "hostname", .check = format_hostname},
    {.name = "ipv4", .check = format_ipv4},
    {.name = "ipv6", .check = format_ipv6},
    {.name = "isbn", .pattern = ISBN10 "|" ISBN13},
    {.name = "isbn10", .pattern = ISBN10},
    {.name = "isbn13", .pattern = ISBN13},
    {.name = "k8s-long-name", .check = format_long_name},
    {.name = "k8s-short-name", .check = format_short_name},
    /* An address has 6, 8 or 20 bytes. */
    {.name = "mac",
     .pattern = HEX "{2}(?:[:-]" HEX "{2}){5}(?:(?:[:-]" HEX "{2}){2}|(?:[:-]" HEX "{2}){14})?|" HEX
                    "{4}(?:\\." HEX "{4}){2}(?:\\." HEX "{4}|(?:\\." HEX "{4}){7})?|" HEX
                    "{12}(?:" HEX "{4}|" HEX "{28})?"},
    {.name = "password"},
    {.name = "rgbcolor",
     .pattern = "rgb\\(\\s*[0-9]{1,3}\\s*,\\s*[0-9]{1,3}\\s*,\\s*[0-9]{1,3}\\s*\\)"},
    {.name = "ssn", .pattern = "[0-9]{3}[- ]?[0-9]{2}[- ]?[0-9]{4}"},
    /* Only the host must not have spaces. */
    {.name = "uri",
     .pattern =
         "\\*|/" PRINTABLE
         "|[A-Za-z][A-Za-z0-9+.-]*:(?:[^\\s]*|(?://[^\\s/?]*[/?]|/?[^/\\x00-\\x1f])" PRINTABLE ")"},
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
    buf_auto struct buf digits = BUF_INIT;
    if (f->check && !f->check(text)) return false;
    if (!f->pattern) return true;
    for (size_t i = 0; f->has_only_digits && i < text.n; i++)
        if (isdigit((unsigned char)text.p[i])) buf_putc(&digits, text.p[i]);
    if (f->has_only_digits) text = digits.len ? buf_str(&digits) : STR("");
    pthread_once(&format_once, format_compile_all);
    return regex_matches(format_regex[f - formats], text);
}

const char *structural_format_name(const struct structural_format *f)
{
    return f->name;
}
