#include "master/retention/drop_plan.h"

#include "master/evidence/head.h"
#include "master/history/replay.h"

#include <stdio.h>

static bool note_change(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)txn, (void)revision;
    if (e->type != EVENT_PAST_DROPPED) *(bool *)ctx = true;
    return false;
}

/* Records of drops are no reason for another one: an idle cluster writes nothing. E_NOTFOUND: there is nothing else. */
static int find_oldest_change(struct store *s, struct record *out, struct error *err)
{
    struct store_cursor *c;
    bool found = false;
    int rc = store_cursor_open(s, store_bounds(s).first_index, &c, err);
    if (rc) return rc;
    while (!rc && !found && !(rc = store_cursor_next(c, out, err)))
        if (out->first_revision) rc = entry_find(out->payload, note_change, NULL, &found, err);
    store_cursor_close(c);
    out->payload = (struct str){0};
    return rc;
}

/* The base keyframe counts with up to half of the size. */
static int find_by_size(struct store *s, uint64_t size, uint64_t *out, struct error *err)
{
    struct keyframe_place base = {0};
    int rc = keyframe_find_base(s, &base, err);
    if (rc && rc != E_NOTFOUND) return rc;
    uint64_t room = size - (base.bytes < size / 2 ? base.bytes : size / 2);
    return store_log_bytes(s) > room ? store_find_bytes(s, room - room / 8, out, err) : 0;
}

/* The last entry that goes; 0: none. */
static int find_last(struct store *s, const struct keep_policy *p, int64_t now_ms,
                     uint64_t committed, uint64_t *out, struct error *err)
{
    struct record oldest;
    uint64_t by_age = 0, by_size = 0;
    int rc = find_oldest_change(s, &oldest, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    if (p->age_ms != KEEP_FOREVER && oldest.time_ms < now_ms - p->age_ms - keep_slack_ms(p->age_ms))
        rc = store_find_older(s, now_ms - p->age_ms, &by_age, err);
    if (!rc && p->bytes) rc = find_by_size(s, p->bytes, &by_size, err);
    uint64_t last = by_age > by_size ? by_age : by_size;
    if (last > committed) last = committed;
    *out = last >= oldest.index ? last : 0;
    return rc;
}

static int find_state(struct store *s, uint64_t committed, struct past_drop *d, struct error *err)
{
    struct replay *r;
    int rc = replay_open(&r, s, d->revision, err);
    if (rc) return rc;
    replay_trust(r, committed);
    rc = replay_to(r, d->revision, err);
    d->state = replay_world(r)->digest;
    replay_close(r);
    return rc;
}

static void add_rules(const struct keep_policy *p, int64_t now_ms, struct past_drop *d)
{
    for (unsigned i = 0; i < p->rule_count; i++) {
        const struct keep_rule *r = &p->rules[i];
        if (r->expires) continue;
        struct kept_rule *kept = &d->rules[d->rule_count++];
        snprintf(kept->what, sizeof kept->what, "%s", r->kind ? r->kind->key : KEPT_PEOPLE);
        kept->since_ms = r->age_ms < now_ms ? now_ms - r->age_ms : 0;
    }
}

int drop_plan(struct store *s, const struct keep_policy *p, int64_t now_ms, uint64_t committed,
              struct doc **out, struct error *err)
{
    struct chain_head head;
    buf_auto struct buf body = BUF_INIT;
    uint64_t last = 0;
    *out = NULL;
    if (p->age_ms == KEEP_FOREVER && !p->bytes) return 0;
    int rc = find_last(s, p, now_ms, committed, &last, err);
    if (!rc && last) rc = head_at(s, last, &head, err);
    if (rc || !last) return rc;
    struct past_drop d = {
        .revision = head.revision, .time_ms = head.time_ms, .kept_bytes = p->bytes / 2};
    memcpy(d.policy, p->text, sizeof d.policy);
    add_rules(p, now_ms, &d);
    rc = find_state(s, committed, &d, err);
    if (rc) return rc;
    past_drop_write(&d, &body);
    *out = doc_new(body.data, body.len);
    return 0;
}
