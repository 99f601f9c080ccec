/* Input: the option --keep-past, or records of a base keyframe. A policy that is accepted lets only Events and
 * Leases go before the log's own age. */
#include "history/retention/policy.h"

#include "base/mem.h"
#include "proto/log/kept_deltas.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_policy(struct str bytes)
{
    mem_auto char *text = mem_strndup(bytes.p, bytes.n);
    struct keep_policy p;
    struct error err = {0};
    if (keep_policy_parse(text, &p, &err)) {
        assert(err.text[0]);
        return;
    }
    assert(p.age_ms > 0 && p.rule_count <= KEPT_RULES_MAX);
    for (unsigned i = 0; i < p.rule_count; i++)
        assert(p.rules[i].expires ? p.rules[i].kind == kind_event || p.rules[i].kind == kind_lease
                                  : p.rules[i].age_ms >= p.age_ms || p.bytes);
}

static int any_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    (void)ctx, (void)head, (void)txn, (void)revision;
    assert(e->kind);
    return 0;
}

/* A change that can be opened survives packing. */
static void read_change(struct str record, struct kept_deltas *packing,
                        struct kept_deltas *unpacking)
{
    buf_auto struct buf packed = BUF_INIT, scratch = BUF_INIT;
    struct kept_change c, again;
    struct object *before;
    if (!kept_change_open(record, &c)) return;
    if (!kept_version_read(c.before, &before, NULL)) object_unref(before);
    kept_change_find(&c, NULL, any_event, NULL, NULL);
    if (!mp_valid(record.p, record.n)) return;
    kept_deltas_pack(packing, &c, NULL, &packed);
    record = buf_str(&packed);
    int rc = kept_deltas_unpack(unpacking, &record, &scratch, NULL);
    assert(!rc && kept_change_open(record, &again));
    assert(str_eq(again.entry, c.entry) && str_eq(again.after.raw, c.after.raw));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = {size ? (const char *)data : "", size};
    struct past_drop drop;
    struct kept_deltas given = {0}, packing = {0}, unpacking = {0};
    buf_auto struct buf scratch = BUF_INIT;
    struct mp v;
    read_policy(bytes);
    if (past_drop_read(mp_read(bytes.p, bytes.n), &drop)) assert(drop.rule_count <= KEPT_RULES_MAX);
    for (struct mp_cursor c = {bytes.p, bytes.p + size}; mp_next(&c, &v);) {
        if (kept_deltas_unpack(&given, &v.raw, &scratch, NULL)) break;
        read_change(v.raw, &packing, &unpacking);
    }
    kept_deltas_free(&given);
    kept_deltas_free(&packing);
    kept_deltas_free(&unpacking);
    return 0;
}
