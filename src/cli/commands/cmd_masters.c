/* `logship master list`, `add`, `remove` and `move` show and change the masters of a running cluster. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "client/session.h"
#include "setup/local/cluster_create.h"
#include "setup/local/cluster_start.h"
#include "setup/local/cluster_status.h"
#include "setup/local/cluster_stop.h"
#include "setup/machine/master_node.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

enum { CATCH_UP_TRIES = 3000, PAUSE_MS = 200 };

static const char about_list[] =
    "List the masters of a cluster with their peer addresses, whether they respond, and whether\n"
    "they are voting members.\n\n"
    "  logship master list\n"
    "  logship master list --dir /tmp/ship";
static const char about_add[] =
    "Add a master to a running cluster, without restarts and without interrupting writes. In a\n"
    "cluster created with 'logship init', run 'logship join' with a master token instead, which\n"
    "performs all of these steps.\n\n"
    "  logship master add 192.0.2.4:6543       # the new master's peer address\n"
    "  logship master add --dir /tmp/ship      # add a master process to a local cluster\n\n"
    "The first form prints the new master's ID. Then start the master on its machine with an\n"
    "empty --dir, a certificate for logship-master-ID, and the same keys as the other masters:\n\n"
    "  logship master --join --id ID --peer 192.0.2.4:6543 --node-port-of 192.0.2.4:6643 ...\n\n"
    "The new master receives the data first, and starts voting when it has caught up. Use an\n"
    "odd number of masters: with two, writes block whenever one of them is down.";
static const char about_remove[] =
    "Permanently remove a master from a running cluster. The master exits when it learns that\n"
    "it has been removed.\n\n"
    "  logship master remove m4\n"
    "  logship master remove m4 --dir /tmp/ship\n\n"
    "Give the master's name as 'logship status' shows it, not the name of its machine. To run a\n"
    "master on that machine again, add a new one, which gets a new ID.";
static const char about_move[] =
    "Change a master's peer address. From then on, the other masters connect to the new\n"
    "address.\n\n"
    "  logship master move m2 192.0.2.7:6543\n\n"
    "Then start m2 at its new address, with the same --dir.";

struct masters_args {
    const char *dir;
    struct access_options access;
    const char *name, *address; /* The command's positional arguments. */
};

static int masters_open(struct masters_args *w, struct session **out, struct error *err)
{
    if (w->dir) w->access.kubeconfig = mem_printf("%s/kubeconfig", w->dir);
    return session_open(&w->access, "logship-master", out, err);
}

static int masters_ask(struct session *s, const char *method, const char *path,
                       struct session_answer *out, struct error *err)
{
    const struct session_call call = {.method = method, .path = path};
    int rc = session_request(s, &call, out, err);
    return rc || out->status == 200 ? rc : session_refusal(s, out, NULL, err);
}

static struct mp masters_members(const struct session_answer *a)
{
    return mp_get(mp_read_buf(&a->packed), "members");
}

static int masters_list(struct masters_args *w, struct error *err)
{
    struct session *s = NULL;
    struct session_answer session_answer_auto a = {0};
    int rc = masters_open(w, &s, err);
    if (!rc) rc = masters_ask(s, "GET", "/logship/masters", &a, err);
    struct str leader = mp_str(mp_get(mp_read_buf(&a.packed), "leader"));
    if (!rc) printf("%-6s %-24s %-6s %-6s %s\n", "NAME", "ADDRESS", "VOTES", "UP", "ROLE");
    for (struct mp_iter it = mp_items(masters_members(&a)); !rc && mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   address = mp_str(mp_get(it.value, "address"));
        bool votes = mp_bool(mp_get(it.value, "votes"), false);
        printf("%-6.*s %-24.*s %-6s %-6s %s\n", STR_ARGS(name), STR_ARGS(address),
               votes ? "yes" : "no", mp_bool(mp_get(it.value, "up"), false) ? "yes" : "no",
               str_eq(name, leader) ? "leader"
               : votes              ? "follower"
                                    : "learner");
    }
    session_close(s);
    return rc;
}

/* Sends POST /logship/masters with this query, and stores the ID of the new or changed master in *out_id. */
static int masters_change(struct masters_args *w, const char *query, unsigned long long *out_id,
                          struct error *err)
{
    struct session *s = NULL;
    struct session_answer session_answer_auto a = {0};
    mem_auto char *path = mem_printf("/logship/masters?%s", query);
    int rc = masters_open(w, &s, err);
    if (!rc) rc = masters_ask(s, "POST", path, &a, err);
    if (!rc) *out_id = (unsigned long long)mp_i64(mp_get(mp_read_buf(&a.packed), "id"), 0);
    session_close(s);
    return rc;
}

static bool masters_votes(const struct session_answer *a, const char *name)
{
    for (struct mp_iter it = mp_items(masters_members(a)); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "name"), name)) return mp_bool(mp_get(it.value, "votes"), false);
    return false;
}

/* Waits until the new master has caught up and is a voting member. */
static int masters_await(struct masters_args *w, const struct cluster_dir *d, pid_t pid,
                         unsigned long long id, struct error *err)
{
    struct session *s = NULL;
    struct session_answer session_answer_auto a = {0};
    mem_auto char *name = mem_printf("m%llu", id);
    int rc = masters_open(w, &s, err);
    for (unsigned tries = 0; !rc && tries < CATCH_UP_TRIES; tries++) {
        rc = masters_ask(s, "GET", "/logship/masters", &a, err);
        if (!rc && masters_votes(&a, name)) break;
        if (!rc && !process_alive(pid))
            rc = error_set(err, E_IO, "%s has stopped; see %s/logs/%s.log", name, d->path, name);
        nanosleep(&(struct timespec){0, PAUSE_MS * 1000000L}, NULL);
    }
    session_close(s);
    return rc;
}

/* --- Local clusters --- */

static unsigned local_free_place(const struct cluster_dir *d)
{
    for (unsigned k = 1; k <= d->settings.masters; k++)
        if (!cluster_has_master(d, k)) return k;
    return (unsigned)d->settings.masters + 1;
}

static unsigned local_place(const struct cluster_dir *d, unsigned long long id)
{
    for (unsigned k = 1; id && k <= d->settings.masters; k++)
        if (cluster_has_master(d, k) && cluster_master(d, k) == id) return k;
    return 0;
}

/* Adds the master to the cluster first, and then records it in the directory. If the command is interrupted in between,
 * the next run requests the same address and gets the same ID. */
static int local_admit(struct masters_args *w, struct cluster_dir *d, unsigned *out_place,
                       struct error *err)
{
    struct cluster_settings *s = &d->settings;
    /* The slot is nonzero if an earlier run was interrupted. */
    unsigned k = local_place(d, s->joining);
    unsigned long long id = s->joining;
    *out_place = k;
    if (k) return 0;
    k = local_free_place(d);
    if (k > CLUSTER_MASTERS_MAX)
        return error_set(err, E_FULL, "a local cluster has at most %d masters",
                         CLUSTER_MASTERS_MAX);
    mem_auto char *address = cluster_peer_address(d, k), *query = mem_printf("add=%s", address);
    int rc = masters_change(w, query, &id, err);
    if (!rc) rc = cluster_create_certificate(d, id, err);
    if (rc) return rc;
    cluster_mark_membership_changed(d);
    if (k > s->masters) s->masters = k;
    s->vacant &= ~(1ull << (k - 1));
    s->successors[k - 1] = id;
    s->joining = id;
    *out_place = k;
    return cluster_dir_save(d, err);
}

static int local_add(struct masters_args *w, struct error *err)
{
    struct cluster_dir d;
    struct processes p;
    struct passed_options none = {0};
    unsigned k = 0;
    int rc = cluster_dir_open(&d, w->dir, NULL, err);
    if (!rc) rc = local_admit(w, &d, &k, err);
    if (rc) return rc;
    processes_read(&d, &p);
    unsigned long long id = cluster_master(&d, k);
    mem_auto char *name = mem_printf("m%llu", id);
    rc = cluster_start_master(&d, &none, &p, k, err);
    if (!rc) rc = masters_await(w, &d, processes_find(&p, name), id, err);
    processes_free(&p);
    if (rc) return rc;
    d.settings.joining = 0;
    rc = cluster_dir_save(&d, err);
    if (!rc) rc = cluster_create_kubeconfig(&d, err);
    if (!rc) printf("  %s has caught up and votes\n", name);
    return rc;
}

static int local_removed(const char *dir, unsigned long long id, struct error *err)
{
    struct cluster_dir d;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    unsigned k = rc ? 0 : local_place(&d, id);
    if (!k) return rc;
    mem_auto char *name = mem_printf("m%llu", id);
    cluster_stop_one(&d, name);
    cluster_mark_membership_changed(&d);
    d.settings.vacant |= 1ull << (k - 1);
    if (d.settings.joining == id) d.settings.joining = 0;
    rc = cluster_dir_save(&d, err);
    return rc ? rc : cluster_create_kubeconfig(&d, err);
}

/* Selects a master that responds and is not the one named on the command line, because a removed master exits. */
static int local_ask_another(struct masters_args *w, struct error *err)
{
    struct cluster_dir d;
    cluster_client_auto struct cluster_client client = {.dir = &d};
    int rc = cluster_dir_open(&d, w->dir, NULL, err);
    for (unsigned k = 1; !rc && k <= d.settings.masters; k++) {
        mem_auto char *name = mem_printf("m%llu", cluster_master(&d, k));
        if (!cluster_has_master(&d, k) || (w->name && !strcmp(name, w->name))) continue;
        w->access.context = mem_printf("m%u", k);
        if (cluster_master_responds(&client, k)) break;
    }
    return rc;
}

/* --- The subcommands --- */

static int masters_add(struct masters_args *w, struct error *err)
{
    unsigned long long id = 0;
    if (w->dir && !w->name) {
        int rc = w->access.context || w->access.server ? 0 : local_ask_another(w, err);
        return rc ? rc : local_add(w, err);
    }
    mem_auto char *query = mem_printf("add=%s", w->name);
    int rc = masters_change(w, query, &id, err);
    if (rc) return rc;
    printf(
        "m%llu may join. Start it on its machine, with an empty --dir and the keys of the others:\n"
        "  logship master --join --id %llu --peer %s --node-port-of HOST:PORT ...\n",
        id, id, w->name);
    return 0;
}

static bool remove_reaches_another(const struct access_options *access, const char *name)
{
    const struct session_call call = {
        .method = "GET", .path = "/logship/status", .silence_ms = 10000};
    struct session_answer session_answer_auto a = {0};
    struct session *s = NULL;
    struct error ignored;
    bool other = !session_open(access, "logship-master", &s, &ignored) &&
                 !session_request(s, &call, &a, &ignored) && a.status == 200 &&
                 !mp_is(mp_get(mp_read_buf(&a.packed), "self"), name);
    /* Through the cluster's address, the next connection could reach any master. */
    struct str shared = mp_str(mp_path(mp_read_buf(&a.packed), "api.address"));
    other = other && !(shared.n && str_ends(str_of(session_server(s)), istr_get(shared)));
    session_close(s);
    return other;
}

/* A removed master exits before it can respond, so the request goes to another master in the kubeconfig if there is
 * one. */
static void remove_ask_another(struct masters_args *w)
{
    struct kubeconfig *files = kubeconfig_new();
    struct access_options other = w->access;
    struct kube_access found;
    size_t at = 0;
    bool settled =
        remove_reaches_another(&w->access, w->name) || access_find(&w->access, files, &found, NULL);
    other.server = other.cluster = NULL;
    for (const char *context; !settled && (context = access_other_master(files, &found, &at));) {
        other.context = istr_of(context);
        settled = remove_reaches_another(&other, w->name);
        if (settled) w->access = other;
    }
    kubeconfig_free(files);
}

/* Rejects a machine name that was given in place of a master's name. Removing a master that is already gone succeeds,
 * so the user could otherwise believe that the machine's master was removed. */
static int remove_check_name(struct session *s, struct mp members, const char *name,
                             struct error *err)
{
    for (struct mp_iter it = mp_items(members); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "name"), name)) return 0;
    struct str master = master_node_find_master(s, members, name);
    if (!master.n) return 0;
    return error_set(err, E_CONFLICT,
                     "%s is the name of a machine, whose master is %.*s, so nothing was changed. "
                     "To remove that one: "
                     "logship master remove %.*s",
                     name, STR_ARGS(master), STR_ARGS(master));
}

static int remove_from_machines(struct masters_args *w, const char *query, struct error *err)
{
    struct session_answer session_answer_auto before = {0};
    struct session *s = NULL;
    unsigned long long id = 0;
    remove_ask_another(w);
    int rc = masters_open(w, &s, err);
    if (!rc) rc = masters_ask(s, "GET", "/logship/masters", &before, err);
    if (!rc) rc = remove_check_name(s, masters_members(&before), w->name, err);
    if (!rc) rc = masters_change(w, query, &id, err);
    mem_auto char *removed = mem_printf("m%llu", id);
    if (!rc && master_node_unmark_former(s, masters_members(&before), removed, err))
        fprintf(stderr, "warning: its node keeps the label of a master: %s\n", err->text);
    session_close(s);
    return rc;
}

static int masters_remove(struct masters_args *w, struct error *err)
{
    unsigned long long id = 0;
    mem_auto char *query = mem_printf("remove=%s", w->name);
    int rc = w->dir ? local_ask_another(w, err) : remove_from_machines(w, query, err);
    if (!rc && w->dir) rc = masters_change(w, query, &id, err);
    if (!rc) printf("%s is not a master of this cluster any more\n", w->name);
    return rc || !w->dir ? rc : local_removed(w->dir, id, err);
}

static int masters_move(struct masters_args *w, struct error *err)
{
    unsigned long long id = 0;
    mem_auto char *query = mem_printf("move=%s&to=%s", w->name, w->address);
    int rc = masters_change(w, query, &id, err);
    if (!rc) printf("the other masters reach %s at %s from now on\n", w->name, w->address);
    return rc;
}

static const struct masters_verb {
    const char *name, *about, *usage;
    int least, most; /* The minimum and maximum number of positional arguments. */
    int (*run)(struct masters_args *w, struct error *err);
} verbs[] = {
    {.name = "list",
     .about = about_list,
     .usage = "takes no names",
     .least = 0,
     .most = 0,
     .run = masters_list},
    {.name = "add",
     .about = about_add,
     .usage = "give the address of the new master, HOST:PORT, or --dir",
     .least = 0,
     .most = 1,
     .run = masters_add},
    {.name = "remove",
     .about = about_remove,
     .usage = "name the master, such as m4",
     .least = 1,
     .most = 1,
     .run = masters_remove},
    {.name = "move",
     .about = about_move,
     .usage = "name the master and its new address, such as m2 192.0.2.7:6543",
     .least = 2,
     .most = 2,
     .run = masters_move},
};

static const struct masters_verb *masters_verb(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        if (strcmp(verbs[i].name, name) == 0) return &verbs[i];
    return NULL;
}

bool cmd_masters_has_subcommand(const char *verb)
{
    return masters_verb(verb) != NULL;
}

int cmd_masters(int argc, char **argv)
{
    const struct masters_verb *verb = masters_verb(argv[0]);
    struct masters_args w = {0};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(w.dir), .help = "DIR  directory of a local cluster"},
        ACCESS_OPTIONS(w.access),
    };
    mem_auto char *name = mem_printf("master %s", verb->name);
    int rc = OPTIONS_PARSE(name, verb->about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    if (words < verb->least || words > verb->most ||
        (!words && verb->run == masters_add && !w.dir)) {
        fprintf(stderr, "logship %s: %s\n", name, verb->usage);
        return 2;
    }
    if (words > 0) w.name = argv[1];
    if (words > 1) w.address = argv[2];
    struct error err = {0};
    return verb->run(&w, &err) ? cli_fail(name, &err) : 0;
}
