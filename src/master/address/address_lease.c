#include "master/address/address_lease.h"

#include "proto/record/record.h"

#define LEASE_MESSAGE_NAME "address-lease"

/* A candidate that has not won pauses this long, so that it cannot keep the promises from a better connected one. */
enum { LEASE_PAUSE_MS = 500 };

void lease_message_write(struct lease_message m, struct buf *out)
{
    record_write(out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, LEASE_MESSAGE_NAME),
                                  FIELD_UINT(NULL, m.type), FIELD_UINT(NULL, m.stamp_ms)));
}

bool lease_message_read(struct str bytes, struct lease_message *out)
{
    struct mp root = mp_read(bytes.p, bytes.n);
    if (!mp_is(mp_at(root, 0), LEASE_MESSAGE_NAME)) return false;
    int64_t type = mp_i64(mp_at(root, 1), -1), stamp_ms = mp_i64(mp_at(root, 2), -1);
    if (type < 0 || type >= LEASE_TYPES || stamp_ms < 0) return false;
    *out = (struct lease_message){(enum lease_message_type)type, (uint64_t)stamp_ms};
    return true;
}

static void lease_broadcast(struct address_lease *l, enum lease_message_type type, uint64_t now_ms)
{
    for (unsigned slot = 1; slot <= LEASE_SLOTS; slot++)
        if (slot != l->self && l->voters >> (slot - 1) & 1)
            l->send(l, slot, (struct lease_message){type, now_ms});
}

static bool lease_promise(struct address_lease *l, unsigned to, uint64_t stamp_ms, uint64_t now_ms)
{
    bool is_bound = now_ms < l->promised_until_ms;
    if (is_bound && l->promised_to != to) return false;
    if (!is_bound || stamp_ms > l->promised_stamp_ms) l->promised_stamp_ms = stamp_ms;
    l->promised_to = to;
    l->promised_until_ms = now_ms + LEASE_MS;
    return true;
}

/* Records a grant, and extends the lease if a majority has now granted this request or a later one. */
static void lease_count_grant(struct address_lease *l, unsigned from, uint64_t stamp_ms)
{
    int granted = 0;
    if (stamp_ms > l->granted_ms[from - 1]) l->granted_ms[from - 1] = stamp_ms;
    for (unsigned i = 0; i < LEASE_SLOTS; i++)
        granted += l->voters >> i & 1 && l->granted_ms[i] >= stamp_ms;
    uint64_t until_ms = stamp_ms + LEASE_MS - LEASE_MARGIN_MS;
    if (granted > __builtin_popcount(l->voters) / 2 && until_ms > l->held_until_ms)
        l->held_until_ms = until_ms;
}

/* The next campaign starts at a later time than the release, so that a delayed release cannot cancel its promises. */
static void lease_withdraw(struct address_lease *l, uint64_t pause_ms, uint64_t now_ms)
{
    l->campaign_ms = l->held_until_ms = 0;
    l->next_request_ms = now_ms + 1 + pause_ms;
    if (l->promised_to == l->self) l->promised_until_ms = 0;
    lease_broadcast(l, LEASE_RELEASE, now_ms);
}

void address_lease_tick(struct address_lease *l, bool wanted, uint64_t now_ms)
{
    bool is_held = address_lease_is_held(l, now_ms);
    bool has_failed = !is_held && (l->held_until_ms || now_ms >= l->campaign_ms + LEASE_MS);
    if (l->campaign_ms && (!wanted || has_failed))
        lease_withdraw(l, l->held_until_ms ? 0 : LEASE_PAUSE_MS, now_ms);
    if (!wanted || now_ms < l->next_request_ms || !lease_promise(l, l->self, now_ms, now_ms))
        return;
    if (!l->campaign_ms) l->campaign_ms = now_ms;
    l->next_request_ms = now_ms + LEASE_RENEW_MS;
    lease_count_grant(l, l->self, now_ms);
    lease_broadcast(l, is_held ? LEASE_RENEWAL : LEASE_REQUEST, now_ms);
}

/* Every candidate has its own promise, so two of them could block each other. A candidate that has not won therefore
 * yields to the holder and to candidates in lower slots. */
static void lease_receive_request(struct address_lease *l, unsigned from, struct lease_message m,
                                  uint64_t now_ms)
{
    if (l->campaign_ms && !l->held_until_ms && (m.type == LEASE_RENEWAL || from < l->self))
        lease_withdraw(l, 0, now_ms);
    if (lease_promise(l, from, m.stamp_ms, now_ms))
        l->send(l, from, (struct lease_message){LEASE_GRANT, m.stamp_ms});
}

void address_lease_receive(struct address_lease *l, unsigned from, struct lease_message m,
                           uint64_t now_ms)
{
    if (!from || from > LEASE_SLOTS || from == l->self) return;
    if (m.type == LEASE_GRANT) {
        if (l->campaign_ms && m.stamp_ms >= l->campaign_ms && m.stamp_ms <= now_ms)
            lease_count_grant(l, from, m.stamp_ms);
    } else if (m.type == LEASE_RELEASE) {
        if (l->promised_to == from && m.stamp_ms >= l->promised_stamp_ms) l->promised_until_ms = 0;
    } else {
        lease_receive_request(l, from, m, now_ms);
    }
}
