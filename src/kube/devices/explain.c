/* Puts into words why a demand does not fit on a node. */
#include "kube/devices/attempt.h"

/* What is said of one device, and of several, that are unavailable for a reason. */
static const struct unavailability {
    enum device_verdict verdict;
    const char *one, *many, *rest;
} unavailabilities[] = {
    {.verdict = DEVICES_IN_USE, .one = "is", .many = "are", .rest = "in use"},
    {.verdict = DEVICES_NO_CAPACITY,
     .one = "has",
     .many = "have",
     .rest = "too little capacity left"},
    {.verdict = DEVICES_NO_COUNTERS,
     .one = "needs",
     .many = "need",
     .rest = "shared counters that are used up"},
    {.verdict = DEVICES_TAINTED, .one = "has", .many = "have", .rest = "an untolerated taint"},
    {.verdict = DEVICES_CONSTRAINT,
     .one = "lacks",
     .many = "lack",
     .rest = "a constraint's attribute"},
};

static void explain_predicate(const struct device_option *o, const struct unavailability *u,
                              struct buf *out)
{
    const struct option_findings *f = &o->found;
    buf_printf(out, " %s %s", f->unavailable[u->verdict] == 1 ? u->one : u->many, u->rest);
    if (u->verdict == DEVICES_CONSTRAINT) buf_printf(out, " (%.*s)", STR_ARGS(f->unmet->attribute));
    if (u->verdict != DEVICES_TAINTED) return;
    struct str key = mp_str(mp_get(f->taint, "key"));
    buf_printf(out, " (%.*s)", STR_ARGS(key));
}

static void explain_unavailable(const struct device_option *o, struct buf *out)
{
    const struct option_findings *f = &o->found;
    bool is_first = true;
    for (size_t i = 0; i < COUNT_OF(unavailabilities); i++) {
        uint32_t count = f->unavailable[unavailabilities[i].verdict];
        if (!count) continue;
        if (f->matching == 1)
            buf_puts(out, "the only matching device");
        else if (count == f->matching)
            buf_printf(out, "all %u matching devices", count);
        else if (is_first)
            buf_printf(out, "needs %u of %u matching devices but %u", f->needed, f->matching,
                       count);
        else
            buf_printf(out, " and %u", count);
        explain_predicate(o, &unavailabilities[i], out);
        is_first = false;
    }
}

static void explain_option(const struct device_attempt *a, const struct device_option *o,
                           struct buf *out)
{
    const struct option_findings *f = &o->found;
    buf_printf(out, "request \"%.*s\": ", STR_ARGS(o->name));
    if (f->verdict == DEVICES_TOO_MANY)
        buf_printf(out, "needs %u devices but a claim can hold at most 32", f->needed);
    else if (f->matching >= f->needed)
        explain_unavailable(o, out);
    else if (f->matching)
        buf_printf(out, "needs %u devices but only %u %s", f->needed, f->matching,
                   f->matching == 1 ? "matches" : "match");
    else if (f->too_small)
        buf_puts(out, "no matching device offers the requested capacity");
    else if (!a->parts.count)
        buf_puts(out, "no driver has published devices for the node");
    else
        buf_printf(out, "no device matches DeviceClass \"%.*s\"%s", STR_ARGS(o->class_name),
                   mp_items(o->selectors).left ? " and the selectors" : "");
}

static void explain_selector(const struct device_attempt *a, struct buf *out)
{
    const struct device_option *o = a->cause.option;
    const struct device *d = a->cause.device;
    uint32_t index = a->cause.selected->passed, of_class = mp_items(o->found.class->selectors).left;
    buf_printf(out, "request \"%.*s\": selector #%u", STR_ARGS(o->name),
               index < of_class ? index : index - of_class);
    if (index < of_class) buf_printf(out, " of DeviceClass \"%.*s\"", STR_ARGS(o->class_name));
    buf_printf(out, " failed on device %s/%.*s: %s", d->slice->pool->name, STR_ARGS(d->name),
               str_not_null(a->cause.selected->error));
}

/* Explains a failure that the candidates of no single request account for. */
static void explain_combination(const struct device_attempt *a, struct buf *out)
{
    const struct device_constraint *k = a->cause.constraint;
    switch (a->outcome.verdict) {
    case DEVICES_POOL_INCOMPLETE:
    case DEVICES_POOL_INVALID:
        buf_printf(out, "request \"%.*s\": asks for all devices", STR_ARGS(a->cause.option->name));
        break;
    case DEVICES_CONSTRAINT:
        buf_printf(out, "too few available devices have %s %.*s (%s)",
                   k->is_distinct ? "a different" : "the same", STR_ARGS(k->attribute),
                   k->is_distinct ? "distinctAttribute" : "matchAttribute");
        break;
    case DEVICES_TOO_MANY:
        buf_puts(out, "the requests together need more than the 32 devices that a claim can hold");
        break;
    case DEVICES_NO_COUNTERS:
        buf_puts(out, "the requested devices together need more shared counters than are left");
        break;
    case DEVICES_NO_CAPACITY:
        buf_puts(out, "the requests together need more capacity than the devices have left");
        break;
    case DEVICES_TOO_COMPLEX:
        buf_puts(out, "the search for devices reached its limit; use fewer requests or narrower "
                      "selectors");
        break;
    default:
        buf_puts(out, "the available devices cannot satisfy all requests of the pod together");
    }
}

static void explain_shortage(const struct device_attempt *a, struct buf *out)
{
    const struct device_request *r = a->cause.request;
    if (!r) explain_combination(a, out);
    for (uint32_t i = 0; r && i < r->option_count; i++) {
        if (i) buf_puts(out, "; ");
        explain_option(a, &r->options[i], out);
    }
    if (a->bad_pool)
        buf_printf(out, "; pool %s is %s: %s", a->bad_pool->name,
                   a->bad_pool->state == POOL_INVALID ? "invalid" : "incomplete",
                   a->bad_pool->problem);
}

void device_allocation_explain(const struct device_inventory *inv, struct buf *out)
{
    const struct device_attempt *a = &inv->attempt;
    switch (a->outcome.verdict) {
    case DEVICES_FIT:
        break;
    case DEVICES_UNFINISHED:
        buf_puts(out, "device selectors are still being evaluated");
        break;
    case DEVICES_CLAIM_INVALID:
        buf_puts(out, a->demand->problem);
        break;
    case DEVICES_CLASS_MISSING:
        buf_printf(out, "request \"%.*s\": DeviceClass \"%.*s\" does not exist",
                   STR_ARGS(a->cause.option->name), STR_ARGS(a->cause.option->class_name));
        break;
    case DEVICES_SELECTOR_FAILED:
        explain_selector(a, out);
        break;
    default:
        explain_shortage(a, out);
    }
}
