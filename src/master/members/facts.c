#include "master/members/facts.h"

#include "proto/record/layout.h"

#define NAME "facts"

int facts_find_key(const struct facts *f, enum key_kind kind, const struct fingerprint *key)
{
    for (int i = 0; i < FACTS_KEYS && fingerprint_is_set(key); i++)
        if (fingerprint_equal(&f->keys[kind][i], key)) return i;
    return -1;
}

// clang-format off
static const struct record_layout facts_layout = LAYOUT_MAP(facts,
    MEMBER(facts, build, "build"),
    MEMBER(facts, format, "format"),
    MEMBER_BYTES(facts, seal_key, "sealKey"),
    MEMBER_BYTES(facts, account_key, "accountKey"),
    MEMBER(facts, clock_ms, "clock"),
    MEMBER(facts, monotonic_ms, "monotonicClock"),
    MEMBER(facts, blank, "blank"),
    MEMBER(facts, revision, "revision"),
    MEMBER_BYTES(facts, digest, "digest"),
    MEMBER(facts, agreeing, "agreeing"),
    MEMBER(facts, erased, "erased"),
    MEMBER(facts, enforces, "enforces"),
    MEMBER(facts, not_serving, "withheld"),
    MEMBER(facts, disk_free_bytes, "diskFree"),
    MEMBER(facts, disk_bytes, "diskSize"),
    MEMBER(facts, data_bytes, "dataSize"),
    MEMBER(facts, disk_full_s, "diskFullIn"),
    MEMBER(facts, certificate_s, "certificateExpires"),
    MEMBER(facts, authority_s, "authorityExpires"),
    MEMBER(facts, concerns, "concerns"),
    MEMBER(facts, member_lists, "memberLists"),
    MEMBER(facts, node_address, "nodeAddress"),
    MEMBER(facts, api_address, "apiAddress"),
    MEMBER_BYTES(facts, keys, "keys"),
    MEMBER(facts, keep_past, "keepPast"),
    MEMBER(facts, erases_shared, "erasesShared"),
    MEMBER(facts, audit, "audit"),
    MEMBER(facts, host, "host", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(facts, awaited_nodes, "awaitedNodes", .empty = RECORD_EMPTY_OMITTED));
// clang-format on

void facts_write(const struct facts *f, struct buf *out)
{
    record_write(out,
                 FIELD_ARRAY(NULL, FIELD_TEXT(NULL, NAME), FIELD_STRUCT(NULL, &facts_layout, f)));
}

bool facts_read(struct str message, struct facts *out)
{
    struct mp root = mp_read(message.p, message.n), facts = mp_at(root, 1);
    if (!mp_is(mp_at(root, 0), NAME) || facts.type != MP_MAP || !mp_valid(message.p, message.n))
        return false;
    *out = (struct facts){0};
    (void)record_read(&facts_layout, facts, out, NULL); /* any fact may be missing */
    return true;
}
