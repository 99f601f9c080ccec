/* logship fork: a sandbox that begins as a cluster was at an earlier moment. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "cli/cluster/ports.h"
#include "cli/commands/fork_from_server.h"
#include "cli/commands/log_source.h"
#include "master/backup/backup_folder.h"
#include "master/backup/fork.h"
#include "master/real_host.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Starts a sandbox: a cluster of its own on this machine, which begins as another one was at\n"
    "the given time. Change a quota there, drain a node, and see where pods go. The original is\n"
    "only read.\n"
    "  logship fork --at 10m --dir /tmp/fork                     # of the kubeconfig's cluster\n"
    "  logship fork --from /mnt/monday --at 03:12 --dir /tmp/fork\n"
    "\n"
    "Simulated nodes take the places of those that were ready, with the same names, labels, "
    "taints\n"
    "and resources, and pods stay where they were. No container runs. Secrets are there without\n"
    "their data; keys, certificates and tokens are new, so those of the original are refused.\n"
    "\n"
    "'logship fork compare --dir DIR' shows which pods have moved. End it with 'logship down "
    "--dir\n"
    "DIR', and delete DIR.";

enum { FIRST_PORT = 7443, PORT_STEP = 10, PORT_TRIES = 10 };

struct fork_args {
    const char *from, *at, *dir;
    struct access_options access;
    unsigned long long port;
};

/* What the fork has from the original. */
struct forked {
    uint64_t revision;
    int64_t time_ms;
    char cluster[37];
    unsigned nodes, absent;
    size_t pods;
};

/* The given port, or the first that is free. */
static int fork_choose_port(const struct fork_args *w, struct cluster_dir *d, struct error *err)
{
    static const struct processes none;
    int rc = E_CONFLICT;
    if (w->port > 65000) return error_set(err, E_INVALID, "--api-port can be at most 65000");
    d->settings.api_port = w->port ? w->port : FIRST_PORT;
    if (w->port) return ports_check(d, &none, err);
    for (unsigned i = 0; i < PORT_TRIES && (rc = ports_check(d, &none, err)); i++)
        d->settings.api_port += PORT_STEP;
    return rc;
}

/* A new local cluster without data. Masters run as in the original, if that is a local cluster, too. */
static int fork_make_cluster(const struct fork_args *w, struct cluster_dir *out, struct error *err)
{
    struct cluster_dir original, planned = {.path = (char *)w->dir};
    struct cluster_settings *s = &planned.settings;
    if (w->from && cluster_dir_open(&original, w->from, NULL, NULL) == 0) {
        s->kept = passed_options_of_fork(&original.settings.kept);
        memcpy(s->service_range, original.settings.service_range, sizeof s->service_range);
    }
    const struct passed_options given = passed_options_given();
    passed_options_keep(&s->kept, &given, true);
    s->masters = 1;
    s->started = 1; /* without its data, its master must not begin an empty cluster */
    snprintf(s->runtime, sizeof s->runtime, "sim");
    int rc = fork_choose_port(w, &planned, err);
    return rc ? rc : cluster_dir_open(out, w->dir, &planned.settings, err);
}

/* For 'logship simnodes --like'. */
static int fork_write_nodes(const struct cluster_dir *d, struct world *w, struct forked *f,
                            struct error *err)
{
    buf_auto struct buf node = BUF_INIT, json = BUF_INIT;
    record_list_auto struct record_list list = {0};
    mem_auto char *path = cluster_file(d, CLUSTER_FORKED_NODES);
    for (struct actor *a = world_first(w, kind_node, NULL); a; a = world_next(a, NULL)) {
        buf_clear(&node);
        object_put_doc(a->object, NULL, &node);
        record_list_add(&list, FIELD_VALUE(NULL, &node));
        bool ready = status_condition_is_true(a->object->status, "Ready");
        f->nodes += ready;
        f->absent += !ready;
    }
    if (!f->nodes) return 0;
    record_write_json(&json, RECORD(FIELD_LIST("items", &list)));
    return files_replace(path, json.data, json.len, 0600, true, err);
}

/* Long after the last change, if the user asks for such a time. */
static struct fork_times fork_times_of(const struct fork_args *w, struct store *s,
                                       const struct world *world)
{
    struct host host = real_host();
    struct fork_times times = {world->time_ms, host.wall_ms(&host)};
    uint64_t revision;
    int64_t asked_ms = 0;
    if (w->at) replay_find_moment(s, w->at, MOMENT_END, times.now_ms, &revision, &asked_ms, NULL);
    if (asked_ms > times.then_ms) times.then_ms = asked_ms;
    return times;
}

/* Takes over `at`. */
static int fork_create(const struct fork_args *w, struct store *s, struct replay *at,
                       struct forked *f, struct error *err)
{
    struct cluster_dir d;
    struct world *world = replay_world(at);
    *f = (struct forked){.revision = world->revision,
                         .time_ms = world->time_ms,
                         .pods = world_count(world, kind_pod)};
    snprintf(f->cluster, sizeof f->cluster, "%s", world->cluster);
    int rc = fork_make_cluster(w, &d, err);
    if (!rc) rc = fork_detach(world, d.settings.id, fork_times_of(w, s, world), err);
    if (!rc) rc = fork_write_nodes(&d, world, f, err);
    if (rc) {
        replay_close(at);
        return rc;
    }
    d.settings.forked = world->revision;
    mem_auto char *path = cluster_file(&d, "m1"), *address = cluster_peer_address(&d, 1);
    rc = fork_write(at, &(struct fork_options){path, address}, err);
    return rc ? rc : cluster_dir_save(&d, err);
}

static int fork_read(const struct fork_args *w, const char *source, struct forked *f,
                     struct error *err)
{
    struct store *s;
    struct replay *at = NULL;
    int rc = log_source_open(source, NULL, &s, err);
    if (rc) return rc;
    rc = log_source_replay(&at, s, w->at, err);
    if (rc)
        replay_close(at);
    else
        rc = fork_create(w, s, at, f, err);
    store_close(s);
    return rc;
}

static int fork_run(const struct fork_args *w, struct forked *f, struct error *err)
{
    int rc = folder_check_free(w->dir, err);
    if (rc || w->from) return rc ? rc : fork_read(w, w->from, f, err);
    mem_auto char *copy = mem_printf("%s.original", w->dir);
    rc = fork_from_server(&w->access, w->at, copy, err);
    if (rc) return rc;
    rc = fork_read(w, copy, f, err);
    int removed = folder_discard(copy, rc ? NULL : err);
    return rc ? rc : removed;
}

static int fork_start(const struct fork_args *w, const struct forked *f)
{
    char time[TIME_TEXT];
    const char *up[] = {"up", "--dir", w->dir, "--detach", NULL};
    time_format_ms(f->time_ms, time);
    printf("forked cluster %s as it was at revision %" PRIu64 " of %s\n"
           "  %u nodes are simulated, %u were not ready and stay so; %zu pods\n",
           f->cluster, f->revision, time, f->nodes, f->absent, f->pods);
    int status = verb_up.run(4, (char **)up);
    if (status) return status;
    printf("compare:  logship fork compare --dir %s\n"
           "end:      logship down --dir %s && rm -r %s\n",
           w->dir, w->dir, w->dir);
    return 0;
}

static int cmd_fork(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "compare") == 0) return cmd_fork_compare(argc - 1, argv + 1);
    struct fork_args w = {0};
    const struct option_row rows[] = {
        {"dir", OPTION_TEXT, &w.dir, "DIR  the sandbox, a directory that does not exist yet", true},
        {"at", OPTION_TEXT, &w.at,
         "TIME  such as 10m (ago), 03:12, 2026-01-31T03:12:00Z, or a revision (default: now)",
         false},
        {"from", OPTION_TEXT, &w.from,
         "PATH  a local cluster, the directory of a master, or a backup (default: ask the cluster "
         "of the kubeconfig)",
         false},
        {"", OPTION_ROWS, passed_options_rows(PASSED_BY_FORK), "", false},
        {"api-port", OPTION_NUMBER, &w.port,
         "PORT  of the sandbox's API (default: a free one from 7443 on); PORT + 100 and PORT + 200 "
         "are used, too",
         false},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("fork", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct forked f;
    struct error err = {0};
    return fork_run(&w, &f, &err) ? cli_fail("fork", &err) : fork_start(&w, &f);
}

const struct verb verb_fork = {"fork", "starts a sandbox from any moment of a cluster's past",
                               cmd_fork};
