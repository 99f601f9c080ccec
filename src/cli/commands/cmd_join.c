/* `logship join` makes this machine a node or a master of a cluster. `logship move` tells the cluster that the
 * machine's address has changed. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "node/identity/join_call.h"
#include "setup/join/join_steps.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

#include <inttypes.h>
#include <stdio.h>
#include <uv.h>

static const char about_join[] =
    "Join this machine to a cluster and start the required services:\n\n"
    "  logship join TOKEN@ADDRESS\n\n"
    "'logship init' and 'logship token create' print this command. Pass - instead of\n"
    "TOKEN@ADDRESS to read it from standard input. The token determines the machine's role:\n\n"
    "  node.*     A node, which runs pods. It receives its own certificate and renews it.\n"
    "  master.*   A master and a node. The master receives the cluster's keys and data. If it\n"
    "             has the address of a master that lost its disk, it replaces that master.\n\n"
    "The token identifies the cluster's CA, and is sent only to a master with a certificate\n"
    "from that CA. The command first checks the machine. If it is interrupted, run it again.\n"
    "A manually configured node keeps its name, options and pods.";
static const char about_move[] =
    "Update the cluster after this machine's IP address has changed. Run it on a machine that\n"
    "was set up with 'logship init' or 'logship join'. The machine's master gets a certificate\n"
    "for the new address, the other masters and the nodes are notified, and the local master\n"
    "and node agent are restarted. It is safe to run the command again.";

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
    enum { LOOKS = 20, LOOK_MS = 100, CALL_MS = 1000 };
    buf_auto struct buf answer = BUF_INIT;
    const char *name = master_setup_name(m);
    struct tls_config *tls = NULL;
    bool seen = master_setup_tls(m, &tls, NULL) != 0;
    for (int i = 0; !seen && i < LOOKS; i++) {
        if (i) uv_sleep(LOOK_MS);
        if (join_call(other, tls, "/logship/status", (struct str){0}, CALL_MS, &answer, NULL))
            break;
        for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&answer), "masters"));
             mp_iter_next(&it);)
            seen |=
                mp_is(mp_get(it.value, "name"), name) && mp_bool(mp_get(it.value, "serves"), false);
    }
    tls_config_free(tls);
}

static int join_run(struct machine *m, const struct join_token *token, struct error *err)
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

static int cmd_join(int argc, char **argv)
{
    static struct machine m;
    struct join_token token = {0};
    struct error err = {0};
    int words = 0;
    const struct option_row rows[] = {MACHINE_OPTIONS(m)};
    int rc = OPTIONS_PARSE("join", about_join, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = join_read_token(words == 1 ? argv[1] : "", "join", &token, &err);
    if (!rc && token.follower)
        rc = error_set(&err, E_INVALID, "this token is for 'logship follow'");
    if (!rc) rc = machine_checks_take_options(&m, false, &err);
    if (rc) return cli_fail("join", &err) + 1;
    return join_run(&m, &token, &err) ? cli_fail("join", &err) : 0;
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
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&answer), "members")); mp_iter_next(&it);)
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
    return error_set(err, rc,
                     "of two masters both must agree, so this one must run at its old address "
                     "meanwhile: give the machine both addresses for this command. If that cannot "
                     "be: 'logship init --restore' on the other master, and 'logship join' here");
}

static int move_master(struct machine *m, struct error *err)
{
    static struct master_list known;
    const struct option_list *others = &known.apis;
    int rc = master_setup_list_masters(m, false, &known, err);
    if (!rc) rc = machine_find_address(m, others->count ? others->items[0] : NULL, err);
    if (!rc) rc = master_setup_check_new_address(m, err);
    if (rc) return rc;
    master_setup_address(m);
    if (others->count) rc = move_tell_others(m, others, err);
    if (!rc) rc = master_setup_certify(m, false, err);
    if (!rc) rc = master_setup_start(m, false, err);
    if (!rc && others->count) join_await_being_seen(m, others->items[0]);
    if (rc || others->count) return rc;
    printf("  this is the only master, so other nodes cannot ask for its address: 'logship join' "
           "on each again\n");
    puts("  if another site follows this one, run 'logship follow' again on each of its masters");
    return move_announce(m, master_setup_api(m), err);
}

static int move_run(struct machine *m, struct error *err)
{
    int rc = machine_open(m, err);
    m->keeps_proxy = true;
    if (!rc && !m->master.exists && !m->node.exists)
        return error_set(err, E_NOTFOUND, "this machine belongs to no cluster: %s has no options",
                         m->config_dir);
    if (!rc && master_setup_follows(m))
        return error_set(err, E_CONFLICT,
                         "a follower cannot move: run 'logship follow' again with a new token, and "
                         "'logship site remove' with its old address");
    if (!rc && m->advertised && !m->master.exists)
        return error_set(err, E_INVALID, "--advertise-address is for masters, and this is a node");
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = m->master.exists ? move_master(m, err) : machine_find_address(m, NULL, err);
    if (rc || !m->node.exists) return rc;
    if (m->address_is_given || options_file_get(&m->node.options, "--address"))
        options_file_set(&m->node.options, "--address", m->address);
    return m->master.exists ? joining_own_node(m, err) : service_start(m, &m->node, true, err);
}

static int cmd_move(int argc, char **argv)
{
    static struct machine m;
    struct error err = {0};
    const struct option_row rows[] = {
        {.name = "address",
         OPTION_IN(m.address),
         .help = "IP  the new address (default: detected from the routing table)"},
        MACHINE_ADVERTISE_OPTION(m),
        MACHINE_DIR_OPTIONS(m)};
    int rc = OPTIONS_PARSE("move", about_move, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (move_run(&m, &err)) return cli_fail("move", &err);
    printf("%s is at %s now.\n", m.name, machine_public_address(&m));
    return 0;
}

const struct verb verb_join = {.name = "join",
                               .summary = "Join this machine to a cluster as a node or a master",
                               .run = cmd_join};
const struct verb verb_move = {.name = "move",
                               .summary =
                                   "Update the cluster after this machine's IP address has changed",
                               .run = cmd_move};
