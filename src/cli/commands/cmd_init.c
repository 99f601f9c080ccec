/* logship init: this machine becomes the first master of a cluster. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "cli/cluster/cluster_create.h"
#include "cli/machine/joining.h"
#include "cli/machine/master_setup.h"
#include "cli/machine/service.h"
#include "cli/machine/tokens.h"
#include "master/backup/restore.h"
#include "master/keys/seal_key.h"
#include "master/members/key_check.h"
#include "net/http_client/http_client.h"
#include "net/tls/authority.h"
#include "node/identity/join_call.h"
#include "proto/scalar/timefmt.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#define UNFINISHED "init-unfinished" /* while this file is there, the command may be repeated */

static const char about[] =
    "Begins a cluster on this machine: makes its keys, starts a master and a node, writes an\n"
    "administrator's kubeconfig, and prints the commands with which other machines join.\n"
    "  logship init                 one master; more can join at any time\n"
    "  logship init --masters 3     also prints the commands for two more masters\n"
    "A machine that has data is refused. If the command is interrupted, repeat it.\n"
    "\n"
    "  logship init --adopt         on each master of a cluster that was set up by hand, one "
    "after\n"
    "                               the other: from then on it is like one of 'logship init'\n"
    "  logship init --restore PATH  when most masters are lost: this machine becomes the only\n"
    "                               master, with the data of a backup or of its own directory,\n"
    "                               and the keys in " MACHINE_CONFIG_DIR "\n"
    "\n"
    "'logship up' makes a whole cluster on one machine instead, to try things out.";

struct init_args {
    struct machine machine;
    const char *pod_ranges, *service_ranges, *backup;
    unsigned masters;
    bool adopts;
};

/* The first file that matches, or NULL. */
static const char *find_file(const char *dir, const char *pattern)
{
    mem_auto char *whole = mem_printf("%s/%s", dir, pattern);
    glob_t found;
    if (glob(whole, 0, NULL, &found)) return NULL;
    const char *first = istr_of(found.gl_pathv[0]);
    globfree(&found);
    return first;
}

static int init_check_empty(const struct machine *m, struct error *err)
{
    const char *found = m->master.exists ? machine_file(m, "master")
                        : m->node.exists ? machine_file(m, "node")
                                         : find_file(m->config_dir, "seal.key");
    if (!found) found = find_file(m->data_dir, "*/identity");
    if (!found) found = find_file(m->data_dir, "*/masters");
    if (!found || files_exists(machine_file(m, UNFINISHED))) return 0;
    return error_set(
        err, E_EXISTS,
        "this machine has data of a cluster (%s), so nothing was changed. 'logship token "
        "create' lets more machines in; see also --adopt and --restore. To begin anew, "
        "stop master and node, and delete %s and %s",
        found, m->config_dir, m->data_dir);
}

static void init_set_options(struct init_args *w)
{
    struct options_file *o = &w->machine.master.options;
    master_setup_files(&w->machine);
    if (w->pod_ranges) options_file_set(o, "--cluster-cidr", w->pod_ranges);
    if (w->service_ranges) options_file_set(o, "--service-cluster-ip-range", w->service_ranges);
    options_file_merge(o, &w->machine.master_words);
}

static int init_print_tokens(const struct init_args *w, struct error *err)
{
    const struct access_options access = {
        .kubeconfig = master_setup_option(&w->machine, "--admin-kubeconfig")};
    struct session *s = NULL;
    int rc = session_open(&access, "logship-init", &s, err);
    if (!rc) printf("\nOn each machine that is to be a node, within 24 hours:\n");
    if (!rc) rc = tokens_create(s, false, NODE_TOKEN_S, "  ", err);
    if (!rc && w->masters > 1)
        printf("On each further master one of these, within 15 minutes; each works once:\n");
    for (unsigned i = 1; !rc && i < w->masters; i++)
        rc = tokens_create(s, true, MASTER_TOKEN_S, "  ", err);
    if (!rc) printf("For more:  logship token create [--master]\n");
    session_close(s);
    return rc;
}

static int init_start(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = master_setup_certify(m, true, err);
    if (!rc) rc = master_setup_start(m, true, err);
    if (rc) return rc;
    /* For its next start: without this, it would begin a new cluster if its disk is not mounted. */
    options_file_set(&m->master.options, "--join", NULL);
    rc = service_save(m, &m->master, err);
    if (!rc && !m->no_node) rc = joining_own_node(m, err);
    return rc ? rc : init_print_tokens(w, err);
}

static int init_found(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    const char *begun = master_setup_option(m, "--cluster");
    char cluster[37];
    int rc = init_check_empty(m, err);
    if (!rc) rc = machine_find_address(m, NULL, err);
    if (rc) return rc;
    cluster_make_id(cluster);
    master_setup_member(m, begun ? begun : cluster, 1);
    init_set_options(w);
    rc = master_setup_check(m, err);
    if (!rc) rc = master_setup_check_ports(m, err);
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = files_replace(machine_file(m, UNFINISHED), "", 0, 0600, true, err);
    if (!rc) rc = master_setup_make_keys(m, err);
    if (!rc) rc = init_start(w, err);
    if (!rc) printf("Keep a copy of %s in a safe place: backups have no keys.\n", m->config_dir);
    return rc ? rc : files_remove(machine_file(m, UNFINISHED), err);
}

static int init_check_keys(const struct machine *m, const char *cure, struct error *err)
{
    static const char *const options[] = {"--ca", "--ca-key", "--account-key", "--seal-key"};
    authority_auto struct authority a = {0};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (!files_exists(master_setup_option(m, options[i])))
            return error_set(err, E_NOTFOUND, "%s is missing, so nothing was changed. %s",
                             master_setup_option(m, options[i]), cure);
    return authority_load(&a, master_setup_option(m, "--ca"), master_setup_option(m, "--ca-key"),
                          err);
}

static int init_adopt(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    if (!m->master.exists)
        return error_set(err, E_NOTFOUND,
                         "%s is missing, so this is no master. A node that was set up by hand gets "
                         "its certificate by 'logship join'",
                         machine_file(m, "master"));
    init_set_options(w);
    int rc = machine_find_address(m, NULL, err);
    if (!rc)
        rc = init_check_keys(m, "Copy the cluster's there: every master needs all keys from now on",
                             err);
    if (!rc) rc = master_setup_check(m, err);
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = master_setup_certify(m, false, err);
    if (!rc && !service_runs(m, &m->master) && machine_check_port(m, m->api_port, NULL)) {
        printf("Something else has started the master. Restart it with the options in %s.\n",
               machine_file(m, "master"));
        return service_save(m, &m->master, err);
    }
    if (!rc) rc = master_setup_start(m, false, err);
    if (!rc)
        printf("Go on with the next master. When all are done, 'logship token create' prints the\n"
               "command that gives a node a certificate of its own.\n");
    return rc;
}

static int refuse_seal_key(const char *file, struct error *err)
{
    return error_set(
        err, E_CONFLICT,
        "%s lacks the key that encrypts the Secrets of this backup: put back the one of that time",
        file);
}

static int init_check_backup(const struct machine *m, const struct backup_info *info,
                             struct error *err)
{
    const char *cluster = master_setup_option(m, "--cluster"),
               *file = master_setup_option(m, "--seal-key");
    struct seal_file seal;
    if (cluster && strcmp(cluster, info->cluster) != 0)
        return error_set(err, E_CONFLICT,
                         "this is of cluster %s, but the machine belongs to cluster %s",
                         info->cluster, cluster);
    int rc = seal_key_read(file, true, &seal, err);
    if (rc || !fingerprint_is_set(&info->seal_key)) return rc;
    for (unsigned i = 0; i < seal.keys.count; i++) {
        struct fingerprint key = fingerprint_of(
            (struct str){(const char *)seal.keys.keys[i], SEAL_KEY_BYTES}, info->cluster);
        if (fingerprint_equal(&key, &info->seal_key)) return 0;
    }
    return refuse_seal_key(file, err);
}

/* For a backup that does not say which key it needs. */
static int init_check_secrets(void *machine, struct world *restored, struct error *err)
{
    const char *file = master_setup_option(machine, "--seal-key");
    struct seal_file seal;
    int rc = seal_key_read(file, true, &seal, err);
    if (rc || key_check_secrets(restored, seal_opens, &seal.keys) != EVIDENCE_STAYS_CLOSED)
        return rc;
    return refuse_seal_key(file, err);
}

/* A backup is checked before the master stops; the master's own directory can only be read after that. */
static int init_restore_data(struct machine *m, const char *path, struct restore_result *out,
                             struct error *err)
{
    struct backup_source from;
    mem_auto char *mark = mem_printf("%s/%s", path, BACKUP_FILE),
                  *identity = mem_printf("%s/identity", path);
    int rc = files_exists(mark) || !files_exists(identity) ? 0 : service_stop(m, &m->master, err);
    if (!rc) rc = backup_source_open(&from, path, err);
    if (rc) return rc;
    struct restore_options options = {.into = m->data_dir,
                                      .alone = true,
                                      .now_ms = (int64_t)time(NULL) * 1000,
                                      .check = init_check_secrets,
                                      .ctx = m};
    for (uint64_t id = 1; id <= options.last_master + SOURCE_MASTERS; id++)
        if (files_exists(master_setup_dir(m, id))) options.last_master = id;
    rc = init_check_backup(m, &from.info, err);
    if (!rc) rc = restore_masters(&from, &options, out, err);
    backup_source_close(&from);
    return rc;
}

/* The new master refuses the old ones, but a majority of these would go on as a second cluster. */
static int init_check_old_masters(const struct machine *m, struct buf *others, struct error *err)
{
    enum { CALL_MS = 4000 };
    buf_auto struct buf answer = BUF_INIT, running = BUF_INIT;
    struct option_list all = {0};
    struct tls_config *tls = NULL;
    size_t count = 0;
    master_setup_list_masters(m, true, &all, NULL);
    int rc = tls_config_client(&tls, master_setup_option(m, "--ca"), err);
    for (size_t i = 0; !rc && i < all.count; i++) {
        const char *api = all.items[i];
        if (str_is(address_host(api), m->address)) continue;
        buf_printf(others, "%s%s", others->len ? ", " : "", api);
        bool matters = count + all.count - i > all.count / 2; /* a lost one costs the whole wait */
        if (matters && !join_call(api, tls, JOIN_PATH, (struct str){0}, CALL_MS, &answer, NULL))
            buf_printf(&running, "%s%s", count++ ? ", " : "", api);
    }
    if (count > all.count / 2)
        rc = error_set(err, E_CONFLICT,
                       "a majority of the masters runs (%s) and would go on as a second cluster, "
                       "so nothing was changed. To go back to the backup, stop them first. To "
                       "replace only this master: 'logship join'",
                       running.data);
    tls_config_free(tls);
    mem_free((void *)all.items);
    return rc;
}

static int init_restore(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    struct restore_result restored;
    buf_auto struct buf others = BUF_INIT;
    char when[TIME_TEXT];
    init_set_options(w);
    int rc = machine_find_address(m, NULL, err);
    if (!rc)
        rc = init_check_keys(m, "Put your copy of a master's " MACHINE_CONFIG_DIR " there", err);
    if (!rc) rc = master_setup_check_ports(m, err);
    if (!rc) rc = init_check_old_masters(m, &others, err);
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = init_restore_data(m, w->backup, &restored, err);
    if (!rc) rc = service_stop(m, &m->master, err);
    if (rc) return rc;
    time_format_ms(restored.info.time_ms, when);
    printf("  restored all changes up to revision %" PRIu64 " of %s\n", restored.info.revision,
           when);
    if (others.len)
        printf("  keep the earlier masters (%s) stopped until they join again: a majority of them "
               "would be a second cluster\n",
               others.data);
    m->no_node = m->no_node || (m->master.exists && !m->node.exists);
    if (options_file_get(&m->node.options, "--address"))
        options_file_set(&m->node.options, "--address", m->address);
    master_setup_member(m, restored.info.cluster, restored.ids[0]);
    return init_start(w, err);
}

static int cmd_init(int argc, char **argv)
{
    enum { MASTERS_MOST = 9 };
    static struct init_args w;
    struct error err = {0};
    const struct option_row rows[] = {
        {"masters", OPTION_IN(w.masters),
         "N  how many there are to be, for the commands that it prints (default: 1)", false},
        {"cluster-cidr", OPTION_IN(w.pod_ranges),
         "CIDR[,CIDR]  addresses of pods (default: 10.244.0.0/16)", false},
        {"service-cluster-ip-range", OPTION_IN(w.service_ranges),
         "CIDR[,CIDR]  addresses of Services (default: 10.96.0.0/12)", false},
        MACHINE_OPTIONS(w.machine),
        {"adopt", OPTION_IN(w.adopts), "take over this machine's master, which was set up by hand",
         false},
        {"restore", OPTION_IN(w.backup), "PATH  a backup, or the directory of a master", false},
    };
    int rc = OPTIONS_PARSE("init", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    const struct machine *m = &w.machine;
    if (w.masters > MASTERS_MOST)
        rc = error_set(&err, E_INVALID, "a cluster has at most %d masters", MASTERS_MOST);
    if (w.adopts && (w.backup || w.masters || w.pod_ranges || w.service_ranges || m->api_port ||
                     m->no_node || m->name || m->node_words.count))
        rc = error_set(&err, E_INVALID,
                       "--adopt leaves the master as it is, and sets no node up: of the other "
                       "options it takes --address, --tls-san, --master-arg and the directories");
    if (rc) return cli_fail("init", &err) + 1;
    rc = machine_open(&w.machine, &err);
    if (!rc)
        rc = w.adopts   ? init_adopt(&w, &err)
             : w.backup ? init_restore(&w, &err)
                        : init_found(&w, &err);
    return rc ? cli_fail("init", &err) : 0;
}

const struct verb verb_init = {"init", "begins a cluster of several machines on this one",
                               cmd_init};
