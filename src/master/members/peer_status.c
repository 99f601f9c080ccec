#include "master/members/peer_status.h"

#include "base/trace.h"
#include "proto/record/layout.h"

#define NAME "facts"

uint32_t peer_status_features(const struct peer_status *s)
{
    uint32_t features = 0;
    for (enum feature f = 0; f < FEATURE_COUNT; f++)
        if (peer_status_has_feature(s, f)) features |= feature_bit(f);
    return features;
}

int peer_status_find_key(const struct peer_status *f, enum key_kind kind,
                         const struct fingerprint *key)
{
    for (int i = 0; i < PEER_KEYS_MAX && fingerprint_is_set(key); i++)
        if (fingerprint_equal(&f->keys[kind][i], key)) return i;
    return -1;
}

// clang-format off
static const struct record_layout peer_status_layout = LAYOUT_MAP(peer_status,
    MEMBER(peer_status, build, "build"),
    MEMBER(peer_status, format, "format"),
    MEMBER_BYTES(peer_status, seal_key, "sealKey"),
    MEMBER_BYTES(peer_status, account_key, "accountKey"),
    MEMBER(peer_status, clock_ms, "clock"),
    MEMBER(peer_status, monotonic_ms, "monotonicClock"),
    MEMBER(peer_status, blank, "blank"),
    MEMBER(peer_status, revision, "revision"),
    MEMBER_BYTES(peer_status, digest, "digest"),
    MEMBER(peer_status, agreeing, "agreeing"),
    MEMBER(peer_status, erased, "erased"),
    MEMBER(peer_status, announced[FEATURE_ENFORCEMENT], "enforces"),
    MEMBER(peer_status, not_serving, "withheld"),
    MEMBER(peer_status, is_stopping, "stopping", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, accepts_late_commits, "lateCommits", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, disk_free_bytes, "diskFree"),
    MEMBER(peer_status, disk_bytes, "diskSize"),
    MEMBER(peer_status, sync_ms, "syncTime", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, data_bytes, "dataSize"),
    MEMBER(peer_status, disk_full_s, "diskFullIn"),
    MEMBER(peer_status, certificate_s, "certificateExpires"),
    MEMBER(peer_status, authority_s, "authorityExpires"),
    MEMBER(peer_status, health_problems, "concerns"),
    MEMBER(peer_status, announced[FEATURE_MEMBER_LISTS], "memberLists"),
    MEMBER(peer_status, node_address, "nodeAddress"),
    MEMBER(peer_status, api_address, "apiAddress"),
    MEMBER_BYTES(peer_status, keys, "keys"),
    MEMBER(peer_status, keep_past, "keepPast"),
    MEMBER(peer_status, announced[FEATURE_SHARED_ERASURES], "erasesShared"),
    MEMBER(peer_status, announced[FEATURE_NODE_IDENTITIES], "nodeIdentities", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, announced[FEATURE_SERVICE_RANGE_SIZES], "rangeSizes", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, audit, "audit"),
    MEMBER(peer_status, backups.state, "backups", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, backups.verified_ms, "backupTime", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, backups.verified_revision, "backupRevision", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, backups.copied_ms, "backupCopied", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, backups.failed_revision, "backupFailed", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.serves_copies, "servesCopies", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.is_recovering, "recovering", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.has_floor, "floor", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.last_term, "lastTerm", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.last_index, "lastIndex", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.led_term, "ledTerm", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, log.awaited, "awaitedIndex", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, settings, "settings", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, installed, "installed", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, host, "host", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, follows_address, "followsAddress", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, address_revision, "addressRevision", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, cluster_address, "clusterAddress", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, address_floats, "addressFloats", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, holds_address, "holdsAddress", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(peer_status, awaited_nodes, "awaitedNodes", .empty = RECORD_EMPTY_OMITTED));
// clang-format on

void peer_status_write(const struct peer_status *f, struct buf *out)
{
    record_write(
        out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, NAME), FIELD_STRUCT(NULL, &peer_status_layout, f)));
}

bool peer_status_read(struct str message, struct peer_status *out)
{
    struct mp root = mp_read(message.p, message.n), peer_status = mp_at(root, 1);
    if (!mp_is(mp_at(root, 0), NAME) || peer_status.type != MP_MAP ||
        !mp_valid(message.p, message.n))
        return false;
    *out = (struct peer_status){0};
    /* Another version may lack any field, which then stays zero. All other fields are still read. */
    struct error why;
    if (record_read(&peer_status_layout, peer_status, out, &why))
        trace_debug("core", "a peer's status is incomplete: %s", why.text);
    return true;
}
