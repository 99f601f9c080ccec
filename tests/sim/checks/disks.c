/* After all masters have stopped, each disk is intact according to `logship verify`, unless the
 * run damaged it on purpose. */
#include "disk/medium.h"

#include "base/files.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

struct disk_check_state {
    struct sim_master *m;
    char newest[48]; /* name of the newest segment, which scrubbing leaves out */
    bool scrubbed;
};

static void disk_verify_line(void *arg, bool bad, const char *line)
{
    const struct disk_check_state *check = arg;
    struct sim_master *m = check->m;
    if (!bad) return;
    sim_log(m->sim, "%s: %s", m->name, line);
    if (check->scrubbed && !strstr(line, check->newest) && !scrub_reported(m, line))
        sim_fail(m->sim, "%s did not report damage to old data: %s", m->name, line);
}

static void disk_find_newest(struct disk_check_state *check)
{
    uint64_t *firsts = NULL;
    size_t n = 0;
    mem_auto char *log = mem_printf("%s/log", check->m->dir);
    if (files_numbers(log, ".mdb", &firsts, &n, NULL)) return;
    snprintf(check->newest, sizeof check->newest, "log/%020llu.mdb",
             (unsigned long long)(n ? firsts[n - 1] : 0));
    mem_free(firsts);
}

static void disk_damage_for_lie(struct sim_master *m)
{
    mem_auto char *path = mem_printf("%s/log/%020d.mdb", m->dir, 1);
    int fd = disk_raw_open(path, O_RDWR);
    if (syscall(SYS_pwrite64, fd, "scratch", 7, 0) != 7) abort();
    close(fd);
}

static void disk_verify(struct sim_master *m, bool scrubbed)
{
    const struct store_options options = {
        .dir = m->dir, .read_only = true, .check_only = true, .no_fork = true};
    struct disk_check_state check = {.m = m, .scrubbed = scrubbed};
    struct store *store;
    struct error err = {0};
    disk_find_newest(&check);
    int rc = store_open(&store, &options, &err);
    if (!rc) {
        rc = store_verify(store, disk_verify_line, &check, &err);
        if (!rc && !m->tainted && !m->copy_damaged) deltas_check(m, store);
        store_close(store);
    }
    if (rc && !m->tainted && !m->copy_damaged)
        sim_fail(m->sim, "the disk of %s is damaged at the end: %s", m->name, err.text);
}

void disk_check(struct sim_master *m)
{
    if (lie_now(m->sim, LIE_STOP_TEARS)) disk_damage_for_lie(m);
    if (!m->tainted && !m->copy_damaged) disk_verify(m, false);
}

void disks_check(struct sim *s)
{
    for (unsigned i = 0; i < s->master_count; i++) {
        if (s->masters[i].absent) continue;
        struct sim_master *m = &s->masters[i];
        bool scrubbed =
            s->scrub_bytes_s && m->scrub_settled_round && !m->excluded && !m->disk_replaced;
        if (s->lie == LIE_DISK_DAMAGED && !m->tainted) disk_damage_for_lie(m);
        if (scrubbed || (!m->tainted && !m->copy_damaged)) disk_verify(m, scrubbed);
    }
}
