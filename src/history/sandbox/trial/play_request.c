/* Replays one request in a trial, to find out whether it would have been admitted, and with what content. */
#include "history/sandbox/trial/trial_internal.h"

#include "actors/controllers/common/object_body.h"
#include "base/mem.h"
#include "history/sandbox/trial/as_sent.h"
#include "proto/log/recording.h"

/* --- objects that were left out --- */

struct missing {
    char *key;
    struct uid uid; /* The uid that the object would have had. */
};

static char *missing_key(const struct played *e)
{
    return mem_printf("%s/%s/%.*s", e->event.kind->key, e->ns ? e->ns : "",
                      STR_ARGS(e->event.name));
}

static void missing_drop(struct pass *p, struct missing *m)
{
    if (!m) return;
    map_del(&p->missing, m->key, strlen(m->key));
    map_del(&p->missing_uids, &m->uid, sizeof m->uid);
    mem_free(m->key);
    mem_free(m);
}

static struct missing *missing_find(const struct pass *p, const struct played *e)
{
    mem_auto char *key = p->missing.count ? missing_key(e) : NULL;
    return key ? map_get(&p->missing, key, strlen(key)) : NULL;
}

static void missing_add(struct pass *p, const struct played *e)
{
    missing_drop(p, missing_find(p, e));
    struct missing *m = mem_new(struct missing);
    *m = (struct missing){
        missing_key(e), e->event.source.version ? e->event.uid : world_uid(p->world, e->revision)};
    map_put(&p->missing, m->key, strlen(m->key), m);
    map_put(&p->missing_uids, &m->uid, sizeof m->uid, m);
}

void pass_forget_missing(struct pass *p)
{
    struct missing *m;
    for (size_t i = 0; (m = map_next(&p->missing, &i));) missing_drop(p, m);
    map_free(&p->missing);
    map_free(&p->missing_uids);
}

static bool has_lost_its_reason(const struct pass *p, const struct played *e)
{
    struct uid owner;
    if (!p->missing.count) return false;
    if (e->ns && !world_get(p->world, kind_namespace, NULL, e->event.ns)) return true;
    return body_controller_uid(e->event.body, &owner) &&
           map_get(&p->missing_uids, &owner, sizeof owner);
}

/* --- the command --- */

/* Returns the operation to run through admission for this event, or 0 for none. Every creation qualifies. An update,
 * status update or deletion qualifies only if a client made it, and only once per request. */
static enum command_op op_of(struct pass *p, const struct played *e)
{
    enum event_type type = e->event.type;
    if (type == EVENT_CREATED) return COMMAND_CREATE;
    if (!is_of_client(e->txn) || type == EVENT_CONDITION ||
        memcmp(&p->decided, &e->txn->request, sizeof p->decided) == 0)
        return 0;
    p->decided = e->txn->request;
    if (type == EVENT_DELETING || type == EVENT_REMOVED) return COMMAND_DELETE;
    return type == EVENT_UPDATED ? COMMAND_UPDATE : type == EVENT_STATUS ? COMMAND_STATUS : 0;
}

static void decide(struct pass *p, const struct played *played, enum command_op op,
                   struct dry_answer *out)
{
    const struct event *e = &played->event;
    struct mp caller = played->txn->caller.doc;
    struct command *c = command_new(op, e->kind, played->ns, e->name, istr_get(played->txn->user));
    c->grace_s = -1;
    /* The log does not record the client's API version. An empty one still marks this as a client's write, whereas NULL
     * would mean an internal one. */
    if (is_of_client(played->txn)) c->api_version = "";
    if (caller.type == MP_MAP) c->client = doc_new(caller.raw.p, caller.raw.n);
    if (op == COMMAND_CREATE) c->body = body_as_sent(e->kind, e->body);
    if (op == COMMAND_UPDATE) c->body = doc_ref(e->body);
    if (op == COMMAND_CREATE || op == COMMAND_STATUS) c->status = doc_ref(e->status);
    if (e->node.n) c->node = istr_get(e->node);
    dry_run_decide(p->dry_run, c, out);
    struct doc *admitted = out->body;
    bool writes = admitted && e->body && (op == COMMAND_CREATE || op == COMMAND_UPDATE);
    out->body = writes ? body_with_addresses(e->kind, admitted, e->body) : NULL;
    doc_unref(admitted);
}

/* --- the result --- */

static struct oddity oddity_from(const struct played *e, const struct dry_answer *a)
{
    struct oddity o = {.revision = e->revision, .refused = a->http >= 400};
    if (a->warnings.len) o.warnings = digest_of(a->warnings.data, a->warnings.len);
    if (a->body && !mp_same(doc_root(a->body), doc_root(e->event.body)))
        o.body = *doc_digest(a->body);
    return o;
}

static bool is_given(const struct digest *d)
{
    return !digest_equal(d, &(struct digest){{0}});
}

/* Appends the paths of the first fields that differ. */
static void put_differences(struct mp a, struct mp b, struct buf *path, struct buf *out)
{
    enum { BYTES_MAX = 300 };
    size_t length = path->len, index = 0;
    if (out->len > BYTES_MAX || mp_same(a, b)) return;
    if (a.type != b.type || (a.type != MP_MAP && (a.type != MP_ARRAY || a.count != b.count))) {
        buf_printf(out, "%s%.*s", out->len ? ", " : "", (int)length, length ? path->data : "");
        return;
    }
    struct mp_iter other = mp_items(a);
    for (struct mp_iter it = mp_items(b); mp_iter_next(&it); path->len = length) {
        if (it.map) buf_printf(path, "%s%.*s", length ? "." : "", STR_ARGS(it.key));
        if (!it.map && mp_iter_next(&other)) buf_printf(path, "[%zu]", index++);
        put_differences(it.map ? mp_get_str(a, it.key) : other.value, it.value, path, out);
    }
    for (; other.map && mp_iter_next(&other); path->len = length) {
        buf_printf(path, "%s%.*s", length ? "." : "", STR_ARGS(other.key));
        if (mp_get_str(b, other.key).type == MP_END)
            put_differences(other.value, (struct mp){0}, path, out);
    }
}

static void find(struct pass *p, const struct played *e, enum command_op op,
                 enum trial_outcome outcome, struct buf *why)
{
    const char *verb = op == COMMAND_CREATE ? "create" : op == COMMAND_DELETE ? "delete" : "update";
    pass_add_finding(
        p, e, (struct trial_finding){.outcome = outcome, .verb = verb, .why = buf_detach(why)});
}

/* Compares the result with the baseline and records any differences. Returns false if the changed rules reject the
 * request. */
static bool compare(struct pass *p, struct played *e, enum command_op op, struct dry_answer *a)
{
    static const struct oddity plain;
    buf_auto struct buf path = BUF_INIT, fields = BUF_INIT;
    const struct oddity now = oddity_from(e, a), *then = oddity_of(p, e->revision);
    if (!then) then = &plain;
    p->result->requests++;
    p->result->unclear_requests += then->refused;
    if (then->refused) return true;
    if (now.refused) {
        find(p, e, op, TRIAL_REFUSED, &a->message);
        return false;
    }
    if (is_given(&now.warnings) && !digest_equal(&now.warnings, &then->warnings))
        find(p, e, op, TRIAL_WARNED, &a->warnings);
    if (!is_given(&now.body) || digest_equal(&now.body, &then->body)) return true;
    put_differences(doc_root(e->event.body), doc_root(a->body), &path, &fields);
    find(p, e, op, TRIAL_CHANGED, &fields);
    doc_unref(e->event.body);
    e->event.body = doc_ref(a->body);
    return true;
}

static bool is_admitted(struct pass *p, struct played *e, enum command_op op)
{
    struct dry_answer answer;
    bool admitted = true;
    if (e->event.body && e->event.body->stored) { /* The body was erased. */
        if (p->result) p->result->unclear_requests++;
        return true;
    }
    decide(p, e, op, &answer);
    struct oddity odd = oddity_from(e, &answer);
    if (p->result)
        admitted = compare(p, e, op, &answer);
    else if (odd.refused || is_given(&odd.warnings) || is_given(&odd.body))
        *oddity_add(p, e->revision) = odd;
    dry_answer_free(&answer);
    return admitted;
}

/* A client that updates an object whose creation was rejected would have tried to create it again, except for a pod. */
static bool play_missing(struct pass *p, struct played *e, enum command_op op, struct missing *m)
{
    bool again = op == COMMAND_UPDATE && e->event.kind != kind_pod && !has_lost_its_reason(p, e) &&
                 !mp_str(mp_get(e->txn->caller.doc, "subresource")).n;
    if (again) e->event.type = EVENT_CREATED;
    if (again) e->event.uid = m->uid;
    bool created = again && is_admitted(p, e, COMMAND_CREATE);
    if (created || e->event.type == EVENT_REMOVED) missing_drop(p, m);
    return created;
}

/* What a recorder found at its start, or notes for itself, was no request of the period. */
static bool is_found_by_recorder(const struct txn *txn)
{
    return str_is(txn->user, RECORDER_USER) ||
           mp_is(mp_get(txn->caller.doc, "observed"), observed_name(OBSERVED_RECONSTRUCTED));
}

bool play_request(struct pass *p, struct played *e)
{
    if (is_found_by_recorder(e->txn))
        return e->event.type != EVENT_CREATED ||
               !world_get(p->world, e->event.kind, e->ns, e->event.name);
    enum command_op op = op_of(p, e);
    struct missing *m = op == COMMAND_CREATE ? NULL : missing_find(p, e);
    if (m) return play_missing(p, e, op, m);
    if (op != COMMAND_CREATE) return !op || is_admitted(p, e, op) || op == COMMAND_DELETE;
    /* The object was already created, because a rule needed it. */
    if (world_get(p->world, e->event.kind, e->ns, e->event.name)) return false;
    bool orphan = has_lost_its_reason(p, e);
    if (!orphan && is_admitted(p, e, op)) return true;
    p->result->left_out += orphan;
    missing_add(p, e);
    return false;
}
