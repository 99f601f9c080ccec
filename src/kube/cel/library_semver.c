/* The CEL library for semantic versions, such as 1.2.3-beta.1+build. */
#include "kube/cel/function.h"
#include "kube/cel/opaque.h"

#include <ctype.h>

struct cel_semver {
    uint64_t numbers[3];
    struct str pre;   /* The pre-release part, such as "beta.1". */
    struct str build; /* The build metadata, which comparisons ignore. */
};

static bool all_digits(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (!isdigit((unsigned char)s.p[i])) return false;
    return s.n;
}

/* Returns whether the text consists of dot-separated identifiers made of letters, digits and hyphens. If `numbers` is
 * set, numeric identifiers must not have leading zeros. */
static bool valid_parts(struct str s, bool numbers)
{
    struct str part;
    while (str_split(&s, '.', &part)) {
        if (!part.n) return false;
        for (size_t i = 0; i < part.n; i++)
            if (!isalnum((unsigned char)part.p[i]) && part.p[i] != '-') return false;
        if (numbers && part.n > 1 && part.p[0] == '0' && all_digits(part)) return false;
    }
    return true;
}

/* Removes `sign` and everything after it from *s, and stores the part after it in *tail. Returns false if `sign` is
 * present but that part is invalid. */
static bool cut_tail(struct str *s, char sign, bool numbers, struct str *tail)
{
    const char *at = s->n ? memchr(s->p, sign, s->n) : NULL;
    if (!at) return true;
    *tail = (struct str){at + 1, (size_t)(s->p + s->n - at) - 1};
    s->n = (size_t)(at - s->p);
    return tail->n && valid_parts(*tail, numbers);
}

/* Parses a version. Returns NULL on success, or else an error message. `lax` allows a leading "v", leading zeros and
 * missing numbers. */
static const char *parse(struct str s, bool lax, struct cel_semver *v)
{
    struct str number, rest = s;
    unsigned count = 0;
    *v = (struct cel_semver){0};
    if (lax && s.n && s.p[0] == 'v') s = (struct str){s.p + 1, s.n - 1};
    if (!s.n) return "Version string empty";
    for (; !lax && str_split(&rest, '.', &number); count++) {
    }
    if (!lax && count < 3) return "No Major.Minor.Patch elements found";
    count = 0;
    if (!cut_tail(&s, '+', false, &v->build)) return "Invalid build meta data";
    if (!cut_tail(&s, '-', true, &v->pre)) return "Invalid prerelease";
    for (; str_split(&s, '.', &number); count++) {
        if (count == 3) return "Invalid character(s) found in patch number";
        if (!all_digits(number)) return "Invalid character(s) found in version number";
        if (!lax && number.n > 1 && number.p[0] == '0')
            return "Version number must not contain leading zeroes";
        if (!str_to_u64(number, &v->numbers[count])) return "Version number is too large";
    }
    /* In "1.2-a.b", the earlier count included a dot of the pre-release part. */
    if (count < 3 && !lax) return "No Major.Minor.Patch elements found";
    if (count < 3 && (v->pre.n || v->build.n))
        return "short version cannot contain PreRelease/Build meta data";
    return NULL;
}

/* Compares two pre-release parts. Numeric identifiers sort before alphanumeric ones, and a prefix sorts before a longer
 * text. */
static int compare_pre(struct str a, struct str b)
{
    struct str x, y;
    /* A release sorts after its pre-releases. */
    if (!a.n || !b.n) return (b.n > 0) - (a.n > 0);
    for (;;) {
        bool more_a = str_split(&a, '.', &x), more_b = str_split(&b, '.', &y);
        if (!more_a || !more_b) return more_a - more_b;
        bool number_a = all_digits(x), number_b = all_digits(y);
        if (number_a != number_b) return number_a ? -1 : 1;
        int order = number_a && x.n != y.n ? (x.n > y.n) - (x.n < y.n) : str_cmp(x, y);
        if (order) return order > 0 ? 1 : -1;
    }
}

static int compare(const struct cel_semver *a, const struct cel_semver *b)
{
    for (unsigned i = 0; i < 3; i++)
        if (a->numbers[i] != b->numbers[i]) return a->numbers[i] > b->numbers[i] ? 1 : -1;
    return compare_pre(a->pre, b->pre);
}

bool cel_is_semver(struct str text)
{
    struct cel_semver version;
    return !parse(text, false, &version);
}

bool cel_semver_equal(const struct cel_semver *a, const struct cel_semver *b)
{
    return compare(a, b) == 0;
}

static struct cel_value string_to_semver(CEL_CALL)
{
    struct cel_semver v, *copy;
    const char *wrong = parse(args[0].s, count > 1 && args[1].b, &v);
    if (wrong) return cel_fail(run, "%s", wrong);
    copy = cel_new(run, struct cel_semver, 1);
    if (!copy) return cel_null();
    *copy = v;
    return (struct cel_value){.kind = CEL_SEMVER, .semver = copy};
}

struct cel_value cel_semver_of(struct cel_run *run, struct str text)
{
    const struct cel_value argument = cel_string(text);
    return string_to_semver(run, &argument, 1);
}

static struct cel_value is_semver(CEL_CALL)
{
    struct cel_semver v;
    return cel_bool(!parse(args[0].s, count > 1 && args[1].b, &v));
}

static struct cel_value semver_major(CEL_CALL)
{
    return cel_int((int64_t)args[0].semver->numbers[0]);
}

static struct cel_value semver_minor(CEL_CALL)
{
    return cel_int((int64_t)args[0].semver->numbers[1]);
}

static struct cel_value semver_patch(CEL_CALL)
{
    return cel_int((int64_t)args[0].semver->numbers[2]);
}

static struct cel_value semver_is_greater(CEL_CALL)
{
    return cel_bool(compare(args[0].semver, args[1].semver) > 0);
}

static struct cel_value semver_is_less(CEL_CALL)
{
    return cel_bool(compare(args[0].semver, args[1].semver) < 0);
}

static struct cel_value semver_compare(CEL_CALL)
{
    return cel_int(compare(args[0].semver, args[1].semver));
}

const struct cel_function_row cel_library_semver[] = {
    {.name = "semver",
     .signature = "(string) semver",
     .run = string_to_semver,
     .cost = CEL_COST_PARSE,
     .since = 33},
    {.name = "semver",
     .signature = "(string, bool) semver",
     .run = string_to_semver,
     .cost = CEL_COST_PARSE,
     .since = 33},
    {.name = "isSemver",
     .signature = "(string) bool",
     .run = is_semver,
     .cost = CEL_COST_PARSE,
     .since = 33},
    {.name = "isSemver",
     .signature = "(string, bool) bool",
     .run = is_semver,
     .cost = CEL_COST_PARSE,
     .since = 33},
    {.name = "major",
     .signature = "semver.() int",
     .run = semver_major,
     .cost = CEL_COST_ONE,
     .since = 33},
    {.name = "minor",
     .signature = "semver.() int",
     .run = semver_minor,
     .cost = CEL_COST_ONE,
     .since = 33},
    {.name = "patch",
     .signature = "semver.() int",
     .run = semver_patch,
     .cost = CEL_COST_ONE,
     .since = 33},
    {.name = "isGreaterThan",
     .signature = "semver.(semver) bool",
     .run = semver_is_greater,
     .cost = CEL_COST_ONE,
     .since = 33},
    {.name = "isLessThan",
     .signature = "semver.(semver) bool",
     .run = semver_is_less,
     .cost = CEL_COST_ONE,
     .since = 33},
    {.name = "compareTo",
     .signature = "semver.(semver) int",
     .run = semver_compare,
     .cost = CEL_COST_ONE,
     .since = 33},
    {0},
};
