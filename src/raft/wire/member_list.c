#include "raft/wire/member_list.h"

#include "raft/wire/fields.h"

#include <stdio.h>

/* A list is encoded as a msgpack array:
 *
 *     [format, index, last id, time, step, subject, [[slot, id, role, replaces, address], ...], branch]
 *
 * The branch is omitted if it is 0. */
enum { LIST_FORMAT = 1, LIST_FIELDS = 7, MEMBER_FIELDS = 5 };

typedef unsigned long long ull;

uint64_t member_list_find(const struct member_list *l, uint64_t id)
{
    for (unsigned i = 0; id && i < MEMBER_SLOTS; i++)
        if (l->slots[i].id == id) return i + 1;
    return 0;
}

unsigned member_list_voters(const struct member_list *l)
{
    unsigned n = 0;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) n += l->slots[i].role == MEMBER_VOTER;
    return n;
}

static uint64_t member_list_find_address(const struct member_list *l, const char *address)
{
    for (unsigned i = 0; i < MEMBER_SLOTS; i++)
        if (l->slots[i].id && strcmp(l->slots[i].address, address) == 0) return l->slots[i].id;
    return 0;
}

static int member_list_check_address(const char *address, struct error *err)
{
    const char *port = strrchr(address, ':');
    if (!port || port == address || !port[1] || strlen(address) >= MEMBER_ADDRESS_MAX)
        return error_set(err, E_INVALID, "'%.300s' is not a valid address: it must be HOST:PORT",
                         address);
    return 0;
}

static struct member_seat *member_list_get(struct member_list *l, uint64_t id, struct error *err)
{
    uint64_t slot = member_list_find(l, id);
    if (slot) return &l->slots[slot - 1];
    error_set(err, E_NOTFOUND,
              id && id <= l->last_id ? "m%llu is not a master of this cluster any more"
                                     : "there is no master m%llu",
              (ull)id);
    return NULL;
}

static void member_list_did(struct member_list *l, enum member_step step, uint64_t id)
{
    l->step = step;
    l->subject = id;
}

/* Returns the next ID whose slot is free, or 0 if all slots are taken. IDs are skipped so that the slot can always be
 * computed from the ID. */
static uint64_t member_list_next_id(const struct member_list *l)
{
    for (uint64_t id = l->last_id + 1; id <= l->last_id + MEMBER_SLOTS; id++)
        if (!l->slots[member_slot_of(id) - 1].id) return id;
    return 0;
}

static int member_list_put(struct member_list *l, const char *address, uint64_t *out_id,
                           struct error *err)
{
    uint64_t id = member_list_next_id(l);
    if (!id) return error_set(err, E_FULL, "a cluster has at most %d masters", MEMBER_SLOTS);
    struct member_seat *m = &l->slots[member_slot_of(id) - 1];
    *m = (struct member_seat){.id = id, .role = MEMBER_LEARNER};
    snprintf(m->address, sizeof m->address, "%s", address);
    l->last_id = *out_id = id;
    return 0;
}

int member_list_add(struct member_list *l, const char *address, uint64_t *out_id, struct error *err)
{
    int rc = member_list_check_address(address, err);
    uint64_t has = rc ? 0 : member_list_find_address(l, address);
    if (has) {
        *out_id = has;
        return E_EXISTS;
    }
    if (!rc) rc = member_list_put(l, address, out_id, err);
    if (!rc) member_list_did(l, MEMBER_ADDED, *out_id);
    return rc;
}

int member_list_promote(struct member_list *l, uint64_t id, struct error *err)
{
    struct member_seat *m = member_list_get(l, id, err);
    if (!m) return E_NOTFOUND;
    if (m->role == MEMBER_VOTER) return E_EXISTS;
    m->role = MEMBER_VOTER;
    member_list_did(l, MEMBER_PROMOTED, id);
    return 0;
}

int member_list_remove(struct member_list *l, uint64_t id, struct error *err)
{
    bool existed = id && id <= l->last_id;
    struct member_seat *m = member_list_get(l, id, err);
    if (!m) return existed ? E_EXISTS : E_NOTFOUND;
    if (m->role == MEMBER_VOTER && member_list_voters(l) == 1)
        return error_set(err, E_CONFLICT, "m%llu is the only voting master", (ull)id);
    *m = (struct member_seat){0};
    member_list_did(l, MEMBER_REMOVED, id);
    return 0;
}

int member_list_move(struct member_list *l, uint64_t id, const char *address, struct error *err)
{
    int rc = member_list_check_address(address, err);
    struct member_seat *m = rc ? NULL : member_list_get(l, id, err);
    if (!m) return rc ? rc : E_NOTFOUND;
    uint64_t has = member_list_find_address(l, address);
    if (has == id) return E_EXISTS;
    if (has)
        return error_set(err, E_CONFLICT, "m%llu already has the address %s", (ull)has, address);
    snprintf(m->address, sizeof m->address, "%s", address);
    member_list_did(l, MEMBER_MOVED, id);
    return 0;
}

int member_list_replace(struct member_list *l, uint64_t id, uint64_t *out_id, struct error *err)
{
    char address[MEMBER_ADDRESS_MAX];
    for (unsigned i = 0; id && i < MEMBER_SLOTS; i++)
        if (l->slots[i].replaces == id) {
            *out_id = l->slots[i].id;
            return E_EXISTS;
        }
    const struct member_seat *m = member_list_get(l, id, err);
    if (!m) return E_NOTFOUND;
    memcpy(address, m->address, sizeof address);
    int rc = member_list_remove(l, id, err);
    if (!rc) rc = member_list_put(l, address, out_id, err);
    if (rc) return rc;
    l->slots[member_slot_of(*out_id) - 1].replaces = id;
    member_list_did(l, MEMBER_REPLACED, id);
    return 0;
}

bool member_list_is_step(const struct member_list *l, const struct member_list *next)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        const struct member_seat *a = &l->slots[i], *b = &next->slots[i];
        bool voted = a->role == MEMBER_VOTER, votes = b->role == MEMBER_VOTER;
        if (b->id && b->id != a->id && (b->id <= l->last_id || votes)) return false;
        voters += voted && (!votes || a->id != b->id);
        voters += votes && (!voted || a->id != b->id);
    }
    return voters <= 1 && next->last_id >= l->last_id && member_list_voters(next) > 0;
}

void member_list_write(const struct member_list *l, struct buf *out)
{
    mp_put_array(out, LIST_FIELDS + (l->branch != 0));
    mp_put_uint(out, LIST_FORMAT);
    mp_put_uint(out, l->index);
    mp_put_uint(out, l->last_id);
    mp_put_int(out, l->time_ms);
    mp_put_uint(out, l->step);
    mp_put_uint(out, l->subject);
    uint32_t count = 0;
    size_t begin = mp_begin(out);
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        const struct member_seat *m = &l->slots[i];
        if (!m->id) continue;
        mp_put_array(out, MEMBER_FIELDS);
        mp_put_uint(out, i + 1);
        mp_put_uint(out, m->id);
        mp_put_uint(out, m->role);
        mp_put_uint(out, m->replaces);
        mp_put_bin(out, m->address, strlen(m->address));
        count++;
    }
    mp_end_array(out, begin, count);
    if (l->branch) mp_put_uint(out, l->branch);
}

static bool member_read(struct mp item, struct member_list *out)
{
    if (item.type != MP_ARRAY || item.count != MEMBER_FIELDS) return false;
    struct fields f = {mp_items(item), true};
    uint64_t slot = fields_number(&f), id = fields_number(&f), role = fields_number(&f),
             replaces = fields_number(&f);
    struct str address = fields_bin(&f, MEMBER_ADDRESS_MAX - 1);
    if (!f.ok || slot < 1 || slot > MEMBER_SLOTS || out->slots[slot - 1].id || !id ||
        id > out->last_id || role < MEMBER_LEARNER || role > MEMBER_VOTER ||
        (address.n && memchr(address.p, '\0', address.n)))
        return false;
    struct member_seat *m = &out->slots[slot - 1];
    *m = (struct member_seat){.id = id, .role = (enum member_role)role, .replaces = replaces};
    if (address.n) memcpy(m->address, address.p, address.n);
    return true;
}

int member_list_read(struct str bytes, struct member_list *out, struct error *err)
{
    struct member_list l = {0};
    struct mp root =
        bytes.n <= MEMBER_LIST_BYTES_MAX ? mp_read(bytes.p, bytes.n) : (struct mp){.type = MP_END};
    if (root.type != MP_ARRAY || root.raw.n != bytes.n || root.count < LIST_FIELDS ||
        root.count > LIST_FIELDS + 1)
        return error_set(err, E_INVALID, "the list of masters is malformed");
    struct fields f = {mp_items(root), true};
    uint64_t format = fields_number(&f);
    l.index = fields_number(&f);
    l.last_id = fields_number(&f);
    l.time_ms = fields_signed(&f);
    uint64_t step = fields_number(&f);
    l.subject = fields_number(&f);
    struct mp members = fields_next(&f);
    if (root.count > LIST_FIELDS) l.branch = fields_number(&f);
    if (!f.ok || format != LIST_FORMAT || step > MEMBER_FOUNDED || members.type != MP_ARRAY)
        return error_set(err, E_INVALID, "the list of masters has invalid fields");
    l.step = (enum member_step)step;
    mp_each(it, members)
        if (!member_read(it.value, &l))
            return error_set(err, E_INVALID, "the list of masters has an invalid entry");
    *out = l;
    return 0;
}
