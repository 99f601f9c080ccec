/* Validation rules for dynamic resource allocation: the devices that ResourceClaims request and that drivers publish in
 * ResourceSlices. */
#include "base/mem.h"
#include "kube/devices/expression.h"
#include "kube/devices/status.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/codec/json.h"

/* --- claims and classes --- */

enum { LIST_MAX = 32, CHOICES_MAX = 8, TEXT_MAX = 10 * 1024 };

/* Returns whether `name` refers to one of the requests. It is either a request name, or "request/subrequest" for an
 * alternative in firstAvailable. */
static bool names_request(struct mp requests, struct str name)
{
    struct str choice = name, request;
    str_split(&choice, '/', &request);
    mp_each(it, requests) {
        if (!str_eq(mp_str(mp_get(it.value, "name")), request)) continue;
        if (name.n == request.n) return true;
        struct mp choices = mp_get(it.value, "firstAvailable");
        mp_each(one, choices)
            if (str_eq(mp_str(mp_get(one.value, "name")), choice)) return true;
    }
    return false;
}

static void check_request_name(struct checker *c, const char *sub, struct mp requests,
                               struct mp name)
{
    if (!names_request(requests, mp_str(name)))
        check_invalid(c, sub, name,
                      "must be the name of a request in the claim or the name of a request and a "
                      "subrequest separated by '/'");
}

static void check_request_names(struct checker *c, const struct check_scope *at, const char *field,
                                struct mp requests)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, field)); mp_iter_next(&it); i++) {
        unsigned n = 0;
        for (struct mp_iter name = mp_items(mp_get(it.value, "requests")); mp_iter_next(&name);
             n++) {
            mem_auto char *sub = mem_printf("%s[%u].requests[%u]", field, i, n);
            check_request_name(c, sub, requests, name.value);
        }
    }
}

check_fn check_allocated_requests;
void check_allocated_requests(struct checker *c, const struct check_scope *at)
{
    struct mp requests = mp_path(c->root, "spec.devices.requests");
    unsigned i = 0;
    /* Too many requests are reported by a separate check. */
    if (requests.count > LIST_MAX) return;
    for (struct mp_iter it = mp_items(check_get(at, "results")); mp_iter_next(&it); i++) {
        mem_auto char *sub = mem_printf("results[%u].request", i);
        struct mp name = mp_get(it.value, "request");
        if (!check_empty(name)) check_request_name(c, sub, requests, name);
    }
    check_request_names(c, at, "config", requests);
}

static void check_driver_data(struct checker *c, const char *field, struct mp value)
{
    buf_auto struct buf json = BUF_INIT;
    if (value.type != MP_MAP) {
        check_invalid_str(c, field, STR("<value omitted>"), "must be a valid JSON object");
        return;
    }
    json_write(value, &json);
    check_max_length(c, field, json.len, TEXT_MAX);
}

check_fn check_device_status;
void check_device_status(struct checker *c, const struct check_scope *at)
{
    struct mp data = check_get(at, "data");
    if (device_status_find(check_get(at->outer, "allocation"), at->object) < 0)
        check_invalid(c, "", at->object, "must be an allocated device in the claim");
    if (data.type != MP_END && data.type != MP_NIL) check_driver_data(c, "data", data);
}

check_fn check_opaque_parameters;
void check_opaque_parameters(struct checker *c, const struct check_scope *at)
{
    if (at->value.type == MP_END || at->value.type == MP_NIL)
        check_required(c, "parameters", NULL);
    else
        check_driver_data(c, "parameters", at->value);
}

check_fn check_device_toleration;
void check_device_toleration(struct checker *c, const struct check_scope *at)
{
    struct mp value = check_get(at, "value");
    if (mp_is(check_get(at, "operator"), "Exists") && !check_empty(value))
        check_invalid(c, "value", value, "must be empty for operator `Exists`");
}

check_fn check_device_claim;
void check_device_claim(struct checker *c, const struct check_scope *at)
{
    static const char *const lists[] = {"requests", "constraints", "config"};
    for (int i = 0; i < 3; i++) check_max_items(c, lists[i], check_get(at, lists[i]), LIST_MAX);
    check_unique_items(c, "requests", check_get(at, "requests"), "name");
    /* The list is already reported as too long, and searching it for each name would be slow. */
    if (check_get(at, "requests").count > LIST_MAX) return;
    check_request_names(c, at, "constraints", check_get(at, "requests"));
    check_request_names(c, at, "config", check_get(at, "requests"));
}

check_fn check_device_request;
void check_device_request(struct checker *c, const struct check_scope *at)
{
    struct mp choices = check_get(at, "firstAvailable");
    bool exact = check_get(at, "exactly").type == MP_MAP;
    if (!exact && !choices.count)
        check_required(c, "", "exactly one of `exactly` or `firstAvailable` is required");
    else if (exact && choices.count)
        check_add(c, "FieldValueInvalid", "",
                  "Invalid value: null: exactly one of `exactly` or `firstAvailable` is required, "
                  "but multiple fields are set");
    check_max_items(c, "firstAvailable", choices, CHOICES_MAX);
    check_unique_items(c, "firstAvailable", choices, "name");
}

check_fn check_device_count;
void check_device_count(struct checker *c, const struct check_scope *at)
{
    struct mp count = check_get(at, "count");
    int64_t n = mp_i64(count, 0);
    check_max_items(c, "selectors", check_get(at, "selectors"), LIST_MAX);
    if (mp_is(check_get(at, "allocationMode"), "All") && n != 0)
        check_invalid(c, "count", count, "must not be specified when allocationMode is 'All'");
    else if (mp_is(check_get(at, "allocationMode"), "ExactCount") && n <= 0)
        check_add(c, "FieldValueInvalid", "count", "Invalid value: %lld: must be greater than zero",
                  (long long)n);
}

check_fn check_device_constraint;
void check_device_constraint(struct checker *c, const struct check_scope *at)
{
    if (check_get(at, "matchAttribute").type == MP_END &&
        check_get(at, "distinctAttribute").type == MP_END)
        check_required(c, "",
                       "exactly one of \"matchAttribute\" or \"distinctAttribute\" is required");
}

check_fn check_device_class;
void check_device_class(struct checker *c, const struct check_scope *at)
{
    check_max_items(c, "selectors", check_get(at, "selectors"), LIST_MAX);
    check_max_items(c, "config", check_get(at, "config"), LIST_MAX);
}

static void check_device_expression(struct checker *c, struct mp text)
{
    struct cel_program *p = NULL;
    struct error err = {0};
    if (device_expression_compile(mp_str(text), true, &p, &err))
        check_compile_error(c, "expression", text, err.text);
    else if (cel_program_estimate(p) > CEL_COST_CALL)
        check_forbidden(c, "expression", "too complex, exceeds cost limit");
    cel_program_free(p);
}

check_fn check_device_selector;
void check_device_selector(struct checker *c, const struct check_scope *at)
{
    struct mp text = check_get(at, "expression");
    /* A stored expression stays valid, and is not compiled again for each write of a claim's status. */
    if (check_is_update(c) && mp_str(text).n && map_get(check_old_texts(c), text.s.p, text.s.n))
        return;
    if (mp_str(text).n > TEXT_MAX)
        check_add(c, "FieldValueTooLong", "expression", "Too long: may not be more than %d bytes",
                  TEXT_MAX);
    else
        check_device_expression(c, text);
}

static bool has_new_consumer(struct mp now, struct mp before)
{
    struct map known = {0};
    bool is_new = false;
    mp_each(it, before) {
        struct str uid = mp_str(mp_get(it.value, "uid"));
        map_put(&known, str_not_null(uid.p), uid.n, &known);
    }
    for (struct mp_iter it = mp_items(now); !is_new && mp_iter_next(&it);) {
        struct str uid = mp_str(mp_get(it.value, "uid"));
        is_new = !map_get(&known, str_not_null(uid.p), uid.n);
    }
    map_free(&known);
    return is_new;
}

static void check_one_status_each(struct checker *c, struct mp allocation, struct mp statuses)
{
    uint64_t seen = 0;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(statuses); mp_iter_next(&it); i++) {
        int index = device_status_find(allocation, it.value);
        if (index < 0) continue;
        if (seen >> index & 1) {
            mem_auto char *sub = mem_printf("devices[%u]", i);
            check_duplicate(c, sub, mp_str(mp_get(it.value, "device")));
        }
        seen |= (uint64_t)1 << index;
    }
}

/* An allocation cannot be modified, and a claim can be reserved only while it is allocated. */
check_fn check_claim_status;
void check_claim_status(struct checker *c, const struct check_scope *at)
{
    struct mp now = check_get(at, "allocation"), before = mp_get(at->old, "allocation");
    if (now.type != MP_END && before.type != MP_END && !mp_same(now, before))
        check_invalid(c, "allocation", now, "field is immutable");
    if (now.type == MP_END && check_get(at, "reservedFor").count)
        check_forbidden(c, "reservedFor", "may not be specified when `allocated` is not set");
    else if (mp_path(c->old_root, "metadata.deletionTimestamp").type == MP_STR &&
             has_new_consumer(check_get(at, "reservedFor"), mp_get(at->old, "reservedFor")))
        check_forbidden(c, "reservedFor",
                        "new entries may not be added while `deallocationRequested` or "
                        "`deletionTimestamp` are set");
    check_unique_items(c, "reservedFor", check_get(at, "reservedFor"), "uid");
    check_one_status_each(c, now, check_get(at, "devices"));
}

/* --- ResourceSlices --- */

/* Counts how many of the given fields are set. They are the alternative ways to say which nodes can access a device,
 * such as `nodeName` and `nodeSelector`. A field that is false is reported. */
static unsigned count_places(struct checker *c, const struct check_scope *at,
                             const char *const *fields, unsigned n)
{
    unsigned given = 0;
    for (unsigned i = 0; i < n; i++) {
        struct mp value = check_get(at, fields[i]);
        if (mp_bool(value, true))
            given += !check_empty(value);
        else
            check_invalid(c, fields[i], value, "must be either unset or set to true");
    }
    return given;
}

static unsigned slice_devices_max(struct mp devices)
{
    mp_each(it, devices)
        if (!check_empty(mp_get(it.value, "taints")) ||
            !check_empty(mp_get(it.value, "consumesCounters")))
            return 64;
    return 128;
}

#define ONE_PLACE                                                                                  \
    "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required"

check_fn check_resource_slice;
void check_resource_slice(struct checker *c, const struct check_scope *at)
{
    static const char *const places[] = {"nodeName", "nodeSelector", "allNodes",
                                         "perDeviceNodeSelection"};
    struct mp devices = check_get(at, "devices");
    unsigned given = count_places(c, at, places, 4);
    if (!given) check_required(c, "", ONE_PLACE);
    if (given > 1)
        check_add(c, "FieldValueInvalid", "",
                  "Invalid value: {}: " ONE_PLACE ", but multiple fields are set");
    if (devices.count && check_get(at, "sharedCounters").count)
        check_invalid_str(c, "", STR(""), "only one of `sharedCounters` or `devices` is allowed");
    struct mp terms = mp_get(check_get(at, "nodeSelector"), "nodeSelectorTerms");
    if (terms.count > 1)
        check_invalid(c, "nodeSelector.nodeSelectorTerms", terms,
                      "must have exactly one node selector term");
    check_max_items(c, "devices", devices, slice_devices_max(devices));
    check_unique_items(c, "devices", devices, "name");
    check_unique_items(c, "sharedCounters", check_get(at, "sharedCounters"), "name");
}

check_fn check_device;
void check_device(struct checker *c, const struct check_scope *at)
{
    enum { VALUES_MAX = 32 };
    static const char *const places[] = {"nodeName", "nodeSelector", "allNodes"};
    bool own_place = mp_bool(check_get(at->outer, "perDeviceNodeSelection"), false);
    unsigned given = count_places(c, at, places, 3);
    uint32_t values = check_get(at, "attributes").count + check_get(at, "capacity").count;
    check_unique_items(c, "consumesCounters", check_get(at, "consumesCounters"), "counterSet");
    if (own_place && given != 1)
        check_required(c, "",
                       "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when "
                       "`perDeviceNodeSelection` is set to true in the ResourceSlice spec");
    else if (!own_place && given)
        check_add(
            c, "FieldValueInvalid", "",
            "Invalid value: null: `nodeName`, `nodeSelector` and `allNodes` can only be set if "
            "`perDeviceNodeSelection` is set to true in the ResourceSlice spec");
    if (values > VALUES_MAX)
        check_add(
            c, "FieldValueInvalid", "",
            "Invalid value: %u: the total number of attributes and capacities must not exceed "
            "%d",
            values, VALUES_MAX);
}

check_fn check_device_attribute;
void check_device_attribute(struct checker *c, const struct check_scope *at)
{
    if (at->object.count != 1)
        check_invalid(c, "", at->object, "exactly one value must be specified");
}
