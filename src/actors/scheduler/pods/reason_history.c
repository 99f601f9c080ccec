#include "actors/scheduler/pods/reason_history.h"

#include "actors/scheduler/pods/pod_devices.h"
#include "base/mem.h"

#include <ctype.h>
#include <xxhash.h>

enum { MESSAGE_REASONS_MAX = 32, HISTORY_MAX = 2 * MESSAGE_REASONS_MAX };

struct reason_ids {
    uint64_t at[MESSAGE_REASONS_MAX];
    unsigned count;
};

static struct str text_before(struct str text, const char *mark)
{
    const char *end = text.n ? memmem(text.p, text.n, mark, strlen(mark)) : NULL;
    return end ? (struct str){text.p, (size_t)(end - text.p)} : text;
}

struct str reason_first_half(struct str message)
{
    return text_before(message, " preemption: ");
}

/* The details after a colon do not make a new reason. For devices they are the actual reason, so only their numbers are
 * ignored. */
static uint64_t reason_id(struct str text)
{
    struct str head = text_before(text, ":");
    uint64_t id = XXH3_64bits(head.p, head.n);
    if (!str_is(head, CLAIMS_UNALLOCATABLE)) return id;
    for (size_t i = head.n; i < text.n; i++)
        if (!isdigit((unsigned char)text.p[i])) id = id * 31 + (unsigned char)text.p[i];
    return id;
}

/* Reads a message such as "0/5 nodes are available: 2 node(s) were unschedulable, 3 Insufficient cpu." */
static struct reason_ids reason_ids_read(struct str message)
{
    struct reason_ids ids = {0};
    struct str rest = reason_first_half(message), part;
    if (str_ends(rest, ".")) rest.n--;
    if (str_starts(rest, "0/")) str_split(&rest, ':', &part);
    while (rest.n && ids.count < MESSAGE_REASONS_MAX && str_split(&rest, ',', &part)) {
        size_t number = 0;
        while (number < part.n && (part.p[number] == ' ' || isdigit((unsigned char)part.p[number])))
            number++;
        /* A part without a number continues the previous reason. */
        if (ids.count && number < 2) continue;
        ids.at[ids.count++] = reason_id((struct str){part.p + number, part.n - number});
    }
    return ids;
}

static bool reason_ids_have(const struct reason_ids *ids, uint64_t id)
{
    for (unsigned i = 0; i < ids->count; i++)
        if (ids->at[i] == id) return true;
    return false;
}

static const struct reason_state *history_find(const struct reason_history *h, uint64_t id)
{
    for (uint32_t i = 0; i < h->count; i++)
        if (h->at[i].id == id) return &h->at[i];
    return NULL;
}

static void history_drop_past(struct reason_history *h, uint64_t now_ms)
{
    for (uint32_t i = h->count; i-- > 0;)
        if (!h->at[i].applies) h->at[i] = h->at[--h->count];
    h->others_since_ms = now_ms;
}

bool reason_history_note(struct reason_history *h, struct str message, uint64_t now_ms)
{
    struct reason_ids ids = reason_ids_read(message);
    bool differs = false;
    if (!h->count) h->others_since_ms = now_ms;
    for (uint32_t i = 0; i < h->count; i++) {
        if (h->at[i].applies == reason_ids_have(&ids, h->at[i].id)) continue;
        h->at[i].applies = !h->at[i].applies;
        h->at[i].since_ms = now_ms;
        differs = true;
    }
    for (unsigned i = 0; i < ids.count; i++) {
        if (history_find(h, ids.at[i])) continue;
        if (h->count == HISTORY_MAX) history_drop_past(h, now_ms);
        mem_grow(h->at, h->count, h->cap, 2);
        h->at[h->count++] = (struct reason_state){ids.at[i], now_ms, true};
        differs = true;
    }
    return differs;
}

void reason_history_free(struct reason_history *h)
{
    mem_free(h->at);
}

struct reason_difference reason_history_compare(const struct reason_history *h, struct str message)
{
    struct reason_ids ids = reason_ids_read(message);
    struct reason_difference d = {.since_ms = UINT64_MAX, .is_total = true};
    for (unsigned i = 0; i < ids.count; i++)
        if (!history_find(h, ids.at[i])) d.since_ms = h->others_since_ms;
    for (uint32_t i = 0; i < h->count; i++) {
        const struct reason_state *r = &h->at[i];
        bool is_named = reason_ids_have(&ids, r->id);
        if (is_named && r->applies) d.is_total = false;
        if (is_named != r->applies && r->since_ms < d.since_ms) d.since_ms = r->since_ms;
    }
    return d;
}
