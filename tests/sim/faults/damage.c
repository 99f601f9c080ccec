/* The profile `damage` damages the files of several masters at once, while they run or after all of them have crashed.
 * Each entry keeps one good copy, so no master may stop, refuse to start or need an operator. The next burst comes when
 * every disk is intact again (checks/repairs.c). */
#include "disk/medium.h"

#include "base/files.h"
#include "store/log/record.h"
#include "store/log/wal_view.h"
#include "store/repair.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { HARMS_MAX = 12 };

struct burst {
    struct sim *sim;
    /* All masters have the entries in `shared`. Later ones may have only two copies. */
    struct log_range shared;
    struct harm {
        const struct sim_master *m;
        struct log_range entries;
    } harms[HARMS_MAX];
    unsigned count;
    const struct sim_master *keeps_keyframes;
};

/* Returns whether every entry in the range keeps a good copy, and if so counts the range as damaged on this master. */
static bool burst_allows(struct burst *b, const struct sim_master *m, struct log_range range)
{
    bool is_scarce = range.first < b->shared.first || range.last > b->shared.last;
    const struct sim_master *other = NULL;
    for (const struct harm *h = b->harms; h < b->harms + b->count; h++) {
        if (h->m == m || h->entries.last < range.first || h->entries.first > range.last) continue;
        if (is_scarce || (other && other != h->m)) return false;
        other = h->m;
    }
    b->harms[b->count++] = (struct harm){m, range};
    return true;
}

static const char *short_name(const struct sim_master *m, const char *path)
{
    return path + strlen(m->dir) + 1;
}

static void write_raw(int fd, const void *bytes, size_t n, uint64_t at)
{
    if (syscall(SYS_pwrite64, fd, bytes, n, at) != (long)n) abort();
}

static void damage_file(struct sim *s, struct sim_master *m, const char *path)
{
    static const char zeros[MEDIUM_PAGE];
    static const char *const verbs[] = {"loses a bit", "loses a page", "is cut", "is deleted"};
    struct stat st;
    unsigned char byte = 0;
    int fd = disk_raw_open(path, O_RDWR);
    if (fd < 0 || fstat(fd, &st) || !st.st_size) abort();
    /* A segment's file is larger than its content, so the places lean toward the beginning. */
    uint64_t at = random_below(s, 1 + random_below(s, (uint64_t)st.st_size));
    uint64_t how = random_below(s, COUNT_OF(verbs)), page = at / MEDIUM_PAGE * MEDIUM_PAGE;
    if (how == 0 && syscall(SYS_pread64, fd, &byte, 1, at) == 1) {
        byte ^= (unsigned char)(1u << random_below(s, 8));
        write_raw(fd, &byte, 1, at);
    }
    if (how == 1)
        write_raw(fd, zeros, (uint64_t)st.st_size - page < sizeof zeros ? 1 : sizeof zeros, page);
    if (how == 2 && syscall(SYS_ftruncate, fd, at)) abort();
    if (how == 3 && syscall(SYS_unlinkat, AT_FDCWD, path, 0)) abort();
    close(fd);
    repairs_note_damage(m);
    sim_log(s, "%s: %s %s (at %llu)", m->name, short_name(m, path), verbs[how],
            (unsigned long long)at);
}

/* Flips a bit in every copy of the entry that the file has. A compressed segment has none. */
static bool damage_entry(struct sim *s, struct sim_master *m, const char *path, uint64_t index)
{
    struct stat st;
    bool found = false;
    int fd = disk_raw_open(path, O_RDWR);
    if (fd < 0 || fstat(fd, &st)) abort();
    const size_t size = (size_t)st.st_size;
    mem_auto char *bytes = mem_alloc(size + 1);
    if (syscall(SYS_pread64, fd, bytes, size, 0) != (long)size) abort();
    for (size_t at = 0; at + sizeof(struct record_header) <= size; at += 2) {
        struct record_header h;
        struct record record;
        struct digest previous;
        const char *what;
        memcpy(&h, bytes + at, sizeof h);
        if (h.index != index || h.length > size - at - sizeof h ||
            record_decode(bytes + at, sizeof h + h.length, index, &record, &previous, &what))
            continue;
        const size_t place = at + random_below(s, sizeof h + h.length);
        bytes[place] ^= 4;
        write_raw(fd, bytes + place, 1, place);
        found = true;
    }
    close(fd);
    if (found) repairs_note_damage(m);
    if (found) sim_log(s, "%s: entry %llu loses a bit", m->name, (unsigned long long)index);
    return found;
}

/* Flips a bit in the entry's header in the write-ahead log, unless two sectors share that. */
static bool damage_entry_in_wal(struct sim *s, struct sim_master *m, uint64_t index)
{
    mem_auto char *path = mem_printf("%s/wal", m->dir), *bytes = mem_alloc(WAL_BYTES_MAX);
    int fd = disk_raw_open(path, O_RDWR);
    const long size = fd < 0 ? 0 : syscall(SYS_pread64, fd, bytes, WAL_BYTES_MAX, 0);
    struct wal_view *v = wal_view_parse((struct str){bytes, (size_t)size});
    const struct str record = wal_view_record(v, index);
    const size_t n = sizeof(struct record_header);
    char *at = record.n ? memmem(bytes, (size_t)size, record.p, n) : NULL;
    wal_view_release(v);
    if (at) {
        at += random_below(s, n);
        *at ^= 4;
        write_raw(fd, at, 1, (uint64_t)(at - bytes));
        repairs_note_damage(m);
        sim_log(s, "%s: entry %llu loses a bit in wal", m->name, (unsigned long long)index);
    }
    if (fd >= 0) close(fd);
    return at;
}

static char *numbered_path(const struct sim_master *m, const char *folder, uint64_t number)
{
    return mem_printf("%s/%s/%020llu.mdb", m->dir, folder, (unsigned long long)number);
}

static size_t list_files(const struct sim_master *m, const char *folder, uint64_t **out)
{
    size_t n = 0;
    mem_auto char *dir = mem_printf("%s/%s", m->dir, folder);
    return files_numbers(dir, ".mdb", out, &n, NULL) ? 0 : n;
}

static bool has_content(const char *path)
{
    struct stat st;
    return !stat(path, &st) && st.st_size;
}

bool damage_one_entry(struct sim_master *m, uint64_t index)
{
    mem_auto uint64_t *firsts = NULL;
    size_t n = list_files(m, "log", &firsts);
    while (n && firsts[n - 1] > index) n--;
    mem_auto char *path = n ? numbered_path(m, "log", firsts[n - 1]) : NULL;
    const bool is_in_wal = damage_entry_in_wal(m->sim, m, index);
    return (path && damage_entry(m->sim, m, path, index)) || is_in_wal;
}

/* Half of the damage hits the end of the log, which a start needs. */
static void burst_strike(struct burst *b, struct sim_master *m)
{
    struct sim *s = b->sim;
    mem_auto uint64_t *numbers = NULL;
    const uint64_t kind = random_below(s, 5), span = b->shared.last + 1 - b->shared.first;
    const bool is_recent = random_chance(s, 500);
    if (kind < 2 && b->shared.last >= b->shared.first) {
        uint64_t index = b->shared.last - random_below(s, is_recent && span > 20 ? 20 : span);
        if (burst_allows(b, m, (struct log_range){index, index})) damage_one_entry(m, index);
        return;
    }
    const char *folder = kind == 4 ? "keyframes" : "log";
    const size_t n = list_files(m, folder, &numbers);
    if (!n) return;
    const size_t i = is_recent ? n - 1 : random_chance(s, 300) ? 0 : random_below(s, n);
    const bool hits_wal = kind != 4 && i + 1 == n && random_chance(s, 400);
    mem_auto char *path =
        hits_wal ? mem_printf("%s/wal", m->dir) : numbered_path(m, folder, numbers[i]);
    const struct log_range range = {numbers[i], i + 1 < n ? numbers[i + 1] - 1 : UINT64_MAX};
    if (has_content(path) && (kind == 4 ? m != b->keeps_keyframes : burst_allows(b, m, range)))
        damage_file(s, m, path);
}

/* Returns false unless all masters run and have the same base keyframe, whose copies would otherwise be scarce. */
static bool burst_begin(struct burst *b)
{
    struct sim *s = b->sim;
    b->shared = (struct log_range){0, UINT64_MAX};
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++) {
        if (!m->process || m->damaged || m->process->core.rewrites_files) return false;
        const uint64_t first = store_bounds(m->process->store).first_index;
        const struct quorum_status q = quorum_status(m->process->core.quorum);
        const uint64_t last = q.commit_index < q.stored_index ? q.commit_index : q.stored_index;
        if (b->shared.first && b->shared.first != first) return false;
        b->shared.first = first;
        if (last < b->shared.last) b->shared.last = last;
    }
    b->keeps_keyframes = &s->masters[random_below(s, s->master_count)];
    return b->shared.last > 0;
}

void damage_burst(struct sim *s)
{
    struct burst b = {.sim = s};
    if (!burst_begin(&b)) return;
    const bool all_crash = random_chance(s, 500);
    for (struct sim_master *m = s->masters; m < s->masters + s->master_count; m++)
        if (all_crash || random_chance(s, 200))
            fault_crash(m, "killed before its files are damaged",
                        random_between(s, 1 * MS, 2 * US));
    s->running = NULL;
    for (uint64_t i = 0, n = random_between(s, 3, HARMS_MAX); i < n; i++)
        burst_strike(&b, &s->masters[i % s->master_count]);
}
