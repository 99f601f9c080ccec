#include "setup/procedures/reset.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "node/node.h"
#include "proto/node/join_token.h"
#include "setup/confinement/confinement.h"
#include "setup/local/processes.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/reset/reset_cluster.h"
#include "setup/machine/reset/reset_files.h"
#include "setup/machine/service.h"
#include "terminal/print.h"

#include <limits.h>
#include <stdlib.h>
#include <strings.h>

/* --- the plan --- */

static int reset_open_machine(struct reset_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    bool has_data_dir = m->data_dir != NULL;
    int rc = machine_open(m, err);
    /* The name is set only after both options files were read. A host name that no node could have is no obstacle. */
    if (rc && !m->name && (rc != E_INVALID || !w->force))
        return rc == E_INVALID ? error_wrap(err, rc, "repair this file, or give --force") : rc;
    if (!m->name) m->name = options_file_get(&m->node.options, "--name");
    if (!m->name) m->name = "this machine";
    const char *configured = reset_files_data_dir(m);
    if (!has_data_dir && configured) m->data_dir = configured;
    /* The default data directory may belong to another installation than this config directory. */
    if (has_data_dir || configured || strcmp(m->config_dir, MACHINE_CONFIG_DIR) == 0) return 0;
    return error_set(err, E_INVALID, "the options in %s name no data directory: give --data-dir",
                     m->config_dir);
}

static void show_volumes(const struct reset_cluster *c, const struct option_list *volumes)
{
    enum { SHOWN = 20 };
    for (size_t i = 0; i < volumes->count && i < SHOWN; i++) {
        session_answer_auto struct session_answer volume = {0};
        mem_auto char *path =
            mem_printf("/api/v1/persistentvolumes%s", strrchr(volumes->items[i], '/'));
        struct mp claim = {.type = MP_END};
        if (reset_cluster_get(c, path, &volume))
            claim = mp_path(mp_read_buf(&volume.packed), "spec.claimRef");
        struct str ns = mp_str(mp_get(claim, "namespace")), name = mp_str(mp_get(claim, "name"));
        print_line(stdout, "  - the data of the local persistent volume %s%s%.*s%s%.*s",
                   volumes->items[i], name.n ? " of the claim " : "", STR_ARGS(ns),
                   name.n ? "/" : "", STR_ARGS(name));
    }
    if (volumes->count > SHOWN)
        printf("  - the data of %zu more local persistent volumes\n", volumes->count - SHOWN);
}

static void show_paths(const char *heading, const struct option_list *paths)
{
    if (paths->count) puts(heading);
    for (size_t i = 0; i < paths->count; i++) print_line(stdout, "  %s", paths->items[i]);
}

static void show_plan(const struct reset_cluster *c, const struct reset_files *f)
{
    const struct machine *m = c->m;
    session_answer_auto struct session_answer nodes = {0};
    print_line(stdout, "Resetting %s will destroy:", m->name);
    if (c->why.len)
        print_line(stdout, "  - %s%s",
                   c->verdict == RESET_REFUSED ? "a master, because of --force, although " : "",
                   c->why.data);
    if (c->verdict == RESET_LAST)
        print_line(stdout,
                   "  - the keys without which a backup from 'logship backup --to' cannot be "
                   "restored; to keep them, copy %s first",
                   m->config_dir);
    if (c->verdict == RESET_LAST && reset_cluster_get(c, "/api/v1/nodes", &nodes)) {
        unsigned others = 0;
        mp_each(it, mp_get(mp_read_buf(&nodes.packed), "items"))
            others += !mp_is(mp_path(it.value, "metadata.name"), m->name);
        if (others)
            printf("  - the control plane of %u other node%s\n", others, others == 1 ? "" : "s");
    } else if (c->verdict == RESET_LAST) {
        puts("  - the control plane of any other nodes; the list of Nodes could not be read");
    }
    for (size_t i = 0; i < f->master_dirs.count; i++)
        print_line(stdout, "  - the master's data in %s", f->master_dirs.items[i]);
    if (f->node_dir)
        print_line(stdout,
                   "  - all pods on this machine, with their logs, emptyDir volumes and pulled "
                   "images in %s",
                   f->node_dir);
    show_volumes(c, &f->volumes);
    print_line(stdout, "  - the services, and their options, keys and certificates in %s",
               m->config_dir);
}

static int ask_for_consent(struct error *err)
{
    char line[64] = "";
    fputs("Type 'yes' to continue: ", stdout);
    fflush(stdout);
    if (!fgets(line, sizeof line, stdin)) putchar('\n');
    struct str answer = text_trim(str_of(line));
    if (answer.n == 3 && strncasecmp(answer.p, "yes", 3) == 0) return 0;
    return error_set(err, E_DENIED,
                     "the answer was not 'yes', so nothing was changed. In a script, give --yes");
}

/* Assesses the cluster, and fails if the reset must not go on. */
static int reset_assess(const struct reset_args *w, const struct reset_files *f,
                        struct reset_cluster *c, struct error *err)
{
    reset_cluster_assess(c);
    if (w->force) return 0;
    if (c->verdict == RESET_REFUSED)
        return error_set(err, E_CONFLICT,
                         "%s. Nothing was changed. To destroy this master regardless, give --force",
                         c->why.data);
    if (w->machine.master.exists || !f->master_dirs.count) return 0;
    return error_set(
        err, E_CONFLICT,
        "%s holds a master's data, but %s is missing, so its cluster cannot be asked "
        "whether it needs that data. Nothing was changed. To destroy it regardless, give --force",
        f->master_dirs.items[0], machine_file(&w->machine, "master"));
}

static int reset_confirm(const struct reset_args *w, const struct reset_files *f,
                         struct reset_cluster *c, struct error *err)
{
    enum reset_verdict shown = c->verdict;
    int rc = ask_for_consent(err);
    /* Masters may have joined or failed while the question was open. */
    if (!rc) rc = reset_assess(w, f, c, err);
    if (rc || c->verdict == shown) return rc;
    return error_set(err, E_CONFLICT,
                     "the state of the masters changed while waiting for confirmation, so nothing "
                     "was deleted. Run this command again");
}

/* --- the reset --- */

struct process_search {
    const struct reset_files *files;
    pid_t found;
};

static bool is_same_dir(const char *a, const char *b)
{
    char x[PATH_MAX], y[PATH_MAX];
    return a && realpath(a, x) && realpath(b, y) && strcmp(x, y) == 0;
}

static bool search_process(void *ctx, pid_t pid, struct str command_line)
{
    struct process_search *s = ctx;
    struct str program, verb, word;
    if (!str_split(&command_line, '\0', &program) || !str_split(&command_line, '\0', &verb) ||
        (!str_is(verb, "master") && !str_is(verb, "node")))
        return true;
    while (str_split(&command_line, '\0', &word)) {
        if (str_starts(word, "--dir=/"))
            word = (struct str){word.p + strlen("--dir="), word.n - strlen("--dir=")};
        else if (!str_is(word, "--dir") || !str_split(&command_line, '\0', &word))
            continue;
        const char *dir = istr_get(word);
        if (is_same_dir(s->files->node_dir, dir)) s->found = pid;
        for (size_t i = 0; i < s->files->master_dirs.count; i++)
            if (is_same_dir(s->files->master_dirs.items[i], dir)) s->found = pid;
    }
    return !s->found;
}

/* Stops the agent, which first terminates its pods gracefully, and then the master. */
static int reset_stop_services(const struct machine *m, const struct reset_files *f,
                               struct error *err)
{
    enum { MINUTES_MAX = 30 };
    struct process_search search = {.files = f};
    if (f->node_dir && service_runs(m, &m->node)) {
        mem_auto char *request = mem_printf("%s/" NODE_LEAVE_FILE, f->node_dir);
        puts("  stopping the node and its pods");
        fflush(stdout);
        /* Without the file, as on a full disk, the pods are killed later. */
        (void)files_replace(request, "", 0, 0600, false, NULL);
    }
    int rc = E_TIMEOUT;
    /* Each attempt waits for a minute, but the grace period may be longer. */
    for (unsigned i = 0; rc == E_TIMEOUT && i < MINUTES_MAX; i++)
        rc = service_remove(m, &m->node, err);
    if (!rc) rc = service_remove(m, &m->master, err);
    if (!rc && strcmp(m->config_dir, MACHINE_CONFIG_DIR) == 0) confinement_remove();
    if (!rc) processes_each_command(search_process, &search);
    if (!search.found) return rc;
    return error_set(err, E_BUSY,
                     "process %d, which 'logship init' or 'join' did not start, still uses the "
                     "data, so no file was deleted. Stop it, and run this command again",
                     (int)search.found);
}

static int reset_machine(const struct reset_cluster *c, struct reset_files *f, struct error *err)
{
    const struct machine *m = c->m;
    /* The master's directory, which knows these, is gone at the end. */
    const char *name = master_setup_name(m), *node = master_setup_option(m, "--node-port-of");
    mem_auto char *standby =
        master_setup_follows(m) && node ? address_join(address_host(node), m->api_port) : NULL;
    int rc = c->verdict == RESET_LEAVES ? reset_cluster_remove_master(c, err) : 0;
    if (!rc) rc = reset_stop_services(m, f, err);
    if (rc) return rc;
    if (f->node_dir)
        rc = node_uninstall(f->node_dir, options_file_get(&m->node.options, "--cri"), err);
    /* After a failure the node may be started again, and its name must then not be free for others. */
    if (!rc && m->node.exists && c->verdict != RESET_LAST && c->presence != PRESENCE_ELSEWHERE)
        reset_cluster_remove_node(c, str_not_null(f->node_dir));
    /* The services may have created or removed files since the plan was made. */
    reset_files_free(f);
    reset_files_find(m, f);
    if (!rc) rc = reset_files_delete(f, err);
    if (rc) return error_wrap(err, rc, "the reset is incomplete, and can be repeated");
    show_paths("These were kept:", &f->kept);
    mem_auto char *removal = standby ? printable_command("logship site remove %s", standby)
                                     : printable_command("logship master remove %s", name);
    if (c->presence == PRESENCE_ELSEWHERE)
        print_line(stdout, "Only this machine was cleaned. Its master runs on another one, so the "
                           "cluster is unchanged.");
    else if (standby)
        print_line(stdout, "Unless you have done so, run at the leading site: %s", removal);
    else if (c->verdict == RESET_REFUSED)
        print_line(stdout,
                   "If the cluster is still in use, and %s is on no other machine, run on another "
                   "master: %s",
                   name, removal);
    print_line(stdout, "%s has been reset.", m->name);
    return 0;
}

static int reset_plan_and_apply(struct reset_args *w, struct reset_cluster *c,
                                struct reset_files *f, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = reset_open_machine(w, err);
    if (rc) return rc;
    reset_files_find(m, f);
    if (!f->doomed.count) {
        print_line(stdout, "There is nothing to reset: %s and %s hold no cluster's files.",
                   m->config_dir, m->data_dir);
        return 0;
    }
    if (w->kubeconfig) rc = reset_cluster_use_kubeconfig(c, w->kubeconfig, err);
    if (!rc && files_exists(m->config_dir)) rc = machine_lock_existing(m, err);
    if (!rc) rc = reset_assess(w, f, c, err);
    if (rc) return rc;
    show_plan(c, f);
    if (w->dry_run) {
        show_paths("These would be kept:", &f->kept);
        return 0;
    }
    if (!w->yes) rc = reset_confirm(w, f, c, err);
    return rc ? rc : reset_machine(c, f, err);
}

int reset_run(struct reset_args *w, struct error *err)
{
    struct reset_cluster cluster = {.m = &w->machine};
    struct reset_files files = {0};
    int rc = reset_plan_and_apply(w, &cluster, &files, err);
    reset_cluster_close(&cluster);
    reset_files_free(&files);
    fflush(stdout);
    return rc;
}
