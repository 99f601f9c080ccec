/* Masters read old data again in the background (src/store/integrity/scrub.h); here they do so in
 * a quarter of the runs. If the run damaged a file so that every reader notices, the status of the
 * master reports it before two more rounds are complete. Every round ends. Each reported file was
 * damaged, or its disk failed. At the end, everything that `logship verify` finds in old data was
 * reported (disks.c). */
#include "disk/medium.h"
#include "master/core/core_internal.h"

#include <stdio.h>
#include <sys/stat.h>

enum { LOOK_US = 200 * MS, FILE_NAME = 40 };

struct rotted_file {
    struct rotted_file *next;
    struct sim_master *m;
    uint64_t id;          /* of the master at that time: a replacement has another disk */
    char name[FILE_NAME]; /* "log/..." or "keyframes/..." */
    ino_t inode;          /* another file may take the same name later */
    bool certain;         /* every reader notices the damage */
    /* The incarnation that was checked first, and the rounds that it had completed by then. */
    uint64_t incarnation, rounds;
};

/* Finds a name like "log/00000000000000000001.mdb" in a text or a path; false: there is none. */
static bool scrub_file_name(const char *text, char name[FILE_NAME])
{
    static const char *const dirs[] = {"log/", "keyframes/"};
    for (unsigned i = 0; i < 2; i++) {
        const char *at = strstr(text, dirs[i]);
        if (!at) continue;
        snprintf(name, FILE_NAME, "%.*s", (int)(strlen(dirs[i]) + 24), at);
        return true;
    }
    return false;
}

static ino_t scrub_inode(const struct sim_master *m, const char *name)
{
    struct stat st;
    mem_auto char *path = mem_printf("%s/%s", m->dir, name);
    return stat(path, &st) ? 0 : st.st_ino;
}

void scrub_note_rot(struct sim_master *m, const char *path, bool certain)
{
    struct sim *s = m->sim;
    struct rotted_file *r = mem_new(struct rotted_file);
    *r = (struct rotted_file){.next = s->rotted_files, .m = m, .id = m->id, .certain = certain};
    if (!s->scrub_bytes_s || !scrub_file_name(path, r->name)) {
        mem_free(r);
        return;
    }
    r->inode = scrub_inode(m, r->name);
    s->rotted_files = r;
}

static void scrub_status(const struct sim_master *m, struct gate_scrub *out)
{
    scrub_job_report(m->process->core.scrub, out);
    for (unsigned i = 0; i < out->damaged && i < GATE_SCRUB_FINDINGS; i++)
        if (m->sim->lie == LIE_SCRUB_SILENT) out->text[i][0] = '\0';
    if (!lie_now(m->sim, LIE_SCRUB_ALARM)) return;
    snprintf(out->text[0], sizeof out->text[0], "log/%020d.mdb: a lie", 1);
    out->damaged = 1;
}

static bool scrub_status_names(const struct gate_scrub *status, const char *name)
{
    /* The status names only the first ones. */
    if (status->damaged > GATE_SCRUB_FINDINGS) return true;
    for (unsigned i = 0; i < status->damaged; i++)
        if (strstr(status->text[i], name)) return true;
    return false;
}

bool scrub_reported(const struct sim_master *m, const char *line)
{
    char name[FILE_NAME];
    if (m->sim->lie == LIE_SCRUB_BLIND) return false;
    return !scrub_file_name(line, name) || scrub_status_names(&m->scrubbed, name);
}

/* Fails if the run did not damage the file that the finding names. */
static void scrub_check_finding(struct sim_master *m, const char *text)
{
    char name[FILE_NAME];
    if (!text[0] ||
        (strstr(text, "Input/output error") && disk_failed_since(m, m->process->born_us)))
        return;
    bool named = scrub_file_name(text, name);
    for (const struct rotted_file *r = m->sim->rotted_files; named && r; r = r->next)
        if (r->m == m && r->id == m->id && strcmp(r->name, name) == 0) return;
    sim_fail(m->sim, "%s reports damage that does not exist: %s", m->name, text);
}

/* True: the damage should be reported, and is not yet. */
static bool scrub_expects(struct rotted_file *r, const struct gate_scrub *status)
{
    struct sim_master *m = r->m;
    if (!r->certain || r->id != m->id || m->excluded || m->disk_replaced ||
        scrub_inode(m, r->name) != r->inode)
        return false;
    if (r->incarnation != m->process->incarnation) {
        r->incarnation = m->process->incarnation;
        r->rounds = status->rounds;
    }
    if (scrub_status_names(status, r->name)) return false;
    if (status->rounds >= r->rounds + 2)
        sim_fail(m->sim, "%s has not reported damage to %s within two rounds", m->name, r->name);
    return true;
}

/* True: some damage is still to be reported. */
static bool scrub_check(struct sim_master *m)
{
    bool expects = false;
    if (!m->process) return false;
    scrub_status(m, &m->scrubbed);
    if (m->sim->faults_over &&
        (!m->scrub_settled_round || m->scrub_settled_incarnation != m->process->incarnation)) {
        m->scrub_settled_round = m->scrubbed.rounds + 1;
        m->scrub_settled_incarnation = m->process->incarnation;
    }
    for (unsigned i = 0; i < m->scrubbed.damaged && i < GATE_SCRUB_FINDINGS; i++)
        scrub_check_finding(m, m->scrubbed.text[i]);
    for (struct rotted_file *r = m->sim->rotted_files; r; r = r->next)
        if (r->m == m) expects |= scrub_expects(r, &m->scrubbed);
    return expects;
}

static void scrub_check_all(void *arg)
{
    struct sim *s = arg;
    for (unsigned i = 0; i < s->master_count; i++) scrub_check(&s->masters[i]);
    sim_after(s, NULL, LOOK_US, scrub_check_all, s);
}

void scrub_set_round_pause(struct sim *s, unsigned ms)
{
    s->scrub_round_ms = ms;
    for (unsigned i = 0; i < s->master_count; i++)
        if (s->masters[i].process) s->masters[i].process->core.options.scrub_round_ms = ms;
}

void scrub_checks_start(struct sim *s)
{
    if (s->scrub_bytes_s) scrub_check_all(s);
}

/* After the faults every master completes two more rounds, and has then reported all damage. */
const char *scrub_unreported(struct sim *s)
{
    static char why[120];
    for (unsigned i = 0; i < s->master_count && s->scrub_bytes_s; i++) {
        struct sim_master *m = &s->masters[i];
        if (!m->process || m->excluded) continue;
        if (scrub_check(m)) return "damage is not reported yet";
        if (m->scrubbed.rounds > m->scrub_settled_round && s->lie != LIE_SCRUB_STOPS) continue;
        snprintf(why, sizeof why, "%s has completed %llu rounds of scrubbing, not %llu", m->name,
                 (unsigned long long)m->scrubbed.rounds,
                 (unsigned long long)m->scrub_settled_round + 1);
        return why;
    }
    return NULL;
}
