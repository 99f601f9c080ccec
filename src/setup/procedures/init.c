#include "setup/procedures/init.h"

#include "base/file_glob.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "net/tls/authority.h"
#include "proto/node/join_token.h"
#include "proto/scalar/address.h"
#include "proto/scalar/timefmt.h"
#include "setup/local/cluster_create.h"
#include "setup/machine/api_address.h"
#include "setup/machine/checks/machine_checks.h"
#include "setup/machine/joining.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_restore.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/range_check.h"
#include "setup/machine/service.h"
#include "setup/machine/tokens.h"
#include "setup/master/master_args.h"
#include "setup/settings/settings_apply.h"
#include "setup/settings/settings_call.h"
#include "setup/settings/settings_start.h"

#include <inttypes.h>
#include <stdio.h>

/* While this file exists, `logship init` may be run again. */
#define UNFINISHED "init-unfinished"

/* Returns the first file in `dir` that matches the glob pattern, or NULL if none does. */
static const char *find_file(const char *dir, const char *pattern)
{
    glob_t found;
    if (!file_glob_find(dir, pattern, &found)) return NULL;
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
    return error_set(err, E_EXISTS,
                     "this machine already has a cluster's data (%s), so nothing was changed. To "
                     "add machines to that cluster, run 'logship token create'; see also --adopt "
                     "and --restore. To start from scratch, run 'logship reset' first",
                     found);
}

static void init_put_given(const struct init_args *w, struct options_file *o)
{
    if (w->pod_ranges) options_file_set(o, "--cluster-cidr", w->pod_ranges);
    if (w->service_ranges) options_file_set(o, "--service-cluster-ip-range", w->service_ranges);
    if (w->legacy_behavior) options_file_set(o, "--legacy-behavior", w->legacy_behavior);
    options_file_merge(o, &w->machine.master_words);
}

/* The values of a repeated option add up if the setting is a list. Otherwise the last one counts. */
static int read_option(const struct option_list *words, enum setting which, struct settings *out,
                       struct error *err)
{
    const struct setting_row *row = &setting_rows[which];
    mem_auto char *option = mem_printf("--%s", row->option);
    buf_auto struct buf text = BUF_INIT;
    bool adds_up = !(row->traits & SETTING_IS_FILE) &&
                   (row->shape == SETTING_AS_LIST || row->shape == SETTING_AS_LINES);
    for (size_t i = 0; i + 1 < words->count; i++) {
        if (strcmp(words->items[i], option) != 0) continue;
        if (!adds_up) buf_clear(&text);
        if (text.len) buf_putc(&text, row->shape == SETTING_AS_LINES ? '\n' : ',');
        buf_puts(&text, words->items[i + 1]);
    }
    return text.len ? settings_read_option(out, which, text.data, err) : 0;
}

/* `given` holds the master's options from the command line. The file's MTU becomes m->mtu. */
static int init_settings_read(struct machine *m, const char *path, const struct options_file *given,
                              bool is_new_cluster, struct settings_manifest *out, struct error *err)
{
    settings_auto struct settings options = {0};
    int rc = settings_manifest_read(path, out, err);
    for (enum setting which = 0; !rc && which < SETTING_COUNT; which++)
        rc = read_option(&given->words, which, &options, err);
    if (!rc)
        rc = settings_start_check(out, &options, options_file_get(given, "--" LEGACY_KEY),
                                  is_new_cluster, err);
    if (rc || !(settings_manifest_keys(out) & setting_bit(SETTING_NODE_MTU))) return rc;
    unsigned mtu = (unsigned)settings_number(&out->values, SETTING_NODE_MTU);
    if (m->mtu && m->mtu != mtu)
        return error_set(err, E_CONFLICT, "--mtu contradicts node-mtu in %s; remove one of them",
                         out->name);
    m->mtu = mtu;
    return 0;
}

int init_read_settings(struct init_args *w, struct error *err)
{
    const struct config_section section = {w->machine.new_config, "master", master_rows};
    struct option_list configured = {0};
    struct options_file given = {0};
    int rc = config_section_put_words(&section, &configured, err);
    options_file_merge(&given, &configured);
    mem_free((void *)configured.items);
    init_put_given(w, &given);
    if (!rc)
        rc = init_settings_read(&w->machine, w->settings_path, &given, !w->backup, &w->settings,
                                err);
    options_file_free(&given);
    return rc;
}

static void init_set_options(struct init_args *w)
{
    struct options_file *o = &w->machine.master.options;
    struct option_list from_file = {0};
    /* A restored master that has its former options also has the cluster's ranges. */
    settings_start_put_words(&w->settings, !w->backup || !o->words.count, &from_file);
    master_setup_files(&w->machine);
    options_file_merge(o, &from_file);
    machine_config_merge(&w->machine, &w->machine.master, o, &(struct option_list){0});
    mem_free((void *)from_file.items);
    init_put_given(w, o);
    range_check_read_options(&w->machine);
    const char *network = w->settings.values.of[SETTING_POD_NETWORK];
    w->machine.ranges.has_network_plugin =
        str_is(str_of(network ? network : options_file_get(o, "--pod-network")), "external");
}

static int init_apply_settings(const struct init_args *w, struct error *err)
{
    const struct access_options access = master_setup_access(&w->machine);
    if (!w->settings_path) return 0;
    if (!w->backup)
        return settings_manifest_apply(&access, &w->settings, SETTINGS_NEW_CLUSTER, err);
    int rc = settings_manifest_apply(&access, &w->settings,
                                     w->yes ? SETTINGS_CONFIRMED : SETTINGS_ASK, err);
    mem_auto char *apply = printable_command("logship settings apply -f %s", w->settings_path);
    return rc ? error_wrap(err, rc, "the cluster is restored, but still needs '%s'", apply) : 0;
}

static struct address_change init_address_change(const struct init_args *w)
{
    return (struct address_change){.address = w->floating ? w->floating : w->balancer,
                                   .floating = w->floating != NULL,
                                   .added = w->machine.names,
                                   .unchecked = true};
}

static int init_print_tokens(const struct init_args *w, struct error *err)
{
    const struct address_change change = init_address_change(w);
    const struct access_options access = master_setup_access(&w->machine);
    session_auto struct session *s = NULL;
    int rc = session_open(&access, "logship-init", &s, err);
    if (!rc && w->backup && !change.address)
        rc = api_address_restored(s, access.kubeconfig, master_setup_option(&w->machine, "--id"),
                                  err);
    if (!rc && (change.address || change.added.count)) rc = api_address_init(s, &change, err);
    if (!rc) printf("\nTo add a node, run this on its machine within 24 hours:\n");
    if (!rc) rc = tokens_create(s, "node", NODE_TOKEN_S, "  ", err);
    if (!rc && w->masters > 1)
        printf("To add a master, run one of these on its machine within 15 minutes; each works "
               "once:\n");
    for (unsigned i = 1; !rc && i < w->masters; i++)
        rc = tokens_create(s, "master", MASTER_TOKEN_S, "  ", err);
    if (!rc) printf("For more tokens:  logship token create   # add --master for a master\n");
    return rc;
}

static int init_start(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = master_setup_certify(m, true, err);
    if (!rc) rc = master_setup_start(m, true, err);
    if (rc) return rc;
    /* Later starts use --join. Without it, the master would start a new cluster if its disk were not mounted. */
    options_file_set(&m->master.options, "--join", NULL);
    rc = service_save(m, &m->master, err);
    if (rc) return rc;
    /* A restore is finished even if the settings fail, because repeating it would discard what was written since. */
    struct error refusal = {0};
    const struct access_options access = master_setup_access(m);
    int refused = init_apply_settings(w, &refusal);
    if (!refused || w->backup) {
        if (!m->no_node) rc = joining_own_node(m, err);
        if (!rc && !w->settings.legacy_behavior && !master_setup_option(m, "--legacy-behavior"))
            settings_call_note_legacy(&access);
        if (!rc) rc = init_print_tokens(w, err);
    }
    return rc || !refused ? rc : error_set(err, refused, "%s", refusal.text);
}

/* A master that is running already may hold the floating address itself, so the address is not probed then. */
static int init_check_address(const struct init_args *w, struct error *err)
{
    const struct address_change change = init_address_change(w);
    return api_address_check(&change, !service_runs(&w->machine, &w->machine.master), err);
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
    rc = machine_config_check(&m->master, &m->master.options, err);
    if (!rc) rc = machine_config_check_node(m, err);
    if (!rc) rc = init_check_address(w, err);
    if (!rc) rc = machine_checks_for_init(m, false, err);
    if (rc || m->checks_only) return rc;
    rc = machine_lock(m, err);
    if (!rc) rc = files_replace(machine_file(m, UNFINISHED), "", 0, 0600, true, err);
    if (!rc) rc = master_setup_make_keys(m, err);
    if (!rc) rc = init_start(w, err);
    if (!rc)
        printf("Set up backups with 'logship backup schedule'. Until then, keep a copy of %s in a "
               "safe place.\n",
               m->config_dir);
    return rc ? rc : files_remove(machine_file(m, UNFINISHED), err);
}

static int init_check_keys(const struct machine *m, const char *remedy, struct error *err)
{
    static const char *const options[] = {"--ca", "--ca-key", "--account-key", "--seal-key"};
    authority_auto struct authority a = {0};
    for (size_t i = 0; i < COUNT_OF(options); i++)
        if (!files_exists(master_setup_option(m, options[i])))
            return error_set(err, E_NOTFOUND, "%s is missing, so nothing was changed. %s",
                             master_setup_option(m, options[i]), remedy);
    return authority_load(&a, master_setup_option(m, "--ca"), master_setup_option(m, "--ca-key"),
                          err);
}

static int init_check_api_address(const struct machine *m, struct error *err)
{
    const char *api = master_setup_option(m, "--api");
    struct ip own = {0};
    if (!api || !m->address_is_given || address_is_wildcard(api) ||
        !ip_parse(address_host(api), &own) || ip_equal(own, m->ip))
        return 0;
    return error_set(err, E_INVALID,
                     "the master listens at %s, not at --address %s. To change its address, adopt "
                     "it first and then run 'logship move'",
                     api, m->address);
}

static int init_adopt(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    if (!m->master.exists)
        return error_set(err, E_NOTFOUND,
                         "%s is missing, so this machine has no master to adopt. On a manually "
                         "configured node, run 'logship join' instead",
                         machine_file(m, "master"));
    init_set_options(w);
    int rc = machine_find_address(m, NULL, err);
    if (!rc)
        rc = init_check_keys(
            m, "Copy the cluster's file to that path, because an adopted master needs all keys",
            err);
    if (!rc) rc = init_check_api_address(m, err);
    if (!rc) rc = machine_config_check(&m->master, &m->master.options, err);
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = master_setup_certify(m, false, err);
    if (!rc && !service_runs(m, &m->master) && machine_check_port(m, m->api_port, NULL)) {
        printf(
            "The master was not started by Logship's service. Restart it with the options in %s.\n",
            machine_file(m, "master"));
        return service_save(m, &m->master, err);
    }
    if (!rc) rc = master_setup_start(m, false, err);
    if (!rc)
        printf(
            "Continue with the next master. When all are done, 'logship token create' prints the\n"
            "command that gives a node a certificate of its own.\n");
    return rc;
}

static int init_restore(struct init_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    struct restore_result restored;
    char when[TIME_TEXT];
    int rc = machine_find_address(m, NULL, err);
    if (!rc && config_has(m->new_config, "master", NULL)) rc = master_setup_try_options(m, err);
    if (!rc) rc = machine_config_check_node(m, err);
    if (!rc) rc = init_check_address(w, err);
    if (!rc) rc = machine_checks_for_init(m, true, err);
    if (rc || m->checks_only) return rc;
    rc = master_fetch_backup(m, &w->fetch, &w->backup, err);
    init_set_options(w);
    if (!rc)
        rc = init_check_keys(
            m, "Restore your saved copy of a master's " MACHINE_CONFIG_DIR " there", err);
    if (!rc) machine_checks_for_restored_options(m);
    if (!rc) rc = machine_lock(m, err);
    if (!rc) rc = master_restore_data(m, w->backup, w->fetch.branch, &restored, err);
    master_fetch_discard(m);
    if (!rc) rc = service_stop(m, &m->master, err);
    if (rc) return rc;
    time_format_ms(restored.info.time_ms, when);
    printf("  restored all changes up to revision %" PRIu64 " of %s\n", restored.info.revision,
           when);
    printf("  keep the old masters stopped until they join again; a majority of them would form a "
           "second cluster\n");
    restore_print_notes(&restored);
    m->no_node = m->no_node || (m->master.exists && !m->node.exists);
    if (options_file_get(&m->node.options, "--address"))
        options_file_set(&m->node.options, "--address", m->address);
    master_setup_member(m, restored.info.cluster, restored.ids[0]);
    return init_start(w, err);
}

int init_run(struct init_args *w, struct error *err)
{
    int rc = machine_open(&w->machine, err);
    if (rc) return rc;
    machine_config_warn_unused(&w->machine, true, !w->machine.no_node && !w->adopts);
    return w->adopts ? init_adopt(w, err) : w->backup ? init_restore(w, err) : init_found(w, err);
}
