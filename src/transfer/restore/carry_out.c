#include "transfer/restore/carry_out.h"

#include "base/mem.h"
#include "history/versions/owners.h"
#include "kube/recreate/recreate.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <time.h>

enum { TRIES = 100, PAUSE_NS = 100 * 1000 * 1000 };

struct new_uid {
    const char *text;
};

static const char *owner_now(void *ctx, struct str old_uid)
{
    const struct restore_run *r = ctx;
    const struct new_uid *known = map_get(&r->uids, old_uid.p, old_uid.n);
    return known ? known->text : NULL;
}

static void remember_uid(struct restore_run *r, struct mp past, struct mp now)
{
    struct str old = mp_str(mp_path(past, "metadata.uid")),
               new = mp_str(mp_path(now, "metadata.uid"));
    if (!old.n || !new.n) return;
    if (!r->memory) r->memory = arena_new();
    struct new_uid *u = arena_new_of(r->memory, struct new_uid);
    u->text = arena_text(r->memory, new);
    map_put(&r->uids, arena_text(r->memory, old), old.n, u);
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

int restore_send(struct restore_run *r, const char *method, const char *path, struct mp body,
                 const char *type, struct session_answer *out, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    json_write(body, &json);
    const struct session_call call = {
        .method = method, .path = path, .content_type = type, .body = buf_str(&json)};
    return session_request(r->from->past->session, &call, out, err);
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
    for (struct mp_iter it = mp_items(mp_get(spec, "ports")); mp_iter_next(&it);)
        record_list_add(&ports, FIELD_EDIT(NULL, it.value, FIELD_REMOVED("nodePort")));
    *body = BUF_INIT;
    record_write(
        body,
        FIELD_EDIT(NULL, service,
                   FIELD_EDIT("spec", spec, FIELD_REMOVED("clusterIP"), FIELD_REMOVED("clusterIPs"),
                              FIELD_REMOVED("healthCheckNodePort"), FIELD_LIST("ports", &ports))));
}

/* Binds a restored PersistentVolumeClaim to its old volume and data, if the volume was retained and no other claim has
 * it. Returns a note for the user, or NULL. */
static const char *claim_volume(struct restore_run *r, const struct restore_item *i,
                                struct buf *body)
{
    session_answer_auto struct session_answer answer = {0}, changed = {0};
    mem_auto char *name = object_text(i->past, "spec.volumeName");
    const struct api_type *t = catalog_find_by_name(&r->from->now, "persistentvolumes");
    if (!*name || !t) return NULL;
    if (restore_fetch(r->from->past, "", t, NULL, name, &answer, NULL))
        return "with a new volume: the old one is gone, with its data";
    struct mp v = mp_read_buf(&answer.packed);
    if (!mp_is(mp_path(v, "status.phase"), "Released") ||
        !mp_same(mp_path(v, "spec.claimRef.uid"), mp_path(i->past, "metadata.uid")))
        return "with a new volume: the old one is in use by another claim";
    buf_auto struct buf path = BUF_INIT, patch = BUF_INIT, value = BUF_INIT;
    type_path(t, NULL, name, &path);
    record_write(&patch, RECORD(FIELD_MAP("spec", FIELD_MAP("claimRef", FIELD_NULL("uid"),
                                                            FIELD_NULL("resourceVersion")))));
    if (restore_send(r, "PATCH", path.data, mp_read_buf(&patch), "application/merge-patch+json",
                     &changed, NULL) ||
        changed.status != 200)
        return "with a new volume: you may not change the old one, which still has the data";
    buf_auto struct buf before = *body;
    *body = BUF_INIT;
    mp_put_z(&value, name);
    edit_put(body, mp_read_buf(&before), "spec.volumeName", buf_str(&value));
    return "with its volume and data";
}

/* ---- Requests */

static int refused(struct restore_run *r, const struct session_answer *a, struct error *err)
{
    return session_refusal(r->from->past->session, a, NULL, err);
}

static int change(struct restore_run *r, struct restore_item *i, struct session_answer *answer,
                  struct error *err)
{
    buf_auto struct buf path = BUF_INIT, body = BUF_INIT;
    object_path(i, true, &path);
    restore_body(r, i, &body);
    int rc = restore_send(r, "PUT", path.data, mp_read_buf(&body), "application/json", answer, err);
    return rc || answer->status == 200 ? rc : refused(r, answer, err);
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
    if (strcmp(i->type->key, "persistentvolumeclaims") == 0) *note = claim_volume(r, i, &body);
    bool released = false;
    for (int n = 0; n < TRIES; n++) {
        int rc =
            restore_send(r, "POST", path.data, mp_read_buf(&body), "application/json", answer, err);
        if (rc || answer->status == 201) return rc;
        if (says(answer, "already allocated") && !released) {
            release_addresses(&body);
            released = true;
            *note = "with a new address: another Service has the old one";
        } else if (answer->status == 404 && r->made_types) {
            nanosleep(&(struct timespec){0, PAUSE_NS}, NULL);
        } else {
            break;
        }
    }
    if (!says(answer, "\"AlreadyExists\"")) return refused(r, answer, err);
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
        if (restore_send(r, "PUT", path.data, mp_read_buf(&body), "application/json", &answer,
                         NULL))
            break;
        if (answer.status == 200 || answer.status == 404) return NULL;
        if (answer.status != 409 || past_cli_ask(r->from->past, path.data, &live, NULL)) break;
        object = mp_read_buf(&live.packed);
    }
    return "its fields could not be given back to their managers, so the next server-side apply "
           "may "
           "need --force-conflicts";
}

int restore_carry_out(struct restore_run *r, struct restore_item *i, const char **note,
                      struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    *note = NULL;
    int rc = i->live.type == MP_END ? create(r, i, note, &answer, err) : change(r, i, &answer, err);
    if (rc) return rc;
    const char *unowned = restore_hand_back(r, i->type, mp_read_buf(&answer.packed), i->owners);
    if (!*note) *note = unowned;
    remember_uid(r, i->past, mp_read_buf(&answer.packed));
    r->made_types |= strcmp(i->type->resource, "customresourcedefinitions") == 0;
    return 0;
}

int restore_remove(struct restore_run *r, const struct restore_item *i, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT, body = BUF_INIT;
    object_path(i, true, &path);
    record_write(
        &body, RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "DeleteOptions"),
                      FIELD_TEXT("propagationPolicy", "Background"),
                      FIELD_MAP("preconditions", FIELD_COPY("uid", mp_get(i->live, "metadata")))));
    int rc =
        restore_send(r, "DELETE", path.data, mp_read_buf(&body), "application/json", &answer, err);
    bool gone = answer.status == 200 || answer.status == 202 || answer.status == 404;
    return rc || gone ? rc : refused(r, &answer, err);
}

void restore_run_free(struct restore_run *r)
{
    map_free(&r->uids);
    if (r->memory) arena_free(r->memory);
}
