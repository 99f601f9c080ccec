/* `logship fork` starts a sandbox cluster from the state that another cluster had at an earlier point in time. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/real_host.h"
#include "cli/fork/report.h"
#include "history/backup/backup_folder.h"
#include "history/replay/log_source.h"
#include "history/sandbox/capsule/unpack.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"
#include "setup/fork/fork_source.h"
#include "setup/local/local_settings.h"
#include "setup/local/ports.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Start a sandbox: a separate cluster on this machine that begins with the state that\n"
    "another cluster had at a given time. Use it to change a quota or drain a node and see\n"
    "where the pods go. The original cluster is not modified.\n\n"
    "  logship fork --at 10m --dir /tmp/fork                # the cluster in the kubeconfig\n"
    "  logship fork --from /mnt/monday --at 03:12 --dir /tmp/fork\n"
    "  logship fork -n shop --dir /tmp/fork                 # one namespace\n"
    "  logship fork --from shop.capsule --dir /tmp/fork     # a file from 'logship capsule'\n\n"
    "Nodes that were ready are replaced by simulated nodes with the same names, labels, taints\n"
    "and resources, and pods stay on their nodes. No containers run. Secrets are copied without\n"
    "their data. The sandbox has new keys, certificates and tokens, and rejects those of the\n"
    "original. Webhooks and aggregated APIs are not copied.\n\n"
    "'logship fork compare --dir DIR' shows which pods have moved. To remove the sandbox, run\n"
    "'logship down --dir DIR' and delete DIR. To test different rules against recorded history\n"
    "instead of starting a sandbox, see 'logship fork --replay 7d --help'.";

enum { FIRST_PORT = 7443, PORT_STEP = 10, PORT_TRIES = 10 };

struct fork_args {
    struct fork_request wanted;
    const char *dir;
    unsigned long long port;
};

/* A summary of what the fork took from the original cluster. */
struct forked {
    uint64_t revision;
    int64_t time_ms;
    char cluster[37];
    unsigned nodes, absent, extensions;
    size_t pods;
    /* The capsule's header. Its namespace is empty if a whole cluster was forked. */
    struct capsule_head capsule;
};

/* Uses the port from --api-port, or otherwise the first free port from FIRST_PORT on. */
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

/* Creates a local cluster without data. If the original is also a local cluster, the fork inherits its master
 * options. */
static int fork_make_cluster(const struct fork_args *w, const struct capsule *capsule,
                             struct cluster_dir *out, struct error *err)
{
    struct cluster_dir original, planned = {.path = (char *)w->dir};
    struct cluster_settings *s = &planned.settings;
    if (w->wanted.from && cluster_dir_open(&original, w->wanted.from, NULL, NULL) == 0) {
        local_settings_into_options(&original);
        s->kept = passed_options_of_fork(&original.settings.kept);
        memcpy(s->service_range, original.settings.service_range, sizeof s->service_range);
    }
    const struct passed_options given = passed_options_given();
    passed_options_save(&s->kept, &given, true);
    /* A fork of a capsule continues the capsule's log, whose UIDs are derived from this cluster ID. */
    if (capsule) snprintf(s->id, sizeof s->id, "%s", capsule->state->cluster);
    s->masters = 1;
    s->started = 1; /* If the master's data is missing, it must not start an empty cluster. */
    snprintf(s->runtime, sizeof s->runtime, "sim");
    int rc = fork_choose_port(w, &planned, err);
    return rc ? rc : cluster_dir_open(out, w->dir, &planned.settings, err);
}

/* Writes the original cluster's Nodes to the file that `logship simnodes --like` reads. */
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

/* Returns the time that is forked and the current time. The forked time is that of the last change, or the requested
 * time if that is later. */
static struct fork_times fork_times_of(const struct fork_source *s, const struct world *world)
{
    struct host host = real_host();
    struct fork_times times = {world->time_ms, host.wall_ms(&host)};
    uint64_t revision;
    int64_t asked_ms = s->capsule && !s->until ? s->capsule->head.until_ms : 0;
    if (s->until)
        replay_find_moment(s->store, s->until, MOMENT_END, times.now_ms, &revision, &asked_ms,
                           NULL);
    if (asked_ms > times.then_ms) times.then_ms = asked_ms;
    return times;
}

static int fork_create(const struct fork_args *w, const struct fork_source *s, struct world *world,
                       struct forked *f, struct error *err)
{
    struct cluster_dir d;
    struct fork_times times = fork_times_of(s, world);
    *f = (struct forked){.revision = world->revision,
                         .time_ms = s->capsule ? times.then_ms : world->time_ms,
                         .extensions = fork_count_extensions(world),
                         .pods = world_count(world, kind_pod)};
    if (s->capsule) f->capsule = s->capsule->head;
    snprintf(f->cluster, sizeof f->cluster, "%s", world->cluster);
    int rc = fork_make_cluster(w, s->capsule, &d, err);
    if (rc) return rc;
    mem_auto char *path = cluster_file(&d, "m1"), *address = cluster_peer_address(&d, 1);
    const struct fork_options options = {path, address};
    if (s->capsule)
        rc = capsule_fork(s->capsule, world, times, &options, err);
    else if (!(rc = fork_detach(world, d.settings.id, times, err)))
        rc = fork_write(world, &options, err);
    if (!rc) rc = fork_write_nodes(&d, world, f, err);
    d.settings.forked = world->revision;
    return rc ? rc : cluster_dir_save(&d, err);
}

static int fork_run(const struct fork_args *w, struct forked *f, struct error *err)
{
    struct fork_source source;
    struct replay *at = NULL;
    size_t n = strlen(w->dir);
    while (n > 1 && w->dir[n - 1] == '/') n--;
    mem_auto char *copy = mem_printf("%.*s.original", (int)n, w->dir);
    int rc = folder_check_free(w->dir, err);
    if (!rc) rc = fork_source_open(&source, &w->wanted, copy, err);
    if (rc) return rc;
    rc = log_source_replay(&at, source.store, source.until, err);
    if (!rc) rc = fork_create(w, &source, replay_world(at), f, err);
    replay_close(at);
    return fork_source_close(&source, rc, err);
}

static void fork_tell(const struct forked *f)
{
    char time[TIME_TEXT], from[TIME_TEXT];
    buf_auto struct buf hidden = BUF_INIT;
    time_format_ms(f->time_ms, time);
    time_format_ms(f->capsule.from_ms, from);
    if (*f->capsule.ns)
        print_line(stdout, "forked the namespace %s as it was at %s", f->capsule.ns, time);
    else
        printf("forked cluster %s as it was at revision %" PRIu64 " of %s\n", f->cluster,
               f->revision, time);
    printf("  %u nodes are simulated, %u were not ready and stay so; %zu pods\n", f->nodes,
           f->absent, f->pods);
    if (f->extensions)
        printf(
            "  %u webhook configurations, conversion webhooks and aggregated APIs are left out\n",
            f->extensions);
    if (f->capsule.from_ms < f->capsule.until_ms)
        printf("  'kubectl past' goes back to %s%s\n", from,
               f->capsule.masked ? "; personal data are masked" : "");
    capsule_put_hidden(&f->capsule, &hidden);
    if (hidden.len) printf("  %s", hidden.data);
}

static int fork_start(const struct fork_args *w, const struct forked *f)
{
    const char *up[] = {"logship", "up", "--dir", w->dir, "--detach", NULL};
    fork_tell(f);
    int status = commands_run(5, (char **)up);
    if (status) return status;
    printf("compare:  logship fork compare --dir %s\n"
           "end:      logship down --dir %s && rm -r %s\n",
           w->dir, w->dir, w->dir);
    return 0;
}

static int cmd_fork(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "compare") == 0) return cmd_fork_compare(argc - 1, argv + 1);
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--replay") == 0 || str_starts(str_of(argv[i]), "--replay="))
            return cmd_fork_replay(argc, argv);
    struct fork_args w = {.wanted.secret_names = true};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory for the sandbox; must not exist yet",
         .required = true},
        {.name = "at",
         OPTION_IN(w.wanted.until),
         .help = "TIME  point in time to start from, such as 10m (ago), 03:12, "
                 "2026-01-31T03:12:00Z, or a revision (default: now)"},
        {.name = "from", OPTION_IN(w.wanted.from), .help = FORK_FROM_MEANING},
        NAMESPACE_OPTIONS(w.wanted,
                          "NAME  copy only this namespace, limited to what you have permission to "
                          "list (default: the whole cluster, for administrators)"),
        {.name = "", .type = OPTION_ROWS, .value = passed_options_rows(PASSED_BY_FORK), .help = ""},
        {.name = "api-port",
         OPTION_IN(w.port),
         .help = "PORT  API port of the sandbox (default: a free port, starting at 7443); PORT + "
                 "100 and PORT + 200 are also used"},
        ACCESS_OPTIONS(w.wanted.access),
    };
    int rc = OPTIONS_PARSE("fork", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct forked f = {0};
    struct error err = {0};
    return fork_run(&w, &f, &err) ? cli_fail("fork", &err) : fork_start(&w, &f);
}

const struct verb verb_fork = {.name = "fork",
                               .summary =
                                   "Start a sandbox cluster from any point in a cluster's history",
                               .run = cmd_fork};
