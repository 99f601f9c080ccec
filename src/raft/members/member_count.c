#include "raft/members/member_count.h"

#include "raft/members/founding.h"

enum { BOOTSTRAP_TERM = 1 }; /* The term of a log to which no leader has written. */

int member_count_check_loaded(const struct quorum *q, const struct raft_configuration *conf,
                              struct error *err)
{
    unsigned n = q->options.server_count;
    if (conf->n == n) return 0;
    return error_set(err, E_CONFLICT,
                     "the data belongs to a cluster with %u master%s, but --peer is given %u "
                     "time%s: start this master with its previous --peer list. "
                     "docs/run/masters.md says how to change the number of masters",
                     conf->n, conf->n == 1 ? "" : "s", n, n == 1 ? "" : "s");
}

static int member_count_read(struct store *s, struct raft_configuration *out, struct error *err)
{
    struct keyframe *k;
    struct store_cursor *c;
    struct record first;
    if (!keyframe_open(s, UINT64_MAX, &k, NULL)) {
        int rc = configuration_read(keyframe_meta(k)->configuration, out, err);
        keyframe_close(k);
        return rc;
    }
    int rc = store_cursor_open(s, FIRST_ENTRY, &c, err);
    if (rc) return rc;
    rc = store_cursor_next(c, &first, err);
    if (!rc) rc = configuration_read(first.payload, out, err);
    store_cursor_close(c);
    return rc;
}

int member_count_check(struct quorum *q, const struct stale_disk_evidence *stored,
                       struct error *err)
{
    struct store *s = q->options.disk->store;
    if (q->lists_members) return 0; /* The log defines the membership. */
    uint64_t last = store_bounds(s).last_index, term, vote;
    bool same = stored->count + 1 == q->options.server_count;
    if (last == 0 || (same && last > FIRST_ENTRY)) return 0;
    struct raft_configuration conf;
    /* A damaged configuration is detected and reported later in the startup. */
    if (member_count_read(s, &conf, NULL)) return 0;
    int rc = member_count_check_loaded(q, &conf, err);
    raft_configuration_close(&conf);
    store_hard_state_get(s, &term, &vote);
    if (!rc || last > FIRST_ENTRY || term > BOOTSTRAP_TERM) return rc;
    if (q->only_checks) return 0;
    static const struct digest beginning;
    /* quorum_start writes the first entry again. */
    return store_reset(s, 0, 0, &beginning, err);
}
