#include "api/write/prepare.h"

#include "base/mem.h"
#include "kube/defaults/owner_references.h"
#include "proto/codec/base64.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

/* Collects a Secret's data, with the entries of stringData taking precedence. */
static void prepare_secret_data(struct mp doc, struct record_list *out)
{
    struct mp data = mp_get(doc, "data"), clear = mp_get(doc, "stringData");
    buf_auto struct buf text = BUF_INIT;
    mp_each(it, data)
        if (mp_get_str(clear, it.key).type != MP_STR)
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
    mp_each(it, clear) {
        buf_clear(&text);
        base64_encode(mp_str(it.value), &text);
        record_list_add_pair(out, it.key, FIELD_TEXT(NULL, &text));
    }
}

/* Unless `data` is NULL, it replaces both the data and the stringData of the document. Likewise, `owners` replaces
 * its owner references. */
static void prepare_put(struct mp doc, struct str name, struct str ns, struct record_list *data,
                        const struct buf *owners, struct buf *out)
{
    struct record_field metadata =
        FIELD_EDIT("metadata", mp_get(doc, "metadata"), FIELD_REMOVED("managedFields"),
                   FIELD_REMOVED("selfLink"), FIELD_REMOVED("clusterName"),
                   ns.p ? FIELD_TEXT("namespace", ns) : FIELD_REMOVED("namespace"),
                   FIELD_IF(name.p, FIELD_TEXT("name", name)),
                   FIELD_IF(owners, FIELD_VALUE("ownerReferences", mp_read_buf(owners))));
    record_write(out, FIELD_EDIT(NULL, doc, metadata, FIELD_IF(data, FIELD_REMOVED("stringData")),
                                 FIELD_IF(data, FIELD_MAP("data", FIELD_PAIRS(data)))));
}

void prepare_names(struct mp doc, struct str name, struct str ns, struct buf *out)
{
    prepare_put(doc, name, ns, NULL, NULL, out);
}

void prepare_metadata(const struct kind *kind, struct mp doc, struct str name, struct str ns,
                      struct buf *out)
{
    record_list_auto struct record_list data = {0};
    bool clear = kind == kind_secret && mp_get(doc, "stringData").type == MP_MAP;
    if (clear) prepare_secret_data(doc, &data);
    buf_auto struct buf owners = BUF_INIT;
    bool repeats =
        owner_references_deduplicate(mp_path(doc, "metadata.ownerReferences"), &owners, NULL);
    prepare_put(doc, name, ns, clear ? &data : NULL, repeats ? &owners : NULL, out);
}

void prepare_without_system_fields(struct mp doc, struct buf *out)
{
    record_write(out,
                 FIELD_EDIT(NULL, doc,
                            FIELD_EDIT("metadata", mp_get(doc, "metadata"), FIELD_REMOVED("uid"),
                                       FIELD_REMOVED("creationTimestamp"),
                                       FIELD_REMOVED("deletionTimestamp"),
                                       FIELD_REMOVED("deletionGracePeriodSeconds"))));
}

bool prepare_is_signing_request(const struct kind *kind)
{
    return kind == kind_csr;
}

/* Overwrites the requester fields of a CertificateSigningRequest, which the client may not choose. */
static void prepare_requester(struct mp spec, struct mp user, struct buf *out)
{
    static const char *const fields[] = {"username", "uid", "groups", "extra"};
    enum { FIELDS = COUNT_OF(fields) };
    struct edit edits[FIELDS];
    for (size_t i = 0; i < FIELDS; i++)
        edits[i] = (struct edit){fields[i], mp_get(user, fields[i]).raw};
    edit_map(spec, edits, FIELDS, out);
}

void prepare_new(const struct kind *kind, struct mp doc, struct mp user, int64_t now_s,
                 struct buf *out)
{
    buf_auto struct buf status = BUF_INIT, spec = BUF_INIT;
    struct edit edits[] = {{"status", {0}}, {"spec", {0}}};
    struct mp given = mp_get(doc, "spec");
    bool signing = prepare_is_signing_request(kind);
    if (signing && given.type == MP_MAP) {
        prepare_requester(given, user, &spec);
        edits[1].value = buf_str(&spec);
    }
    if (kind == kind_service) {
        record_write(&status, RECORD(FIELD_MAP("loadBalancer", FIELD_NONE)));
        edits[0].value = buf_str(&status);
    }
    if (kind == kind_pv) {
        record_write(&status, RECORD(FIELD_TIME("lastPhaseTransitionTime", now_s),
                                     FIELD_TEXT("phase", "Pending")));
        edits[0].value = buf_str(&status);
    }
    /* For kinds with a status subresource, the client's status is dropped, or replaced with the initial status of a
     * Service or PersistentVolume. The exception is a Node, which is created with the status that the client sent. */
    bool clears = kind->has_status && kind != kind_node;
    edit_map(doc, edits, clears ? 1 + (size_t)(spec.len > 0) : 0, out);
}

/* Returns the lastTransitionTime of the condition with the same type and status as `one`, or MP_END if there is
 * none. */
static struct mp prepare_transition_time(struct mp conditions, struct mp one)
{
    mp_each(it, conditions)
        if (mp_same(mp_get(it.value, "type"), mp_get(one, "type")) &&
            mp_same(mp_get(it.value, "status"), mp_get(one, "status")))
            return mp_get(it.value, "lastTransitionTime");
    return (struct mp){0};
}

static void prepare_condition_times(struct mp doc, struct mp old, int64_t now_s, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    struct mp given = mp_path(doc, "status.conditions"), before = mp_path(old, "status.conditions");
    if (!given.count) {
        mp_put(out, doc);
        return;
    }
    mp_each(it, given) {
        struct mp updated = mp_get(it.value, "lastUpdateTime"),
                  since = mp_get(it.value, "lastTransitionTime");
        if (since.type == MP_END) since = prepare_transition_time(before, it.value);
        record_list_add(
            &list, FIELD_EDIT(NULL, it.value,
                              FIELD_IF(updated.type == MP_END, FIELD_TIME("lastUpdateTime", now_s)),
                              since.type == MP_END ? FIELD_TIME("lastTransitionTime", now_s)
                                                   : FIELD_VALUE("lastTransitionTime", since)));
    }
    edit_put(out, doc, "status.conditions", record_list_end(&list).raw);
}

static void prepare_phase_time(struct mp doc, struct mp old, int64_t now_s, struct buf *out)
{
    static const char field[] = "lastPhaseTransitionTime";
    struct mp status = mp_get(doc, "status"), was = mp_get(old, "status");
    struct mp given = mp_get(status, field);
    if (given.type == MP_END) given = mp_get(was, field);
    bool restarts = !mp_same(mp_get(status, "phase"), mp_get(was, "phase")) &&
                    str_eq(mp_str(given), mp_str(mp_get(was, field)));
    struct record_field since =
        restarts ? FIELD_TIME(field, now_s) : OMIT_EMPTY(FIELD_VALUE(field, given));
    record_write(out, FIELD_EDIT(NULL, doc, FIELD_EDIT("status", status, since)));
}

bool prepare_status_times(const struct kind *kind, struct mp doc, struct mp old, int64_t now_s,
                          struct buf *out)
{
    if (kind == kind_csr) prepare_condition_times(doc, old, now_s, out);
    if (kind == kind_pv) prepare_phase_time(doc, old, now_s, out);
    return kind == kind_csr || kind == kind_pv;
}
