#include "history/versions/predicate.h"

#include "base/mem.h"
#include "kube/crd/jsonpath.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/scalar/quantity.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

enum { TEXT_MAX = 1000 };
enum { LESS = 1, EQUAL = 2, GREATER = 4 };

struct counter {
    const char *name;
    /* The count is read from the first of these paths that the object has. */
    const char *paths[4];
    /* Computes the count if the object has none of the paths. If NULL, the count is 0. */
    int64_t (*count)(struct mp object);
};

struct predicate {
    enum { OF_EXISTENCE, OF_ABSENCE, OF_COUNT, OF_FIELD, OF_CONDITION } subject;
    const struct counter *counter;
    const struct jsonpath *path;
    struct str condition;
    unsigned accepts; /* A mask of LESS, EQUAL and GREATER, or 0 if there is no comparison. */
    struct str value;
    bool is_number;
    int64_t milli;
};

/* ---- counts */

static int64_t add_capped(int64_t sum, int64_t n)
{
    const int64_t most = INT64_MAX / 4000; /* Counts are compared in thousandths. */
    n = n < 0 ? 0 : n > most ? most : n;
    return sum + n > most ? most : sum + n;
}

static int64_t count_one(struct mp object)
{
    (void)object;
    return 1;
}

static int64_t count_endpoints(struct mp object)
{
    int64_t n = 0;
    mp_each(it, mp_get(object, "subsets")) {
        struct mp addresses = mp_get(it.value, "addresses");
        n += addresses.type == MP_ARRAY ? addresses.count : 0;
    }
    return n;
}

static int64_t count_ready(struct mp object)
{
    return count_endpoints(object) + object_condition_is_true(object, "Ready");
}

static int64_t count_restarts(struct mp object)
{
    int64_t n = 0;
    mp_each(it, mp_path(object, "status.containerStatuses"))
        n = add_capped(n, mp_i64(mp_get(it.value, "restartCount"), 0));
    return n;
}

enum { READY, REPLICAS };
static const struct counter counters[] = {
    [READY] = {.name = "ready",
               .paths = {"status.readyReplicas", "status.numberReady", "status.ready"},
               .count = count_ready},
    [REPLICAS] = {.name = "replicas",
                  .paths = {"spec.replicas", "status.desiredNumberScheduled"},
                  .count = count_one},
    {.name = "available", .paths = {"status.availableReplicas", "status.numberAvailable"}},
    {.name = "updated", .paths = {"status.updatedReplicas", "status.updatedNumberScheduled"}},
    {.name = "restarts", .paths = {NULL}, .count = count_restarts},
    {.name = "endpoints", .paths = {NULL}, .count = count_endpoints},
    {.name = "count", .paths = {NULL}, .count = count_one},
};

static int64_t count_in(const struct counter *c, struct mp object)
{
    for (const char *const *path = c->paths; *path; path++)
        if (mp_path(object, *path).type == MP_INT) return mp_path(object, *path).i;
    return c->count ? c->count(object) : 0;
}

/* ---- parsing */

static struct str trimmed(struct str s)
{
    while (s.n && s.p[0] == ' ') s.p++, s.n--;
    while (s.n && s.p[s.n - 1] == ' ') s.n--;
    return s;
}

static bool skip(struct str *s, const char *prefix)
{
    size_t n = strlen(prefix);
    if (s->n < n || strncasecmp(s->p, prefix, n) != 0) return false;
    s->p += n, s->n -= n;
    return true;
}

static struct str without(struct str s, char first, char last)
{
    bool both = s.n >= 2 && s.p[0] == first && s.p[s.n - 1] == last;
    return both ? (struct str){s.p + 1, s.n - 2} : s;
}

static struct str unquoted(struct str s)
{
    return without(without(s, '\'', '\''), '"', '"');
}

/* Removes and returns the part of the text before the comparison operator. */
static struct str take_subject(struct str *text)
{
    size_t n = 0;
    int depth = 0;
    for (char quote = 0; n < text->n; n++) {
        char c = text->p[n];
        if (quote || c == '"' || c == '\'')
            quote = (char)(quote == c ? 0 : quote ? quote : c);
        else if (!depth && strchr("=!<> ", c))
            break;
        else
            depth += (c == '[' || c == '{') - (c == ']' || c == '}');
    }
    struct str subject = {text->p, n};
    *text = trimmed((struct str){text->p + n, text->n - n});
    return subject;
}

static int read_comparison(struct predicate *p, struct str text, struct error *err)
{
    static const struct {
        const char *sign;
        unsigned accepts;
    } signs[] = {{.sign = "==", .accepts = EQUAL},
                 {.sign = "!=", .accepts = LESS | GREATER},
                 {.sign = ">=", .accepts = GREATER | EQUAL},
                 {.sign = "<=", .accepts = LESS | EQUAL},
                 {.sign = "=", .accepts = EQUAL},
                 {.sign = ">", .accepts = GREATER},
                 {.sign = "<", .accepts = LESS}};
    if (!text.n) return 0;
    for (size_t i = 0; !p->accepts && i < COUNT_OF(signs); i++)
        if (skip(&text, signs[i].sign)) p->accepts = signs[i].accepts;
    text = trimmed(text);
    if (!p->accepts || (text.n && strchr("=<>", text.p[0])))
        return error_set(err, E_INVALID, "compare with ==, !=, <, <=, > or >=, before '%.*s'",
                         STR_ARGS(text));
    if (!text.n) return error_set(err, E_INVALID, "the value to compare with is missing");
    p->value = unquoted(text);
    p->is_number = quantity_milli(p->value, &p->milli);
    bool ordered = p->accepts != EQUAL && p->accepts != (LESS | GREATER);
    if ((ordered || p->subject == OF_COUNT) && !p->is_number)
        return error_set(err, E_INVALID, "'%.*s' is not a number", STR_ARGS(text));
    return 0;
}

/* Converts a path to JSONPath. Changes show a list element as [name=web], whereas JSONPath needs a filter. */
static void put_jsonpath(struct str path, struct buf *out)
{
    buf_puts(out, "");
    for (const char *at = path.p, *end = path.p + path.n; at < end; at++) {
        const char *close = *at == '[' ? memchr(at, ']', (size_t)(end - at)) : NULL;
        const char *sign = close ? memchr(at, '=', (size_t)(close - at)) : NULL;
        buf_putc(out, *at);
        if (!sign || strchr("?'\"", at[1])) continue;
        struct str values = {sign + 1, (size_t)(close - sign - 1)}, value;
        int64_t number;
        /* Only the first key of [port=80,protocol=TCP] is used. */
        str_split(&values, ',', &value);
        const char *quote = str_to_i64(value, &number) ? "" : "\"";
        buf_printf(out, "?(@.%.*s==%s%.*s%s)]", (int)(sign - at - 1), at + 1, quote,
                   STR_ARGS(value), quote);
        at = close;
    }
}

static int read_field(struct arena *memory, struct predicate *p, struct str path, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    p->subject = OF_FIELD;
    put_jsonpath(without(unquoted(path), '{', '}'), &text);
    int rc = jsonpath_compile(memory, buf_str(&text), &p->path, err);
    return rc ? error_wrap(err, rc, "the field '%.*s'", STR_ARGS(path)) : 0;
}

static int read_subject(struct arena *memory, struct predicate *p, struct str subject,
                        struct error *err)
{
    for (size_t i = 0; i < COUNT_OF(counters); i++)
        if (str_is(subject, counters[i].name)) p->counter = &counters[i];
    p->subject = OF_COUNT;
    if (p->counter) return 0;
    if (str_is(subject, "phase")) subject = STR(".status.phase");
    if (memchr(subject.p, '.', subject.n) || memchr(subject.p, '[', subject.n))
        return read_field(memory, p, subject, err);
    return error_set(err, E_INVALID,
                     "'%.60s' is not a condition. Write one such as 'ready >= 4' (or available, "
                     "updated, replicas, restarts, endpoints, count), '.spec.replicas != 0', "
                     "condition=Available, exists or delete",
                     subject.p);
}

static int read_condition(struct predicate *p, struct str text, struct error *err)
{
    p->subject = OF_CONDITION;
    str_split(&text, '=', &p->condition);
    p->value = text.p ? unquoted(text) : STR("True");
    if (p->condition.n && p->value.n && !memchr(p->condition.p, ' ', p->condition.n)) return 0;
    return error_set(err, E_INVALID, "write condition=TYPE or condition=TYPE=False");
}

int predicate_parse(struct arena *memory, struct str text, const struct predicate **out,
                    struct error *err)
{
    struct predicate *p = arena_new_of(memory, struct predicate);
    int rc = 0;
    if (text.n > TEXT_MAX || (text.n && memchr(text.p, '\0', text.n)))
        return error_set(err, E_INVALID, "a condition must have at most %d bytes", TEXT_MAX);
    text = trimmed(text);
    text.p = arena_text(memory, text.n ? text : STR(""));
    if (str_is(text, "exists") || str_is(text, "create")) {
        p->subject = OF_EXISTENCE;
    } else if (str_is(text, "delete") || str_is(text, "deleted")) {
        p->subject = OF_ABSENCE;
    } else if (skip(&text, "condition=")) {
        rc = read_condition(p, text, err);
    } else {
        bool is_path = skip(&text, "jsonpath=");
        struct str subject = take_subject(&text);
        rc = is_path ? read_field(memory, p, subject, err) : read_subject(memory, p, subject, err);
        if (!rc) rc = read_comparison(p, text, err);
    }
    if (!rc && p->subject == OF_COUNT && !p->accepts && p->counter != &counters[READY])
        rc = error_set(err, E_INVALID, "compare it with a number, as in '%s >= 1'",
                       p->counter->name);
    if (!rc) *out = p;
    return rc;
}

bool predicate_reads_fields(const struct predicate *p)
{
    return p->subject == OF_FIELD;
}

bool predicate_is_of_existence(const struct predicate *p)
{
    return p->subject == OF_EXISTENCE || p->subject == OF_ABSENCE;
}

/* ---- evaluation */

static bool accepts_number(const struct predicate *p, int64_t milli)
{
    return p->accepts & (milli < p->milli ? LESS : milli > p->milli ? GREATER : EQUAL);
}

static bool same_but_for_case(struct str a, struct str b)
{
    return a.n == b.n && (!a.n || strncasecmp(a.p, b.p, a.n) == 0);
}

static bool condition_holds(const struct predicate *p, struct mp object, struct buf *found)
{
    mp_each(it, mp_path(object, "status.conditions")) {
        struct str status = mp_str(mp_get(it.value, "status"));
        if (!status.n || !same_but_for_case(mp_str(mp_get(it.value, "type")), p->condition))
            continue;
        buf_append(found, status.p, status.n);
        return same_but_for_case(status, p->value);
    }
    buf_puts(found, "no such condition");
    return false;
}

/* Strings are tested for equality as strings, so that version 1.10 does not equal 1.1. */
static bool field_holds(const struct predicate *p, struct mp object, struct buf *found)
{
    struct mp v = jsonpath_first(p->path, object);
    bool unequal = p->accepts == (LESS | GREATER), equality = unequal || p->accepts == EQUAL;
    int64_t milli;
    if (v.type <= MP_NIL) {
        buf_puts(found, "no such field");
        return unequal;
    }
    if (v.type == MP_STR)
        buf_append(found, v.s.n ? v.s.p : "", v.s.n);
    else
        json_write(v, found);
    if (!p->accepts) return mp_bool(v, true);
    if (equality && (v.type != MP_DOUBLE || !p->is_number))
        return str_eq(buf_str(found), p->value) != unequal;
    return quantity_milli(buf_str(found), &milli) && accepts_number(p, milli);
}

void predicate_add(const struct predicate *p, struct mp object, struct verdict *v)
{
    buf_auto struct buf found = BUF_INIT;
    v->objects++;
    if (p->subject == OF_COUNT) {
        v->sum = add_capped(v->sum, count_in(p->counter, object));
        v->wanted = add_capped(v->wanted, count_in(&counters[REPLICAS], object));
    }
    if (p->subject != OF_FIELD && p->subject != OF_CONDITION) return;
    bool holds = (p->subject == OF_FIELD ? field_holds : condition_holds)(p, object, &found);
    size_t n = found.len < VERDICT_VALUE ? found.len : VERDICT_VALUE - 1;
    /* Do not split a UTF-8 character. */
    while (n && n < found.len && (found.data[n] & 0xc0) == 0x80) n--;
    if (!v->failing) snprintf(v->value, sizeof v->value, "%.*s", (int)n, n ? found.data : "");
    v->failing += !holds;
}

bool predicate_holds(const struct predicate *p, const struct verdict *v, struct buf *found)
{
    bool existence = predicate_is_of_existence(p);
    if (!v->objects)
        buf_puts(found, "no such object");
    else if (p->subject == OF_COUNT)
        buf_printf(found, "%" PRId64, v->sum);
    else
        buf_puts(found, existence ? "it exists" : v->value);
    if (existence) return (v->objects > 0) == (p->subject == OF_EXISTENCE);
    if (p->subject != OF_COUNT) return v->objects && !v->failing;
    return p->accepts ? accepts_number(p, v->sum * 1000) : v->sum && v->sum >= v->wanted;
}
