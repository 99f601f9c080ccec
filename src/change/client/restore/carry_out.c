#include "change/client/restore/carry_out.h"

#include "base/mem.h"
#include "client/polling.h"
#include "history/versions/owners.h"
#include "kube/recreate/recreate.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"

enum { NEW_TYPE_MS = 10 * 1000 }; /* How long a restored CRD may take to be served. */

static const char *owner_now(void *ctx, struct str old_uid)
{
    const struct restore_run *r = ctx;
    return map_get(&r->uids, old_uid.p, old_uid.n);
}

static void remember_uid(struct restore_run *r, struct mp past, struct mp now)
{
    struct str old = mp_str(mp_path(past, "metadata.uid")),
               new = mp_str(mp_path(now, "metadata.uid"));
    if (!old.n || !new.n) return;
    if (!r->memory) r->memory = arena_new();
    map_put(&r->uids, arena_text(r->memory, old), old.n, (void *)arena_text(r->memory, new));
}

void restore_body(struct restore_run *r, const struct restore_item *i, struct buf *out)
{
    if (i->live.type == MP_END)
        recreate_new_body(i->type, i->past, owner_now, r, out);
    else
        recreate_changed_body(i->type, i->past, i->live, out);
}

void restore_item_manifest(struct restore_run *r, const struct restore_item *i, struct buf *out)
{
    recreate_manifest(i->type, i->past, i->live, owner_now, r, out);
}

int restore_send(struct past_cli *p, const char *method, const char *path, const struct buf *body,
                 struct session_answer *out, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    const char *type = strcmp(method, "PATCH") == 0 ? "application/merge-patch+json" : NULL;
    json_write(mp_read_buf(body), &json);
    return session_fetch(
        p->session,
        SESSION_CALL(.method = method, .path = path, .content_type = type, .body = buf_str(&json)),
        out, err);
}

static void object_path(const struct restore_item *i, bool named, struct buf *out)
{
    mem_auto char *ns = object_text(i->past, "metadata.namespace"),
                  *name = object_text(i->past, "metadata.name");
    type_path(i->type, ns, named ? name : NULL, out);
}

/* ---- Addresses and volumes that may no longer be available */

static bool says(const struct session_answer *a, const char *text)
{
    return a->text.len && strstr(a->text.data, text);
}

/* Removes the cluster IPs and node ports from a Service's body, for when another Service has taken one of them. */
static void release_addresses(struct buf *body)
{
    buf_auto struct buf before = *body;
    record_list_auto struct record_list ports = {0};
    struct mp service = mp_read_buf(&before), spec = mp_get(service, "spec");
    mp_each(it, mp_get(spec, "ports"))
        record_list_add(&ports, FIELD_EDIT(NULL, it.value, FIELD_REMOVED("nodePort")));
    *body = BUF_INIT;
    record_write(
        body,
        FIELD_EDIT(NULL, service,
                   FIELD_EDIT("spec", spec, FIELD_REMOVED("clusterIP"), FIELD_REMOVED("clusterIPs"),
                              FIELD_REMOVED("healthCheckNodePort"), FIELD_LIST("ports", &ports))));
}

/* Binds a restored PersistentVolumeClaim to its old volume and data, if the volume was retained and no other claim has
 * it. Sets *note to what happens to the data. */
static int claim_volume(struct restore_run *r, const struct restore_item *i, struct buf *body,
                        const char **note, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT, patch = BUF_INIT;
    mem_auto char *name = object_text(i->past, "spec.volumeName");
    const struct api_type volumes = api_type_of_kind(kind_pv);
    if (!*name) return 0;
    type_path(&volumes, NULL, name, &path);
    int rc = past_cli_ask(r->from->past, path.data, &answer, err);
    struct mp v = mp_read_buf(&answer.packed), claim = mp_path(v, "spec.claimRef"),
              metadata = mp_get(i->past, "metadata");
    bool is_released = mp_is(mp_path(v, "status.phase"), "Released") &&
                       mp_same(mp_get(claim, "uid"), mp_get(metadata, "uid"));
    /* An earlier attempt may have reserved the volume, and then failed to create the claim. */
    bool is_reserved = !mp_str(mp_get(claim, "uid")).n &&
                       mp_same(mp_get(claim, "name"), mp_get(metadata, "name")) &&
                       mp_same(mp_get(claim, "namespace"), mp_get(metadata, "namespace"));
    record_write(&patch, RECORD(FIELD_MAP("spec", FIELD_MAP("claimRef", FIELD_NULL("uid"),
                                                            FIELD_NULL("resourceVersion")))));
    if (!rc && is_released)
        rc = restore_send(r->from->past, "PATCH", path.data, &patch, &answer, err);
    if (answer.status == 404) {
        *note = "with a new volume: the old one is gone, with its data";
    } else if (answer.status == 403) {
        *note = "with a new volume: you may not change the old one, which may still have the data";
    } else if (rc) {
        return rc;
    } else if (is_released || is_reserved) {
        manifest_set(body, "spec.volumeName", mp_path(i->past, "spec.volumeName"));
        *note = "with its volume and data";
    } else {
        *note = "with a new volume: the old one is in use by another claim";
    }
    return 0;
}

/* ---- Requests */

static int change(struct restore_run *r, struct restore_item *i, struct session_answer *answer,
                  struct error *err)
{
    buf_auto struct buf path = BUF_INIT, body = BUF_INIT;
    object_path(i, true, &path);
    restore_body(r, i, &body);
    return restore_send(r->from->past, "PUT", path.data, &body, answer, err);
}

/* Updates the object after its creation failed because a controller created it first, as happens with the "default"
 * ServiceAccount of a new namespace. */
static int change_after_all(struct restore_run *r, struct restore_item *i,
                            struct session_answer *answer, struct error *err)
{
    session_answer_auto struct session_answer now = {0};
    buf_auto struct buf path = BUF_INIT;
    object_path(i, true, &path);
    int rc = past_cli_ask(r->from->past, path.data, &now, err);
    if (rc) return rc;
    i->live = mp_read_buf(&now.packed);
    i->action = restore_differs(i) ? RESTORE_CHANGE : RESTORE_SAME;
    if (i->action == RESTORE_CHANGE)
        rc = change(r, i, answer, err);
    else
        buf_clear(&answer->packed), mp_put(&answer->packed, i->live);
    i->live = (struct mp){0};
    return rc;
}

static int create(struct restore_run *r, struct restore_item *i, const char **note,
                  struct session_answer *answer, struct error *err)
{
    buf_auto struct buf path = BUF_INIT, body = BUF_INIT;
    object_path(i, false, &path);
    restore_body(r, i, &body);
    bool is_claim = strcmp(i->type->key, "persistentvolumeclaims") == 0, released = false;
    int rc = is_claim ? claim_volume(r, i, &body, note, err) : 0;
    if (rc) return rc;
    for (struct polling p = polling_start(NEW_TYPE_MS, 100); polling_next(&p);) {
        rc = restore_send(r->from->past, "POST", path.data, &body, answer, err);
        if (!rc || !answer->status) return rc;
        if (says(answer, "already allocated") && !released) {
            release_addresses(&body);
            released = true;
            *note = "with a new address: another Service has the old one";
        } else if (answer->status != 404 || !r->made_types) {
            break;
        }
    }
    if (!mp_is(mp_get(mp_read_buf(&answer->packed), "reason"), "AlreadyExists")) return rc;
    bool by_cluster = strcmp(i->type->key, "serviceaccounts") == 0 &&
                      mp_is(mp_path(i->past, "metadata.name"), "default");
    return r->keeps_existing && !by_cluster ? error_set(err, E_EXISTS, "it exists already")
                                            : change_after_all(r, i, answer, err);
}

/* This takes a second request, because a write that changes a field always makes the writer its owner. */
const char *restore_hand_back(struct restore_run *r, const struct api_type *t, struct mp written,
                              struct mp owners)
{
    enum { CONFLICT_TRIES = 10 };
    session_answer_auto struct session_answer answer = {0}, live = {0};
    buf_auto struct buf path = BUF_INIT;
    if (owners.type != MP_ARRAY) return NULL;
    object_path(&(struct restore_item){.type = t, .past = written}, true, &path);
    struct mp object = written;
    for (int n = 0; n < CONFLICT_TRIES; n++) {
        buf_auto struct buf list = BUF_INIT, body = BUF_INIT;
        if (!mp_same(mp_path(object, "metadata.uid"), mp_path(written, "metadata.uid")) ||
            !owners_hand_back(mp_path(object, "metadata.managedFields"), owners, PAST_AGENT, &list))
            return NULL;
        edit_put(&body, object, "metadata.managedFields", buf_str(&list));
        if (!restore_send(r->from->past, "PUT", path.data, &body, &answer, NULL) ||
            answer.status == 404)
            return NULL;
        if (answer.status != 409 || past_cli_ask(r->from->past, path.data, &live, NULL)) break;
        object = mp_read_buf(&live.packed);
    }
    return "its fields could not be given back to their managers, so the next server-side apply "
           "may need --force-conflicts";
}

struct restore_dependent {
    struct restore_item item;
    struct restore_dependent *next;
};

/* An object may be restored before its owner, whose new UID is known only now. Returns false if a write fails. */
static bool adopt_dependents(struct restore_run *r, struct str old_uid)
{
    bool succeeds = true;
    for (const struct restore_dependent *d = r->dependents; d && old_uid.n; d = d->next) {
        session_answer_auto struct session_answer answer = {0};
        buf_auto struct buf path = BUF_INIT, body = BUF_INIT, patch = BUF_INIT;
        bool is_owned = false;
        mp_path_each(it, d->item.past, "metadata.ownerReferences")
            is_owned |= str_eq(mp_str(mp_get(it.value, "uid")), old_uid);
        if (!is_owned) continue;
        object_path(&d->item, true, &path);
        restore_body(r, &d->item, &body);
        const char *uid = owner_now(r, mp_str(mp_path(d->item.past, "metadata.uid")));
        record_write(&patch, RECORD(FIELD_MAP("metadata", FIELD_TEXT("uid", uid),
                                              FIELD_COPY("ownerReferences",
                                                         mp_get(mp_read_buf(&body), "metadata")))));
        succeeds &= !restore_send(r->from->past, "PATCH", path.data, &patch, &answer, NULL);
    }
    return succeeds;
}

int restore_carry_out(struct restore_run *r, struct restore_item *i, const char **note,
                      struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    *note = NULL;
    int rc = i->live.type == MP_END ? create(r, i, note, &answer, err) : change(r, i, &answer, err);
    if (rc) return answer.status == 409 && i->live.type != MP_END ? E_CONFLICT : rc;
    const char *unowned = restore_hand_back(r, i->type, mp_read_buf(&answer.packed), i->owners);
    if (!*note) *note = unowned;
    remember_uid(r, i->past, mp_read_buf(&answer.packed));
    if (!i->live.type && !adopt_dependents(r, mp_str(mp_path(i->past, "metadata.uid"))))
        *note = "some of the objects that it owned could not be given back to it";
    if (!i->live.type && r->memory && mp_path(i->past, "metadata.ownerReferences").count) {
        struct restore_dependent *d = arena_new_of(r->memory, struct restore_dependent);
        *d = (struct restore_dependent){*i, r->dependents};
        r->dependents = d;
    }
    r->made_types |= strcmp(i->type->resource, "customresourcedefinitions") == 0;
    return 0;
}

int restore_remove(struct restore_run *r, const struct restore_item *i, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT, body = BUF_INIT;
    object_path(i, true, &path);
    struct str version = mp_str(mp_path(i->live, "metadata.resourceVersion"));
    manifest_put_delete_options(mp_str(mp_path(i->live, "metadata.uid")),
                                r->deletes_exact_version ? version : STR(""), &body);
    int rc = restore_send(r->from->past, "DELETE", path.data, &body, &answer, err);
    return answer.status == 404 ? 0 : answer.status == 409 ? E_CONFLICT : rc;
}

void restore_run_free(struct restore_run *r)
{
    map_free(&r->uids);
    if (r->memory) arena_free(r->memory);
}
