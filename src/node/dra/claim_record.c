#include "node/dra/claim_record.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod_claims.h"
#include "proto/scalar/names.h"

struct doc *claim_record_new(struct mp claim)
{
    struct mp metadata = mp_get(claim, "metadata");
    record_list_auto struct record_list results = {0};
    mp_each(it, mp_path(claim, "status.allocation.devices.results"))
        record_list_add(
            &results, RECORD(FIELD_COPY("request", it.value), FIELD_COPY("driver", it.value),
                             FIELD_COPY("pool", it.value), FIELD_COPY("device", it.value),
                             FIELD_COPY("shareID", it.value), FIELD_COPY("adminAccess", it.value)));
    return RECORD_DOC(FIELD_COPY("namespace", metadata), FIELD_COPY("name", metadata),
                      FIELD_COPY("uid", metadata), FIELD_LIST("results", &results));
}

bool claim_record_is_valid(struct mp record)
{
    struct uid uid;
    struct mp pods = mp_get(record, "pods");
    mp_each(it, pods)
        if (!uid_parse(claim_text(it.value, "uid"), &uid)) return false;
    return pods.type == MP_ARRAY && pods.count && uid_parse(claim_text(record, "uid"), &uid) &&
           !name_check_dns_label(claim_text(record, "namespace")) &&
           !name_check_dns_subdomain(claim_text(record, "name"));
}

static struct doc *record_with_pods(struct mp record, const struct record_list *pods)
{
    return RECORD_DOC(FIELD_OTHERS(record), FIELD_LIST("pods", pods));
}

struct doc *claim_record_with_pod(struct mp record, const struct device_pod *pod, struct str entry)
{
    record_list_auto struct record_list pods = {0};
    mp_each(it, mp_get(record, "pods")) record_list_add(&pods, FIELD_VALUE(NULL, it.value));
    if (!claim_record_has_pod(record, pod->uid, entry))
        record_list_add(&pods, RECORD(FIELD_TEXT("uid", pod->uid), FIELD_TEXT("name", pod->name),
                                      FIELD_TEXT("entry", entry)));
    return record_with_pods(record, &pods);
}

struct doc *claim_record_without_pod(struct mp record, const char *pod_uid)
{
    record_list_auto struct record_list pods = {0};
    mp_each(it, mp_get(record, "pods"))
        if (!mp_is(mp_get(it.value, "uid"), pod_uid))
            record_list_add(&pods, FIELD_VALUE(NULL, it.value));
    return record_with_pods(record, &pods);
}

bool claim_record_has_pod(struct mp record, const char *pod_uid, struct str entry)
{
    mp_each(it, mp_get(record, "pods"))
        if (mp_is(mp_get(it.value, "uid"), pod_uid) &&
            (!entry.n || str_eq(claim_text(it.value, "entry"), entry)))
            return true;
    return false;
}

/* --- conflicts --- */

static bool texts_match(struct mp a, struct mp b, const char *key)
{
    return str_eq(claim_text(a, key), claim_text(b, key));
}

static bool results_collide(struct mp a, struct mp b)
{
    if (!texts_match(a, b, "device") || !texts_match(a, b, "pool") || !texts_match(a, b, "driver"))
        return false;
    if (mp_bool(mp_get(a, "adminAccess"), false) || mp_bool(mp_get(b, "adminAccess"), false))
        return false;
    return !claim_text(a, "shareID").n || !claim_text(b, "shareID").n;
}

/* A pod without a reservation was deleted by force. The claim may have been reallocated since, so it must be
 * unprepared before it is used again. */
static int admits_same_name(struct mp record, struct mp claim, struct error *err)
{
    doc_auto struct doc *now = claim_record_new(claim);
    if (!texts_match(record, doc_root(now), "uid"))
        return error_set(err, E_BUSY,
                         "old ResourceClaim with same name %.*s and different UID %.*s still "
                         "exists; waiting for the earlier pod %.*s to stop and release it",
                         STR_ARGS(claim_text(record, "name")), STR_ARGS(claim_text(record, "uid")),
                         STR_ARGS(claim_text(mp_at(mp_get(record, "pods"), 0), "name")));
    bool same = mp_same(mp_get(record, "results"), doc_path(now, "results"));
    mp_each(it, mp_get(record, "pods")) {
        struct uid uid;
        if (same && uid_parse(claim_text(it.value, "uid"), &uid) &&
            claim_consumers_name_pod(mp_path(claim, "status.reservedFor"), &uid))
            continue;
        return error_set(err, E_BUSY, "waiting for the earlier pod %.*s to stop and release it",
                         STR_ARGS(claim_text(it.value, "name")));
    }
    return 0;
}

int claim_record_admits(struct mp record, struct mp claim, struct error *err)
{
    struct mp metadata = mp_get(claim, "metadata");
    struct mp wanted = mp_path(claim, "status.allocation.devices.results");
    if (texts_match(record, metadata, "namespace") && texts_match(record, metadata, "name"))
        return admits_same_name(record, claim, err);
    mp_each(held, mp_get(record, "results")) {
        mp_each(it, wanted) {
            if (!results_collide(held.value, it.value)) continue;
            /* The UID reveals nothing about a pod in another namespace. */
            return error_set(
                err, E_BUSY,
                "waiting for the pod with UID %.*s to stop and release the device %.*s",
                STR_ARGS(claim_text(mp_at(mp_get(record, "pods"), 0), "uid")),
                STR_ARGS(claim_text(it.value, "device")));
        }
    }
    return 0;
}

/* --- devices --- */

/* Containers name only main requests, while a driver may return "REQUEST/SUBREQUEST". */
static bool device_serves(struct mp device, struct str request)
{
    struct mp_iter it = mp_items(mp_get(device, "requests"));
    if (!request.n || !it.left) return true;
    while (mp_iter_next(&it)) {
        struct str rest = mp_str(it.value), head;
        if (str_split(&rest, '/', &head) && str_eq(head, request)) return true;
    }
    return false;
}

void claim_record_each_device(struct mp record, struct mp use, held_device_fn *fn, void *arg)
{
    struct arena *arena = arena_new();
    struct str request = claim_text(use, "request");
    mem_auto char *resource = mem_printf("claim:%.*s%s%.*s", STR_ARGS(claim_text(use, "name")),
                                         request.n ? "/" : "", STR_ARGS(request));
    mp_each(it, mp_get(record, "devices")) {
        if (!device_serves(it.value, request)) continue;
        struct mp_iter cdi = mp_items(mp_get(it.value, "cdi"));
        struct str share = claim_text(it.value, "shareID");
        const char **names = arena_array(arena, const char *, cdi.left + 1);
        struct held_device device = {
            .resource = resource,
            .id = arena_text(arena, claim_text(it.value, "device")),
            .claim = arena_text(arena, claim_text(record, "name")),
            .driver = arena_text(arena, claim_text(it.value, "driver")),
            .pool = arena_text(arena, claim_text(it.value, "pool")),
            .share_id = share.n ? arena_text(arena, share) : NULL,
            .cdi_names = names,
        };
        while (mp_iter_next(&cdi)) names[device.cdi_count++] = arena_text(arena, mp_str(cdi.value));
        fn(arg, &device);
    }
    arena_free(arena);
}
