/* The validating part of the LimitRanger admission plugin. It rejects pods and PersistentVolumeClaims that violate a
 * LimitRange of their namespace, and reports all violations together. */
#include "actors/admission/plugins/plugin.h"
#include "proto/object/pod_resources.h"

#include "proto/scalar/quantity.h"

struct usage { /* The request and limit of one container, pod or claim for one resource. */
    const char *type;
    struct str resource;
    struct amount request, limit;
};

struct findings {
    struct buf text; /* The violation messages, each followed by a comma and a space. */
    unsigned count;
};

/* Records a violation. Identical violations in several containers are reported once, and the total text is limited in
 * size. */
static void found(struct findings *f, const struct usage *u, const char *format,
                  struct str enforced, const char *rest)
{
    enum { TEXT_MAX = 16 * 1024 };
    buf_auto struct buf one = BUF_INIT;
    if (f->text.len > TEXT_MAX) return;
    buf_printf(&one, format, STR_ARGS(u->resource), u->type, STR_ARGS(enforced), rest);
    buf_puts(&one, ", ");
    if (f->count && memmem(f->text.data, f->text.len, one.data, one.len)) return;
    buf_append(&f->text, one.data, one.len);
    f->count++;
}

#define MINIMUM "minimum %.*s usage per %s is %.*s%s"
#define MAXIMUM "maximum %.*s usage per %s is %.*s%s"
#define RATIO   "%.*s max limit to request ratio per %s is %.*s%s"

static void found_but(struct findings *f, const struct usage *u, const char *format,
                      struct str enforced, const char *what, const struct amount *is)
{
    buf_auto struct buf rest = BUF_INIT;
    buf_printf(&rest, ", but %s is ", what);
    quantity_format_like(is->milli, is->summed ? STR("") : is->like, &rest);
    found(f, u, format, enforced, rest.data);
}

static void check_min(struct findings *f, const struct usage *u, struct str enforced)
{
    int64_t least;
    if (!quantity_milli(enforced, &least)) return;
    if (!u->request.given)
        found(f, u, MINIMUM, enforced, ".  No request is specified");
    else if (u->request.milli < least)
        found_but(f, u, MINIMUM, enforced, "request", &u->request);
    else if (u->limit.given && u->limit.milli < least)
        found_but(f, u, MINIMUM, enforced, "limit", &u->limit);
}

static void check_max(struct findings *f, const struct usage *u, struct str enforced)
{
    int64_t most;
    /* Claims are checked by their requests only. */
    bool claims = strcmp(u->type, "PersistentVolumeClaim") == 0;
    const struct amount *first = claims ? &u->request : &u->limit;
    if (!quantity_milli(enforced, &most)) return;
    if (!first->given)
        found(f, u, MAXIMUM, enforced,
              claims ? ".  No request is specified" : ".  No limit is specified");
    else if (first->milli > most)
        found_but(f, u, MAXIMUM, enforced, claims ? "request" : "limit", first);
    else if (u->request.given && u->request.milli > most)
        found_but(f, u, MAXIMUM, enforced, "request", &u->request);
}

static void check_ratio(struct findings *f, const struct usage *u, struct str enforced)
{
    int64_t most;
    if (!quantity_milli(enforced, &most)) return;
    if (!u->request.given || !u->request.milli) {
        found(f, u, RATIO, enforced, ", but no request is specified or request is 0");
    } else if (!u->limit.given || !u->limit.milli) {
        found(f, u, RATIO, enforced, ", but no limit is specified or limit is 0");
    } else if ((__int128)u->limit.milli * 1000 > (__int128)most * u->request.milli) {
        buf_auto struct buf rest = BUF_INIT;
        buf_printf(&rest, ", but provided ratio is %f",
                   (double)u->limit.milli / (double)u->request.milli);
        found(f, u, RATIO, enforced, rest.data);
    }
}

static const struct {
    const char *field;
    void (*check)(struct findings *f, const struct usage *u, struct str enforced);
} constraints[] = {{.field = "min", .check = check_min},
                   {.field = "max", .check = check_max},
                   {.field = "maxLimitRequestRatio", .check = check_ratio}};

typedef struct amount amount_fn(struct mp of, const char *which, struct str resource);

static void check_one(struct findings *f, struct mp item, struct mp of, amount_fn *amount)
{
    struct str type = mp_str(mp_get(item, "type"));
    for (unsigned i = 0; i < COUNT_OF(constraints); i++) {
        struct mp limits = mp_get(item, constraints[i].field);
        mp_each(it, limits) {
            struct usage u = {str_is(type, "Pod")         ? "Pod"
                              : str_is(type, "Container") ? "Container"
                                                          : "PersistentVolumeClaim",
                              it.key, amount(of, "requests", it.key), amount(of, "limits", it.key)};
            constraints[i].check(f, &u, mp_str(it.value));
        }
    }
}

static void check_pod(struct findings *f, struct mp item, struct mp spec)
{
    if (mp_is(mp_get(item, "type"), "Pod")) check_one(f, item, spec, amount_of_pod);
    if (!mp_is(mp_get(item, "type"), "Container")) return;
    static const char *const lists[] = {"containers", "initContainers"};
    for (unsigned i = 0; i < 2; i++)
        mp_each(it, mp_get(spec, lists[i])) check_one(f, item, it.value, amount_of_container);
}

bool admit_limits_check(struct admission_request *r)
{
    struct findings f = {BUF_INIT, 0};
    istr ns = r->actor->ns;
    struct mp spec = mp_get(r->body, "spec");
    for (struct actor *a = world_first(r->world, kind_limitrange, ns); a; a = world_next(a, ns)) {
        struct mp items = doc_path(a->object->body, "spec.limits");
        mp_each(it, items) {
            if (r->actor->kind == kind_pod)
                check_pod(&f, it.value, spec);
            else if (mp_is(mp_get(it.value, "type"), "PersistentVolumeClaim"))
                check_one(&f, it.value, spec, amount_of_container);
        }
    }
    if (f.count)
        decision_forbidden(r->out, r->actor, f.count > 1 ? "[%.*s]" : "%.*s", (int)f.text.len - 2,
                           f.text.data);
    buf_free(&f.text);
    return f.count == 0;
}
