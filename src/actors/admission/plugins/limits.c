/* The mutating part of the LimitRanger admission plugin. Containers that lack requests or limits get the defaults from
 * the LimitRanges of their namespace. */
#include "actors/admission/plugins/plugin.h"

#include "base/compare.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <stdlib.h>

#define LIMIT_RANGER "kubernetes.io/limit-ranger"

enum { NAMES_MAX = 32 };

struct filling {
    struct mp limits, requests; /* The default limits and requests. */
    const char *what;           /* "container" or "init container", for the message. */
    struct buf *message;
};

struct added { /* The names of the resources that received a default. */
    struct str names[NAMES_MAX];
    unsigned count;
};

/* Adds the defaults that `have` lacks to `out`, and records their names in `added`. */
static void list_missing(struct record_list *out, struct mp have, struct mp defaults,
                         struct added *added)
{
    mp_each(it, defaults) {
        if (mp_get_str(have, it.key).type != MP_END || added->count == NAMES_MAX) continue;
        record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
        added->names[added->count++] = it.key;
    }
    qsort(added->names, added->count, sizeof *added->names, compare_strs);
}

static void report(const struct filling *f, const struct added *added, const char *which,
                   struct str name)
{
    if (!added->count) return;
    buf_puts(f->message, f->message->len ? "; " : "LimitRanger plugin set: ");
    for (unsigned i = 0; i < added->count; i++)
        buf_printf(f->message, "%s%.*s", i ? ", " : "", STR_ARGS(added->names[i]));
    buf_printf(f->message, " %s for %s %.*s", which, f->what, STR_ARGS(name));
}

static bool fill_container(void *ctx, struct mp container, struct buf *out)
{
    const struct filling *f = ctx;
    struct mp resources = mp_get(container, "resources"), old_limits = mp_get(resources, "limits"),
              old_requests = mp_get(resources, "requests");
    struct str name = mp_str(mp_get(container, "name"));
    struct added limits = {.count = 0}, requests = {.count = 0};
    record_list_auto struct record_list new_limits = {0}, new_requests = {0};
    list_missing(&new_limits, old_limits, f->limits, &limits);
    list_missing(&new_requests, old_requests, f->requests, &requests);
    struct record_field filled = FIELD_MAP(
        "resources", FIELD_OTHERS(resources),
        FIELD_IF(limits.count,
                 FIELD_MAP("limits", FIELD_ITEMS_OF(old_limits), FIELD_PAIRS(&new_limits))),
        FIELD_IF(requests.count,
                 FIELD_MAP("requests", FIELD_ITEMS_OF(old_requests), FIELD_PAIRS(&new_requests))));
    report(f, &requests, "request", name);
    report(f, &limits, "limit", name);
    if (limits.count + requests.count)
        record_write(out, RECORD(FIELD_OTHERS(container), filled));
    else
        mp_put(out, container);
    return limits.count + requests.count > 0;
}

static void annotate(struct admission_request *r, const struct buf *message)
{
    struct mp given = mp_path(r->body, "metadata.annotations");
    admission_set_field(r, FIELD_MAP("metadata.annotations", FIELD_OTHERS(given),
                                     FIELD_TEXT(LIMIT_RANGER, message)));
}

static bool has_no_negative(struct admission_request *r, const char *list, unsigned at,
                            struct mp resources, const char *side)
{
    mp_each(it, mp_get(resources, side)) {
        if (!str_starts(mp_str(it.value), "-")) continue;
        decision_invalid(r->out, r->actor,
                         "spec.%s[%u].resources.%s[%.*s]: Invalid value: \"%.*s\": must be greater "
                         "than or equal to 0; "
                         "correct the default in the namespace's LimitRange",
                         list, at, side, STR_ARGS(it.key), STR_ARGS(it.value.s));
        return false;
    }
    return true;
}

/* Rejects a container that has received a negative default, or a default limit below its request, because validation
 * has already run. */
static bool container_fits(struct admission_request *r, const char *list, unsigned at,
                           struct mp resources)
{
    if (!has_no_negative(r, list, at, resources, "limits") ||
        !has_no_negative(r, list, at, resources, "requests"))
        return false;
    struct mp limits = mp_get(resources, "limits");
    mp_each(it, mp_get(resources, "requests")) {
        int64_t requested, most;
        struct str request = mp_str(it.value);
        if (!quantity_milli(request, &requested) ||
            !quantity_milli(mp_str(mp_get_str(limits, it.key)), &most) || requested <= most)
            continue;
        decision_invalid(r->out, r->actor,
                         "spec.%s[%u].resources.requests: Invalid value: \"%.*s\": must be less "
                         "than or equal to %.*s limit",
                         list, at, STR_ARGS(request), STR_ARGS(it.key));
        return false;
    }
    return true;
}

static bool containers_fit(struct admission_request *r, const char *list)
{
    unsigned at = 0;
    struct mp spec = mp_get(r->body, "spec");
    for (struct mp_iter it = mp_items(mp_get(spec, list)); mp_iter_next(&it); at++)
        if (!container_fits(r, list, at, mp_get(it.value, "resources"))) return false;
    return true;
}

bool admit_limits(struct admission_request *r)
{
    istr ns = r->actor->ns;
    bool filled = false;
    for (struct actor *a = world_first(r->world, kind_limitrange, ns); a; a = world_next(a, ns)) {
        struct mp items = doc_path(a->object->body, "spec.limits");
        buf_auto struct buf message = BUF_INIT;
        mp_each(it, items) {
            if (!mp_is(mp_get(it.value, "type"), "Container")) continue;
            struct filling f = {mp_get(it.value, "default"), mp_get(it.value, "defaultRequest"),
                                "container", &message};
            admission_each_container(r, "spec.containers", fill_container, &f);
            f.what = "init container";
            admission_each_container(r, "spec.initContainers", fill_container, &f);
        }
        if (message.len) annotate(r, &message);
        filled |= message.len > 0;
    }
    return !filled || (containers_fit(r, "containers") && containers_fit(r, "initContainers"));
}
