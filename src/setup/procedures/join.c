#include "setup/procedures/join.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "client/polling.h"
#include "history/sites/site_file.h"
#include "node/identity/join_call.h"
#include "setup/machine/checks/machine_checks.h"
#include "setup/machine/joining.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/reset/reset_cluster.h"
#include "setup/machine/service.h"
#include "setup/master/master_args.h"
#include "terminal/phrases.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

int join_read_token(const char *word, const char *verb, struct join_token *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *command = mem_printf(" %s ", verb);
    int rc = strcmp(word, "-") == 0 ? text_file_read("/dev/stdin", &text, err) : 0;
    struct str given = text_trim(strcmp(word, "-") == 0 ? buf_str(&text) : str_of(word));
    /* The command has several spellings, such as `logship site follow` and `logship follow`. */
    const char *found =
        str_starts(given, "logship ") ? memmem(given.p, given.n, command, strlen(command)) : NULL;
    size_t skipped = found ? (size_t)(found - given.p) + strlen(command) : 0;
    if (skipped) given = (struct str){given.p + skipped, given.n - skipped};
    if (!rc && given.n) rc = join_token_parse(given, out, err);
    if (rc || (given.n && out->address[0])) return rc;
    return error_set(err, E_INVALID,
                     "give TOKEN@ADDRESS, as 'logship token create' prints it on a master");
}

/* Sets j->tls, which the caller frees, finds the machine's address, and checks the machine. Unless only the checks were
 * asked for, it then locks the machine. */
static int join_prepare(struct machine *m, struct joining *j, struct error *err)
{
    const struct join_token *token = j->token;
    int rc = joining_trust(token, &j->tls, err);
    if (rc) machine_checks_explain(token, rc);
    if (!rc) rc = machine_find_address(m, token->address, err);
    /* The options are checked before the token is used, or the cluster would wait for a master that never starts. */
    if (!rc && token->master) rc = master_setup_try_options(m, err);
    if (!rc) rc = machine_config_check_node(m, err);
    if (!rc) machine_config_warn_unused(m, token->master || m->master.exists, !m->no_node);
    if (!rc) rc = machine_checks_for_join(m, token, j->tls, err);
    return rc || m->checks_only ? rc : machine_lock(m, err);
}

/* Moves existing data out of the directory for the master with this ID. Such data belongs to a removed master or an
 * earlier standby master, or predates a restore. */
static int join_clear_dir(const struct machine *m, uint64_t id, struct error *err)
{
    const char *dir = master_setup_dir(m, id), *old = master_setup_option(m, "--dir");
    mem_auto char *aside = mem_printf("%s.before-%lld", dir, (long long)clock_wall_s());
    if (files_exists(istr_printf("%s/identity", dir))) {
        if (rename(dir, aside)) return files_errno(err, "rename", dir);
        old = aside;
    }
    if (old && old != dir && files_exists(old))
        printf("  %s is not used any more, and can be deleted\n", old);
    return 0;
}

/* Sets the master's options from the cluster's response and from the command line. */
static void join_take_options(struct machine *m, struct mp answer, bool is_new)
{
    struct option_list words = {0};
    /* The response includes --peer options if this master replaces one in a cluster that still uses its original list
     * of masters. */
    bool has_peers = false;
    if (is_new) received_args_add(mp_get(answer, "options"), &words);
    for (size_t i = 0; i < words.count; i++) has_peers |= strcmp(words.items[i], "--peer") == 0;
    options_file_merge(&m->master.options, &words);
    if (is_new && !has_peers) options_file_set(&m->master.options, "--join", NULL);
    machine_config_merge(m, &m->master, &m->master.options, &m->master_words);
    mem_free((void *)words.items);
}

static int join_start_master(struct machine *m, struct mp answer, struct error *err)
{
    uint64_t id = (uint64_t)mp_i64(mp_get(answer, "id"), 0);
    int64_t replaced = mp_i64(mp_get(answer, "replaces"), 0);
    bool is_new = mp_bool(mp_get(answer, "new"), false);
    if (replaced) printf("  m%" PRIu64 " takes the place of m%" PRId64 "\n", id, replaced);
    int rc = is_new ? service_stop(m, &m->master, err) : 0;
    if (!rc && is_new) rc = join_clear_dir(m, id, err);
    if (rc) return rc;
    if (is_new) master_setup_member(m, istr_get(mp_str(mp_get(answer, "cluster"))), id);
    master_setup_address(m);
    master_setup_files(m);
    join_take_options(m, answer, is_new);
    /* A running master updates its key files itself. */
    if (!service_runs(m, &m->master)) rc = master_setup_save_keys(m, mp_get(answer, "keys"), err);
    if (!rc) rc = master_setup_certify(m, is_new, err);
    return rc ? rc : master_setup_start(m, false, err);
}

/* Waits until the master `other` reports this master as serving, so that a `logship status` right afterwards shows no
 * problem. Masters exchange their status once a second. */
static void join_await_being_seen(const struct machine *m, const char *other)
{
    enum { WAIT_MS = 2000, LOOK_MS = 100, CALL_MS = 1000 };
    buf_auto struct buf answer = BUF_INIT;
    const char *name = master_setup_name(m);
    struct tls_config *tls = NULL;
    bool seen = master_setup_tls(m, &tls, NULL) != 0;
    for (struct polling p = polling_start(WAIT_MS, LOOK_MS); !seen && polling_next(&p);) {
        if (join_call(other, tls, "/logship/status", (struct str){0}, CALL_MS, &answer, NULL))
            break;
        mp_each(it, mp_get(mp_read_buf(&answer), "masters"))
            seen |=
                mp_is(mp_get(it.value, "name"), name) && mp_bool(mp_get(it.value, "serves"), false);
    }
    tls_config_free(tls);
}

int join_run(struct machine *m, const struct join_token *token, struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = token->address,
                        .token = token,
                        .as_master = token->master,
                        .as_node = !m->no_node};
    if (!token->master &&
        (m->no_node || m->names.count || m->master_words.count || m->api_port || m->advertised))
        return error_set(err, E_INVALID,
                         "--no-node, --api-port, --advertise-address, --tls-san and --master-arg "
                         "are for masters, and this is a "
                         "node's token. 'logship token create --master' prints one for a master");
    int rc = machine_open(m, err);
    if (!rc) rc = join_prepare(m, &j, err);
    if (rc || m->checks_only) {
        tls_config_free(j.tls);
        return rc;
    }
    rc = joining_ask(m, &j, &answer, err);
    if (!rc && token->master) rc = join_start_master(m, mp_read_buf(&answer), err);
    if (!rc && j.as_node) rc = joining_start_node(m, &j, mp_read_buf(&answer), err);
    if (!rc && token->master) join_await_being_seen(m, token->address);
    if (!rc) printf("%s has joined the cluster.\n", m->name);
    tls_config_free(j.tls);
    return rc;
}

/* --- logship move --- */

/* Returns whether an interrupted run has already recorded the new address. The query needs no quorum, because a cluster
 * of two masters has none from that point until this master restarts. */
static bool move_is_known(const struct machine *m, const char *master, struct tls_config *tls)
{
    enum { CALL_MS = 5000 };
    buf_auto struct buf answer = BUF_INIT;
    const char *name = master_setup_name(m);
    if (join_call(master, tls, "/logship/masters", (struct str){0}, CALL_MS, &answer, NULL))
        return false;
    mp_each(it, mp_get(mp_read_buf(&answer), "members"))
        if (mp_is(mp_get(it.value, "name"), name))
            return mp_is(mp_get(it.value, "address"), master_setup_peer(m));
    return false;
}

static int move_announce(const struct machine *m, const char *master, struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = master, .as_master = true};
    int rc = master_setup_tls(m, &j.tls, err);
    if (!rc && !move_is_known(m, master, j.tls)) rc = joining_ask(m, &j, &answer, err);
    if (rc == E_BUSY && move_is_known(m, master, j.tls)) rc = 0;
    tls_config_free(j.tls);
    return rc;
}

/* Announces the new address to the other masters. This runs before the restart, because a cluster of two needs this
 * master to commit the change, and because a rejection then leaves the master unchanged. */
static int move_tell_others(const struct machine *m, const struct option_list *others,
                            struct error *err)
{
    int rc = E_CLOSED;
    for (size_t i = 0; rc == E_CLOSED && i < others->count; i++)
        rc = move_announce(m, others->items[i], err);
    if (rc != E_BUSY || others->count > 1) return rc;
    return error_set(
        err, rc,
        "with two masters, both are needed for a quorum, so this one must still run at its old "
        "address. Give the machine both addresses while this command runs. If that is impossible, "
        "run 'logship init --restore' on the other master, and 'logship join' here");
}

#define CLONE_ADVICE                                                                               \
    "Nothing was moved. To use this machine, run 'logship reset' on it, which cleans only the "    \
    "clone, and then 'logship join'"

static int move_check_master(const struct machine *m, const struct option_list *others,
                             struct error *err)
{
    struct port_probe apis[PORT_PROBES_MAX] = {0};
    const size_t count = others->count < COUNT_OF(apis) ? others->count : COUNT_OF(apis);
    const char *name = master_setup_name(m), *address;
    struct tls_config *tls = NULL;
    int rc = master_setup_tls(m, &tls, err);
    if (rc) return rc;
    for (size_t i = 0; i < count; i++) apis[i].address = others->items[i];
    network_probe_ports(apis, count);
    const enum presence presence = presence_of_master(m, tls, apis, count, &address);
    tls_config_free(tls);
    if (presence == PRESENCE_ELSEWHERE)
        return error_set(err, E_CONFLICT,
                         "%s runs at %s, so this machine is a clone. " CLONE_ADVICE, name, address);
    if (presence == PRESENCE_UNKNOWN && count)
        return error_set(
            err, E_CLOSED,
            "no master with a leader responds, so it is not known whether %s runs on another "
            "machine, and "
            "nothing was moved. Start the other masters, or restore the network to them",
            name);
    if (presence == PRESENCE_UNKNOWN || presence == PRESENCE_DOWN_ELSEWHERE)
        print_line(stderr,
                   "warning: %s does not respond at %s. If this machine is a clone, the other "
                   "masters may refuse its data as an older copy. 'logship move' on the original "
                   "then undoes this command",
                   name, address);
    return 0;
}

/* Stops the agent, whose heartbeats would hide those of another one. The masters admit only one agent for a node, so
 * an open question does not stop the command. */
static int move_check_node(const struct machine *m, struct error *err)
{
    struct reset_cluster cluster = {.m = m};
    struct error why = {0};
    reset_cluster_assess(&cluster);
    int rc = service_stop(m, &m->node, err);
    const enum presence presence = rc ? PRESENCE_DOWN : reset_cluster_find_node(&cluster, &why);
    reset_cluster_close(&cluster);
    if (presence == PRESENCE_UNKNOWN)
        print_line(stderr, "warning: %s", error_on_one_line(&why).text);
    if (presence != PRESENCE_ELSEWHERE) return rc;
    return error_set(err, E_CONFLICT,
                     "node %s runs on another machine, so this one is a clone. " CLONE_ADVICE,
                     m->name);
}

static int move_master(struct machine *m, struct error *err)
{
    static struct master_list known;
    const struct option_list *others = &known.apis;
    int rc = master_setup_list_masters(m, false, &known, err);
    if (!rc) rc = machine_find_address(m, others->count ? others->items[0] : NULL, err);
    if (!rc) rc = master_setup_check_new_address(m, err);
    if (!rc) rc = move_check_master(m, others, err);
    if (rc) return rc;
    master_setup_address(m);
    if (others->count) rc = move_tell_others(m, others, err);
    if (!rc) rc = master_setup_certify(m, false, err);
    if (!rc) rc = master_setup_start(m, false, err);
    if (!rc && others->count) join_await_being_seen(m, others->items[0]);
    if (rc || others->count) return rc;
    printf("  this is the only master, so other nodes cannot discover its new address; run "
           "'logship join' again on each of them\n");
    puts("  if the cluster has a standby site, run 'logship site follow' again on each of its "
         "masters");
    return move_announce(m, master_setup_api(m), err);
}

int join_move(struct machine *m, struct error *err)
{
    int rc = machine_open(m, err);
    m->keeps_proxy = true;
    if (!rc && !m->master.exists && !m->node.exists)
        return error_set(
            err, E_NOTFOUND,
            "this machine belongs to no cluster: %s has no options file of a master or node",
            m->config_dir);
    if (!rc && master_setup_follows(m))
        return error_set(err, E_CONFLICT,
                         "a standby master cannot change its address: run 'logship site follow' "
                         "again with a new token, and 'logship site remove' with its old address");
    if (!rc && m->advertised && !m->master.exists)
        return error_set(err, E_INVALID, "--advertise-address is for masters, and this is a node");
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = m->master.exists ? move_master(m, err) : machine_find_address(m, NULL, err);
    if (!rc && !m->master.exists) rc = move_check_node(m, err);
    if (rc || !m->node.exists) return rc;
    if (m->address_is_given || options_file_get(&m->node.options, "--address"))
        options_file_set(&m->node.options, "--address", m->address);
    return m->master.exists ? joining_own_node(m, err) : service_start(m, &m->node, true, err);
}

/* The file in the master's directory that holds the ID of the token with which it was set up. */
#define TOKEN_FILE "follower-token"

/* A repeated command keeps the entries that were copied so far. */
static int standby_prepare_dir(const struct standby_setup *w, struct mp sites, struct error *err)
{
    const struct machine *m = &w->machine;
    const char *dir = master_setup_dir(m, 1);
    mem_auto char *token_file = mem_printf("%s/" TOKEN_FILE, dir);
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf earlier = BUF_INIT;
    if (!files_read_all(token_file, &earlier, NULL) && str_is(buf_str(&earlier), w->token.id))
        return 0;
    f->follows = true;
    int rc = site_view_read(sites, &f->view, err);
    if (!rc) rc = join_clear_dir(m, 1, err);
    if (!rc) rc = files_make_dir(dir, err);
    if (!rc) rc = site_file_save(dir, f, err);
    return rc ? rc : files_update(token_file, str_of(w->token.id), 0600, err);
}

static int standby_start(struct standby_setup *w, struct mp answer, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = service_stop(m, &m->master, err);
    if (!rc) rc = standby_prepare_dir(w, mp_get(answer, "sites"), err);
    if (rc) return rc;
    master_setup_member(m, istr_get(mp_str(mp_get(answer, "cluster"))), 1);
    master_setup_files(m);
    join_take_options(m, answer, true);
    rc = master_setup_save_keys(m, mp_get(answer, "keys"), err);
    if (!rc) rc = master_setup_certify(m, true, err);
    return rc ? rc : master_setup_start(m, false, err);
}

int standby_setup_run(struct standby_setup *w, struct error *err)
{
    struct machine *m = &w->machine;
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = w->token.address,
                        .token = &w->token,
                        .as_master = true,
                        .site = w->site,
                        .leading_site = w->leading_site};
    int rc = machine_open(m, err);
    if (!rc && master_setup_data(m).id)
        return error_set(err, E_EXISTS,
                         "this machine has the data of a voting master. To make it a standby "
                         "master, run 'logship reset' first");
    if (!rc) rc = join_prepare(m, &j, err);
    if (!rc && !m->checks_only) rc = joining_ask(m, &j, &answer, err);
    if (!rc && !m->checks_only) rc = standby_start(w, mp_read_buf(&answer), err);
    if (!rc && !m->checks_only)
        printf("%s follows the cluster as a master of site %s.\n", m->name, w->site);
    tls_config_free(j.tls);
    return rc;
}
