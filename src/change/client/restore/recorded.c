#include "change/client/restore/recorded.h"

#include "base/mem.h"
#include "client/past/listing.h"
#include "kube/recreate/digests.h"
#include "proto/scalar/timefmt.h"

/* Reads the object from the cluster into *live. Returns E_CONFLICT if it is not the recorded version. */
static int fetch_as_recorded(struct past_cli *cluster, const struct restore_item *i,
                             struct session_answer *answer, struct mp *live, struct error *err)
{
    mem_auto char *ns = object_text(i->past, "metadata.namespace"),
                  *name = object_text(i->past, "metadata.name");
    int rc = listing_fetch_object(cluster, "", i->type, ns, name, answer, err);
    if (rc && answer->status != 404) return rc;
    *live = rc ? (struct mp){0} : mp_read_buf(&answer->packed);
    return restore_check_recorded(i->type, i->live, *live, err);
}

/* Returns whether somebody has created the object again, with a value for each of its keys. */
static bool has_new_values(const struct restore_item *i)
{
    struct mp data = mp_get(i->past, "data");
    if (!secret_digest_is_in(data.raw) ||
        mp_same(mp_path(i->past, "metadata.uid"), mp_path(i->live, "metadata.uid")))
        return false;
    mp_each(it, data)
        if (mp_get_str(mp_get(i->live, "data"), it.key).type == MP_END) return false;
    return true;
}

/* Returns why the digests in the earlier version rule out the write, or NULL. */
static const char *review_digests(struct restore_plan *plan, struct restore_item *i)
{
    buf_auto struct buf past = BUF_INIT;
    if (!secret_digest_is_in(i->past.raw)) return NULL;
    if (digests_are_of_helm(i->past)) return digests_helm_reason(i->live);
    enum digests_loss loss = digests_replace(i->past, i->live, i->live, &past);
    if (digests_prevent_write(loss, i->live)) return DIGESTS_REASON;
    i->past = mp_read(arena_text(plan->memory, buf_str(&past)), past.len);
    if (loss) i->reason = DIGESTS_ANNOTATIONS_NOTE;
    return NULL;
}

int restore_review_recorded(const struct restore_from *f, struct past_cli *cluster,
                            struct restore_plan *plan, unsigned *skipped, struct error *err)
{
    for (struct restore_item *i = plan->items; i < plan->items + plan->count; i++) {
        session_answer_auto struct session_answer answer = {0};
        struct mp live;
        int64_t created_s = time_parse_s(mp_str(mp_path(i->live, "metadata.creationTimestamp")));
        if (i->action == RESTORE_ADDED && created_s < f->time_ms / 1000) {
            i->action = RESTORE_SKIP;
            i->reason = "it existed at that time, but had not been recorded yet";
        }
        if (i->action == RESTORE_ADDED && !i->reason)
            i->reason = digests_deletion_obstacle(i->live);
        if (i->action > RESTORE_SAME) continue;
        const char *reason = i->action == RESTORE_SAME ? NULL : review_digests(plan, i);
        /* These are no failures, because nothing that the user could do would let another run restore them. */
        bool is_of_helm = reason && digests_are_of_helm(i->past);
        if (is_of_helm || (reason && !f->past->at && has_new_values(i))) {
            i->action = RESTORE_SKIP;
            i->reason = is_of_helm ? reason : "it was created again, and keeps its new values";
            continue;
        }
        int rc = reason || !cluster->session || f->is_terminating
                     ? 0
                     : fetch_as_recorded(cluster, i, &answer, &live, err);
        /* The permission to read a deleted object may come back with the restore. */
        if (answer.status == 403 && i->action == RESTORE_CREATE) continue;
        if (rc && rc != E_CONFLICT && answer.status != 403) return rc;
        if (rc) reason = arena_text(plan->memory, str_of(err->text));
        if (!reason) continue;
        i->action = RESTORE_SKIP;
        i->reason = reason;
        ++*skipped;
    }
    return 0;
}

int restore_write_recorded(struct restore_run *r, const struct restore_item *i, const char **note,
                           struct error *err)
{
    enum { CONFLICT_TRIES = 10 };
    struct restore_item fresh = *i;
    if (i->action == RESTORE_CREATE) return restore_carry_out(r, &fresh, note, err);
    int rc = E_CONFLICT;
    for (int n = 0; rc == E_CONFLICT && n < CONFLICT_TRIES; n++) {
        session_answer_auto struct session_answer answer = {0};
        buf_auto struct buf past = BUF_INIT;
        rc = fetch_as_recorded(r->from->past, i, &answer, &fresh.live, err);
        if (rc) return answer.status == 404 && i->action == RESTORE_ADDED ? 0 : rc;
        digests_replace(i->past, i->live, fresh.live, &past);
        fresh.past = mp_read_buf(&past);
        rc = i->action == RESTORE_ADDED ? restore_remove(r, &fresh, err)
                                        : restore_carry_out(r, &fresh, note, err);
    }
    return rc;
}
