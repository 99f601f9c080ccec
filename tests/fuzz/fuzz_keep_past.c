/* Input: the option --keep-past, or a record of a base keyframe. A policy that is accepted lets only Events and Leases go
 * before the log's own age. */
#include "history/retention/policy.h"

#include "base/mem.h"
#include "proto/log/kept_change.h"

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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = {size ? (const char *)data : "", size};
    struct past_drop drop;
    struct kept_change c;
    struct object *before;
    schema_init();
    read_policy(bytes);
    if (past_drop_read(mp_read(bytes.p, bytes.n), &drop)) assert(drop.rule_count <= KEPT_RULES_MAX);
    if (!kept_change_open(bytes, &c)) return 0;
    if (!kept_version_read(c.before, &before, NULL)) object_unref(before);
    kept_change_find(&c, NULL, any_event, NULL, NULL);
    return 0;
}
