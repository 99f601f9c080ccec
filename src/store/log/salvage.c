#include "store/log/salvage.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/search.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

struct salvage_place {
    uint64_t index, term;
    size_t offset, size;
    /* The first bytes of the hash chain values before and after the record, which suffice to tell records apart. */
    uint64_t previous, chain;
};

struct salvage_places {
    struct salvage_place *items;
    size_t count, cap;
};

struct salvage {
    struct buf file;
    uint64_t first, last;
    struct salvage_places intact, damaged;
    struct record_base base;
    bool has_base, has_read_errors;
};

static uint64_t digest_prefix(const struct digest *d)
{
    uint64_t prefix;
    memcpy(&prefix, d, sizeof prefix);
    return prefix;
}

static void places_add(struct salvage_places *places, struct salvage_place place)
{
    mem_grow(places->items, places->count, places->cap, 256);
    places->items[places->count++] = place;
}

/* Returns the size of the intact record at this offset, or 0 if there is none. `budget` limits the bytes that are
 * checksummed in vain, because a payload can consist of headers that each claim the rest of the file. */
static size_t search_record(struct salvage *v, size_t offset, size_t *budget)
{
    struct record_header h;
    struct chain_link l;
    const char *bytes = v->file.data + offset, *what;
    size_t rest = v->file.len - offset;
    if (rest < sizeof h) return 0;
    memcpy(&h, bytes, sizeof h);
    if (h.flags || h.index < v->first || h.index > v->last || h.length > rest - sizeof h ||
        h.length > *budget)
        return 0;
    struct salvage_place place = {h.index, h.term, offset, sizeof h + h.length, 0, 0};
    if (record_decode(bytes, place.size, h.index, &l.record, &l.previous, &what)) {
        *budget -= h.length;
        places_add(&v->damaged, place);
        return 0;
    }
    l.chain = record_chain(&l.previous, &l.record);
    place.previous = digest_prefix(&l.previous);
    place.chain = digest_prefix(&l.chain);
    places_add(&v->intact, place);
    return place.size;
}

static void search_base(struct salvage *v, size_t offset)
{
    struct record_base base;
    if (record_base_decode(v->file.data + offset, sizeof base, &base) || base.index + 1 != v->first)
        return;
    v->base = base;
    v->has_base = true;
}

/* LMDB stores values at even offsets, and both kinds of value have their format after a checksum. */
static void search_from(struct salvage *v, size_t offset)
{
    size_t budget = 8 * v->file.len;
    while (offset + sizeof(struct record_base) <= v->file.len) {
        size_t size = 0;
        if (v->file.data[offset + offsetof(struct record_header, format)] == RECORD_FORMAT) {
            if (!v->has_base) search_base(v, offset);
            size = search_record(v, offset, &budget);
        }
        offset += size ? size + size % 2 : 2;
    }
}

static int place_order(const void *a, const void *b)
{
    const struct salvage_place *x = a, *y = b;
    if (x->index != y->index) return x->index < y->index ? -1 : 1;
    return x->term < y->term ? -1 : x->term > y->term;
}

/* Chooses among the records from `begin` to `end`, which claim the same index. `above` is the nearest chosen record
 * with a higher index. Returns NULL if none can be trusted. */
static const struct salvage_place *choose_record(const struct salvage_place *begin,
                                                 const struct salvage_place *end,
                                                 const struct salvage_place *above)
{
    const struct salvage_place *found = NULL;
    bool is_adjacent = above->index == begin->index + 1;
    for (const struct salvage_place *p = begin; p < end; p++) {
        if (is_adjacent ? p->chain != above->previous : p->term > above->term) continue;
        if (p->term == above->term) return p; /* One leader writes each index only once. */
        if (found && found->chain != p->chain) return NULL;
        found = p;
    }
    return found;
}

/* Keeps one record for each index. They are collected at the end of the array, which the search has passed. */
static void choose_records(struct salvage_places *places)
{
    struct salvage_place *all = places->items;
    size_t tip = 0;
    if (!places->count) return;
    qsort(all, places->count, sizeof *all, place_order);
    for (size_t i = 0; i < places->count; i++)
        if (all[i].term >= all[tip].term) tip = i;
    size_t kept = tip, end = tip;
    while (end && all[end - 1].index == all[tip].index) end--;
    while (end) {
        size_t begin = end - 1;
        while (begin && all[begin - 1].index == all[begin].index) begin--;
        const struct salvage_place *chosen = choose_record(&all[begin], &all[end], &all[kept]);
        if (chosen) all[--kept] = *chosen;
        end = begin;
    }
    places->count = tip + 1 - kept;
    memmove(all, all + kept, places->count * sizeof *all);
}

static bool decode_place(const struct salvage *v, const struct salvage_place *p,
                         struct chain_link *out)
{
    const char *what;
    return !record_decode(v->file.data + p->offset, p->size, p->index, &out->record, &out->previous,
                          &what);
}

/* The prefix of a compressed segment holds only the base and the last record. */
static void search_blocks(struct salvage *v)
{
    struct chain_link end;
    struct record_base base = v->has_base ? v->base : (struct record_base){.index = v->first - 1};
    bool has_end = v->intact.count && decode_place(v, &v->intact.items[0], &end);
    if (v->file.len % 2) buf_putc(&v->file, 0);
    size_t searched = v->file.len;
    salvage_expand_blocks(&v->file, &base, has_end ? &end : NULL);
    search_from(v, searched);
}

static void search_wal(struct salvage *v, struct str records)
{
    if (v->file.len % 2) buf_putc(&v->file, 0);
    size_t searched = v->file.len;
    buf_append(&v->file, records.p, records.n);
    search_from(v, searched);
}

struct salvage *salvage_search(struct buf *file, struct str wal, uint64_t first, uint64_t last)
{
    struct salvage *v = mem_new(struct salvage);
    struct chain_link link;
    *v = (struct salvage){.file = *file, .first = first, .last = last};
    *file = (struct buf){0};
    search_from(v, 0);
    if (v->intact.count <= 1) search_blocks(v);
    if (wal.n) search_wal(v, wal);
    choose_records(&v->intact);
    if (v->has_base) return v;
    v->base.index = first - 1;
    v->has_base = first == 1;
    if (salvage_next(v, first) == first && decode_place(v, &v->intact.items[0], &link))
        v->base.chain = link.previous;
    return v;
}

/* Returns whether all `n` bytes were read, or the file has ended. A failure leaves errno set. */
static bool read_range(int fd, char *place, size_t n, size_t offset)
{
    for (size_t have = 0; have < n;) {
        ssize_t got = pread(fd, place + have, n - have, (off_t)(offset + have));
        if (got < 0 && errno != EINTR) return false;
        if (!got) break;
        if (got > 0) have += (size_t)got;
    }
    return true;
}

int salvage_read_file(int fd, const char *name, size_t limit, struct buf *out, bool *has_errors,
                      struct error *err)
{
    enum { STEP = 1 << 20, PAGE = 4096 };
    struct stat st;
    if (fstat(fd, &st)) return files_errno(err, "read the size of", name);
    size_t size = (size_t)st.st_size < limit ? (size_t)st.st_size : limit, unreadable = 0;
    char *bytes = memset(buf_reserve(out, size), 0, size);
    out->len = size;
    for (size_t at = 0; at < size; at += STEP) {
        size_t end = size - at < STEP ? size : at + STEP;
        if (read_range(fd, bytes + at, end - at, at)) continue;
        for (size_t page = at; page < end; page += PAGE) {
            size_t n = end - page < PAGE ? end - page : PAGE;
            if (read_range(fd, bytes + page, n, page)) continue;
            unreadable += n;
            *has_errors = true;
            if (errno != EIO || unreadable == size) return files_errno(err, "read", name);
        }
    }
    return 0;
}

int salvage_open(int fd, const char *name, struct str wal, uint64_t first, uint64_t last,
                 struct salvage **out, struct error *err)
{
    buf_auto struct buf file = BUF_INIT;
    bool has_errors = false;
    int rc = fd < 0 ? 0 : salvage_read_file(fd, name, SIZE_MAX, &file, &has_errors, err);
    if (rc) return rc;
    *out = salvage_search(&file, wal, first, last);
    (*out)->has_read_errors = has_errors;
    return 0;
}

bool salvage_has_read_errors(const struct salvage *v)
{
    return v->has_read_errors;
}

void salvage_free(struct salvage *v)
{
    if (!v) return;
    buf_free(&v->file);
    mem_free(v->intact.items);
    mem_free(v->damaged.items);
    mem_free(v);
}

bool salvage_base(const struct salvage *v, struct record_base *out)
{
    *out = v->base;
    return v->has_base;
}

/* Returns the number of intact entries before `index`. */
static size_t count_before(const struct salvage *v, uint64_t index)
{
    return search_partition(i, v->intact.count, v->intact.items[i].index < index);
}

uint64_t salvage_next(const struct salvage *v, uint64_t index)
{
    size_t at = count_before(v, index);
    return at < v->intact.count ? v->intact.items[at].index : 0;
}

uint64_t salvage_previous(const struct salvage *v, uint64_t index)
{
    size_t at = index == UINT64_MAX ? v->intact.count : count_before(v, index + 1);
    return at ? v->intact.items[at - 1].index : v->first - 1;
}

struct str salvage_record(const struct salvage *v, uint64_t index)
{
    size_t at = count_before(v, index);
    if (at == v->intact.count || v->intact.items[at].index != index) return (struct str){0};
    return (struct str){v->file.data + v->intact.items[at].offset, v->intact.items[at].size};
}

struct str salvage_damaged_payload(const struct salvage *v, uint64_t index)
{
    for (size_t i = 0; i < v->damaged.count; i++) {
        const struct salvage_place *p = &v->damaged.items[i];
        if (p->index == index)
            return (struct str){v->file.data + p->offset + sizeof(struct record_header),
                                p->size - sizeof(struct record_header)};
    }
    return (struct str){0};
}

size_t salvage_bytes(const struct salvage *v)
{
    return v->file.len;
}
