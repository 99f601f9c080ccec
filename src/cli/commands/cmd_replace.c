/* `logship master replace` replaces a master that has lost its disk with an empty one. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/str.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"
#include "setup/local/cluster_create.h"
#include "setup/local/cluster_start.h"
#include "setup/local/cluster_status.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { LEADER_TRIES = 100, CATCH_UP_TRIES = 12000, PAUSE_MS = 50, CALL_MS = 15000 };

static const char about[] =
    "Replace a master that has lost its data, or whose data was rejected as an outdated copy,\n"
    "with an empty master that has a new ID:\n\n"
    "  logship master replace --dir DIR m2\n\n"
    "If the command is interrupted, run it again. The old ID is never reused.\n\n"
    "In a cluster created with 'logship init', run 'logship join' with a master token on the\n"
    "affected machine instead. If the master's data is damaged, first stop the master and move\n"
    "its directory out of /var/lib/logship.\n\n"
    "For manually configured masters, send this request to each master until the leader\n"
    "responds with the new ID:\n\n"
    "  curl -X POST --cacert ca.crt --cert admin.crt --key admin.key \\\n"
    "    'https://SERVER/logship/masters?replace=m2'\n\n"
    "Then start 'logship master --id ID' with an empty --dir, a certificate for\n"
    "logship-master-ID, and the addresses of the lost master. Nodes and clients need no\n"
    "changes.";

struct masters_answer {
    int http;
    unsigned long long id;
    bool votes;
    char message[320];
};

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){0, PAUSE_MS * 1000000L}, NULL);
}

/* Sends a request to the master in a member slot. Returns false if the master does not respond with JSON. */
static bool masters_call(const struct cluster_dir *d, unsigned slot, const char *method,
                         const char *target, struct masters_answer *out)
{
    struct error err = {0};
    buf_auto struct buf body = BUF_INIT, packed = BUF_INIT;
    mem_auto char *address = cluster_api_address(d, slot);
    *out = (struct masters_answer){.http = http_fetch(address, cluster_admin_tls(d, &err), method,
                                                      target, NULL, NULL, 0, CALL_MS, &body, &err)};
    if (out->http < 0 || json_parse(body.data, body.len, &packed, NULL)) return false;
    struct mp v = mp_read_buf(&packed);
    struct str message = mp_str(mp_get(v, "message"));
    snprintf(out->message, sizeof out->message, "%.*s", STR_ARGS(message));
    out->id = (unsigned long long)mp_i64(mp_get(v, "id"), 0);
    out->votes = mp_bool(mp_get(v, "votes"), false);
    return true;
}

/* Requests the replacement, which only the leader can perform. While there is no leader, this keeps trying all
 * masters. */
static int replace_request(const struct cluster_dir *d, unsigned long long lost,
                           unsigned long long *out_id, struct error *err)
{
    mem_auto char *target = mem_printf("/logship/masters?replace=m%llu", lost);
    struct masters_answer a = {.message = "no master answers; start the others with 'logship up'"};
    for (unsigned tries = 0; tries < LEADER_TRIES; tries++) {
        for (unsigned k = 1; k <= d->settings.masters; k++) {
            struct masters_answer one;
            if (!cluster_has_master(d, k) || !masters_call(d, k, "POST", target, &one)) continue;
            a = one;
            if (a.http == 200 && a.id) {
                *out_id = a.id;
                return 0;
            }
            if (a.http != 503) return error_set(err, E_CONFLICT, "%s", a.message);
        }
        pause_briefly();
    }
    return error_set(err, E_TIMEOUT, "%s", a.message);
}

static int replace_wait(const struct cluster_dir *d, unsigned slot, pid_t pid, struct error *err)
{
    unsigned long long id = cluster_master(d, slot);
    for (unsigned tries = 0; tries < CATCH_UP_TRIES; tries++) {
        struct masters_answer a;
        if (masters_call(d, slot, "GET", "/logship/masters", &a) && a.votes) return 0;
        if (!process_alive(pid))
            return error_set(err, E_IO, "m%llu has stopped; see %s/logs/m%llu.log", id, d->path,
                             id);
        pause_briefly();
    }
    return error_set(err, E_TIMEOUT,
                     "m%llu has not caught up within 10 minutes; see %s/logs/m%llu.log", id,
                     d->path, id);
}

/* Returns the member slot of a master. The slot follows from the ID, unless masters have been added or removed. */
static unsigned replace_slot(const struct cluster_dir *d, unsigned long long lost)
{
    for (unsigned k = 1; d->settings.changed && k <= d->settings.masters; k++)
        if (cluster_master(d, k) == lost) return k;
    assert(d->settings.masters);
    return (unsigned)((lost - 1) % d->settings.masters) + 1;
}

/* Each step is saved before the next one starts, so that another run can resume after an interruption. */
static int replace_run(struct cluster_dir *d, unsigned long long lost,
                       const struct passed_options *given, struct processes *p, struct error *err)
{
    unsigned slot = replace_slot(d, lost);
    mem_auto char *name = mem_printf("m%llu", lost);
    if (processes_find(p, name))
        return error_set(
            err, E_CONFLICT,
            "%s is running (pid %d); only a master that has lost its data can be replaced", name,
            (int)processes_find(p, name));
    unsigned long long id = 0;
    int rc = replace_request(d, lost, &id, err);
    if (rc) return rc;
    printf("  m%llu replaces m%llu\n", id, lost);
    rc = cluster_create_certificate(d, id, err);
    if (cluster_master(d, slot) != id) d->settings.joining = id;
    d->settings.successors[slot - 1] = id;
    if (!rc) rc = cluster_dir_save(d, err);
    if (!rc && cluster_master_is_lost(d, slot))
        return error_set(err, E_NOTFOUND, "the data of m%llu is lost too; replace m%llu", id, id);
    if (!rc) rc = cluster_start_master(d, given, p, slot, err);
    mem_auto char *successor = mem_printf("m%llu", id);
    if (!rc) rc = replace_wait(d, slot, processes_find(p, successor), err);
    d->settings.joining = 0;
    if (!rc) rc = cluster_dir_save(d, err);
    if (!rc) printf("  m%llu has caught up and votes\n", id);
    return rc;
}

int cmd_master_replace(int argc, char **argv)
{
    const char *dir = NULL;
    int words = 0;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  directory of a local cluster"},
        {.name = "",
         .type = OPTION_ROWS,
         .value = passed_options_rows(PASSED_BY_REPLACE),
         .help = ""},
    };
    int rc = OPTIONS_PARSE("master replace", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    uint64_t lost = 0;
    if (words != 1 || argv[1][0] != 'm' || !str_to_u64(str_of(argv[1] + 1), &lost) || !lost) {
        fputs("logship master replace: name the master that has lost its data, such as m2\n",
              stderr);
        return 2;
    }
    if (!dir) {
        fprintf(stderr,
                "logship master replace: --dir is required, and is for clusters of 'logship "
                "up'.\n\n%s\n",
                about);
        return 2;
    }
    struct cluster_dir d;
    struct processes p;
    struct error err = {0};
    if (cluster_dir_open(&d, dir, NULL, &err)) return cli_fail("master replace", &err);
    processes_read(&d, &p);
    const struct passed_options given = passed_options_given();
    return replace_run(&d, lost, &given, &p, &err) ? cli_fail("master replace", &err) : 0;
}
