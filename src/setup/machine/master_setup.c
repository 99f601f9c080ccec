#include "setup/machine/master_setup.h"

#include "actors/admission/addresses/service_range.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "client/session.h"
#include "history/sites/site_file.h"
#include "master/keys/key_change.h"
#include "master/keys/key_transfer.h"
#include "master/keys/renewal.h"
#include "node/identity/join_call.h"
#include "proto/node/join_token.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/service.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

enum { MASTER_CALL_MS = 5000, MASTER_START_S = 600 };

const char *master_setup_option(const struct machine *m, const char *name)
{
    const char *value = options_file_get(&m->master.options, name);
    return value ? istr_of(value) : NULL;
}

static const char *at_port(const struct machine *m, unsigned port)
{
    mem_auto char *address = address_join(str_of(m->address), port);
    return istr_of(address);
}

const char *master_setup_public(const struct machine *m, unsigned port)
{
    mem_auto char *address = address_join(str_of(machine_public_address(m)), port);
    return istr_of(address);
}

const char *master_setup_api(const struct machine *m)
{
    return at_port(m, m->api_port);
}

struct access_options master_setup_access(const struct machine *m)
{
    return (struct access_options){.kubeconfig = master_setup_option(m, "--admin-kubeconfig"),
                                   .server = istr_printf("https://%s", master_setup_api(m)),
                                   .proxy = ACCESS_PROXY_IGNORED};
}

const char *master_setup_dir(const struct machine *m, uint64_t id)
{
    return istr_printf("%s/m%" PRIu64, m->data_dir, id);
}

/* Returns the ID of the machine's master, or 0 if it follows another site. A switch or promotion gives a master a new
 * ID, which only its directory knows. */
static uint64_t current_id(const struct machine *m)
{
    const char *dir = master_setup_option(m, "--dir");
    mem_auto struct site_file *site = mem_new(struct site_file);
    uint64_t id = options_file_number(&m->master.options, "--id");
    if (!dir || site_file_load(dir, site, NULL)) return id;
    return site->follows ? 0 : site->id ? site->id : id;
}

bool master_setup_follows(const struct machine *m)
{
    return master_setup_option(m, "--id") && !current_id(m);
}

const char *master_setup_name(const struct machine *m)
{
    return master_setup_follows(m) ? "follower" : istr_printf("m%" PRIu64, current_id(m));
}

struct master_data master_setup_data(const struct machine *m)
{
    const struct store_options options = {
        .dir = master_setup_option(m, "--dir"), .check_only = true, .read_only = true};
    bool has_data = options.dir && files_exists(istr_printf("%s/identity", options.dir));
    struct master_data d = {.id = has_data ? current_id(m) : 0};
    struct stale_disk_evidence evidence;
    struct store *s;
    if (!d.id || store_open(&s, &options, NULL)) return d;
    d.stale = !store_stale_disk_get(s, &evidence, NULL) && evidence.refused == STALE_DISK_PROVED;
    store_close(s);
    if (store_open(&s, &(struct store_options){.dir = options.dir, .read_only = true}, NULL))
        return d;
    d.index = store_committed_get(s);
    if (store_term_at(s, d.index, &d.term, NULL)) d.index = 0;
    store_close(s);
    return d;
}

int master_setup_list_masters(const struct machine *m, bool with_own, struct master_list *out,
                              struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const char *file = master_setup_option(m, "--admin-kubeconfig"), *own = master_setup_name(m),
               *name;
    if (!file)
        return error_set(err, E_INVALID,
                         "this master was configured manually; run 'logship init --adopt' first");
    struct kubeconfig *files = kubeconfig_new();
    int rc = text_file_read(file, &text, err);
    if (!rc) rc = kubeconfig_add(files, buf_str(&text), file, err);
    for (size_t i = 0; !rc && (name = kubeconfig_context(files, i)); i++) {
        struct kube_access access;
        struct server_url url;
        uint64_t number;
        if (strcmp(name, SHARED_CONTEXT) == 0) continue;
        if (*name && str_to_u64(str_of(name + 1), &number) && number > out->last_id)
            out->last_id = number;
        if ((with_own || strcmp(name, own) != 0) &&
            !kubeconfig_choose(files, &(struct kube_choice){.context = name}, &access, NULL) &&
            access.server && !server_url_parse(access.server, &url, NULL))
            option_list_add(&out->apis, istr_of(url.address));
    }
    kubeconfig_free(files);
    return rc;
}

const char *master_setup_peer(const struct machine *m)
{
    const struct option_list *words = &m->master.options.words;
    for (size_t i = 0; i + 1 < words->count; i++)
        if (strcmp(words->items[i], "--peer") == 0 &&
            str_is(address_host(words->items[i + 1]), machine_public_address(m)))
            return istr_of(words->items[i + 1]);
    return master_setup_public(m, MACHINE_PEER_PORT);
}

void master_setup_files(struct machine *m)
{
    static const char *const files[][2] = {{"--ca", "ca.crt"},
                                           {"--ca-key", "ca.key"},
                                           {"--cert", "master.pem"},
                                           {"--key", "master.pem"},
                                           {"--seal-key", "seal.key"},
                                           {"--account-key", "accounts.key"},
                                           {"--admin-kubeconfig", "admin.conf"}};
    for (size_t i = 0; i < COUNT_OF(files); i++)
        if (!str_of(master_setup_option(m, files[i][0])).n)
            options_file_set(&m->master.options, files[i][0], machine_file(m, files[i][1]));
    options_file_set(&m->master.options, "--manage-keys", NULL);
    /* The masters exchange their API addresses themselves. */
    options_file_remove(&m->master.options, "--api-of");
}

static void set_advertised(struct machine *m)
{
    if (m->advertised)
        options_file_set(&m->master.options, "--advertise-address", m->advertised);
    else
        options_file_remove(&m->master.options, "--advertise-address");
}

void master_setup_member(struct machine *m, const char *cluster, uint64_t id)
{
    struct options_file *o = &m->master.options;
    mem_auto char *number = mem_printf("%" PRIu64, id);
    options_file_set(o, "--cluster", cluster);
    options_file_set(o, "--id", number);
    options_file_remove(o, "--name");
    options_file_remove(o, "--join");
    options_file_set(o, "--dir", master_setup_dir(m, id));
    options_file_set(o, "--peer", master_setup_peer(m));
    options_file_set(o, "--node-port-of", master_setup_public(m, MACHINE_NODE_PORT));
    options_file_set(o, "--node", at_port(m, MACHINE_NODE_PORT));
    options_file_set(o, "--api", master_setup_api(m));
    set_advertised(m);
}

void master_setup_address(struct machine *m)
{
    struct option_list *words = &m->master.options.words;
    const char *node = master_setup_option(m, "--node"),
               *advertised = master_setup_option(m, "--advertise-address");
    struct str old = address_host(node ? node : "");
    bool is_anywhere = node && address_is_wildcard(node);
    for (size_t i = 1; i < words->count; i++) {
        const char *word = words->items[i], *option = words->items[i - 1];
        bool is_public = strcmp(option, "--peer") == 0 || strcmp(option, "--node-port-of") == 0;
        bool is_own = is_public && advertised ? str_is(address_host(word), advertised)
                                              : !is_anywhere && str_eq(address_host(word), old);
        if (!is_own || !strchr(word, ':')) continue;
        words->items[i] =
            address_with_host(word, str_of(is_public ? machine_public_address(m) : m->address));
        mem_free((char *)word);
    }
    set_advertised(m);
}

int master_setup_try_options(const struct machine *m, struct error *err)
{
    struct machine trial = *m;
    trial.master.options = (struct options_file){.variable = m->master.options.variable};
    master_setup_member(&trial, "trial", 1);
    master_setup_files(&trial);
    machine_config_merge(m, &m->master, &trial.master.options, &m->master_words);
    int rc = machine_config_check(&m->master, &trial.master.options, err);
    options_file_free(&trial.master.options);
    return rc;
}

static int check_free_ports(const struct machine *m, struct error *err)
{
    int rc = machine_check_port(m, m->api_port, err);
    if (!rc) rc = machine_check_port(m, MACHINE_PEER_PORT, err);
    return rc ? rc : machine_check_port(m, MACHINE_NODE_PORT, err);
}

int master_setup_check_ports(const struct machine *m, struct error *err)
{
    int rc = service_runs(m, &m->master) ? 0 : check_free_ports(m, err);
    return rc ? rc : nat_check(m, err);
}

int master_setup_check_new_address(const struct machine *m, struct error *err)
{
    const char *api = master_setup_option(m, "--api"), *node = master_setup_option(m, "--node");
    bool stays = !api || !node || address_is_wildcard(api) || address_is_wildcard(node) ||
                 str_is(address_host(api), m->address) || str_is(address_host(node), m->address);
    int rc = stays ? 0 : check_free_ports(m, err);
    return rc ? rc : nat_check(m, err);
}

/* --- Keys --- */

static int save_seal_keys(const struct machine *m, struct str text, struct error *err)
{
    struct seal_file seal;
    int rc = seal_list_parse(text, &seal, err);
    return rc ? rc : seal_key_save(master_setup_option(m, "--seal-key"), &seal, err);
}

static int save_account_keys(const struct machine *m, struct str text, struct error *err)
{
    return files_update(master_setup_option(m, "--account-key"), text, 0600, err);
}

static int make_authority(const struct machine *m, struct str text, struct error *err)
{
    key_list_auto struct key_list made = {0};
    buf_auto struct buf certificate = BUF_INIT, key = BUF_INIT;
    int rc = key_list_read(&made, text, err);
    key_list_put_certificates(&made, &certificate);
    key_list_put_keys(&made, &key);
    if (!rc) rc = files_update(master_setup_option(m, "--ca"), buf_str(&certificate), 0644, err);
    return rc ? rc : files_update(master_setup_option(m, "--ca-key"), buf_str(&key), 0600, err);
}

int master_setup_make_keys(const struct machine *m, struct error *err)
{
    static const struct {
        const char *option;
        int (*save)(const struct machine *m, struct str text, struct error *err);
    } kinds[KEY_KINDS] = {[KEYS_AUTHORITY] = {.option = "--ca-key", .save = make_authority},
                          [KEYS_ACCOUNT] = {.option = "--account-key", .save = save_account_keys},
                          [KEYS_SEAL] = {.option = "--seal-key", .save = save_seal_keys}};
    int rc = 0;
    for (unsigned kind = 0; !rc && kind < KEY_KINDS; kind++) {
        buf_auto struct buf text = BUF_INIT;
        if (files_exists(master_setup_option(m, kinds[kind].option))) continue;
        key_change_generate((enum key_kind)kind, &text);
        rc = kinds[kind].save(m, buf_str(&text), err);
    }
    return rc;
}

int master_setup_save_keys(const struct machine *m, struct mp keys, struct error *err)
{
    const struct key_files files = {.ca = master_setup_option(m, "--ca"),
                                    .ca_key = master_setup_option(m, "--ca-key"),
                                    .account_key = master_setup_option(m, "--account-key"),
                                    .seal_key = master_setup_option(m, "--seal-key")};
    return key_transfer_save(&files, keys, err);
}

static int issue_first(const struct machine *m, const struct authority *a, struct key_list *own,
                       struct error *err)
{
    static const char *const groups[] = {"system:masters", NULL};
    const char *given = master_setup_option(m, "--service-cluster-ip-range");
    struct ip_range ranges[2] = {service_range_default};
    char services[2][IP_TEXT];
    unsigned count = 1;
    struct option_list names = {0};
    if (given && !service_ranges_parse(str_of(given), ranges, &count))
        return error_set(err, E_INVALID, "--service-cluster-ip-range %s is not a valid range",
                         given);
    option_list_add(&names, m->address);
    if (m->advertised) option_list_add(&names, m->advertised);
    option_list_add(&names, m->name);
    for (size_t i = 0; i < m->names.count; i++) option_list_add(&names, m->names.items[i]);
    for (const char *const *usual = master_usual_names; *usual; usual++)
        option_list_add(&names, *usual);
    for (unsigned i = 0; i < count; i++)
        option_list_add(&names,
                        ip_text(ip_range_at(ranges[i], SERVICE_PLACE_MASTERS), services[i]));
    mem_auto char *name = mem_printf("logship-master-%s", master_setup_option(m, "--id"));
    int rc = authority_issue(
        a,
        &(struct pki_request){.common_name = name, .organizations = groups, .names = names.items},
        own, err);
    mem_free((void *)names.items);
    return rc;
}

int master_setup_certify(const struct machine *m, bool again, struct error *err)
{
    authority_auto struct authority a = {0};
    key_list_auto struct key_list own = {0};
    const char *cert = master_setup_option(m, "--cert"), *key = master_setup_option(m, "--key");
    int rc =
        authority_load(&a, master_setup_option(m, "--ca"), master_setup_option(m, "--ca-key"), err);
    if (rc) return rc;
    if (holder_load(&own, cert, key, NULL) || again) {
        rc = issue_first(m, &a, &own, err);
    } else {
        if (!pki_names_ip(cert, m->address)) rc = authority_issue_again(&a, &own, m->address, err);
        if (!rc && m->advertised && !pki_names_ip(cert, m->advertised))
            rc = authority_issue_again(&a, &own, m->advertised, err);
        for (size_t i = 0; !rc && i < m->names.count; i++)
            rc = authority_issue_again(&a, &own, m->names.items[i], err);
    }
    return rc ? rc : holder_save(&own, cert, key, err);
}

/* --- Starting the master --- */

int master_setup_tls(const struct machine *m, struct tls_config **out, struct error *err)
{
    return tls_config_load(out, master_setup_option(m, "--cert"), master_setup_option(m, "--key"),
                           master_setup_option(m, "--ca"), TLS_PEER_REQUIRED, err);
}

bool master_setup_is_ready(const struct machine *m, struct error *why)
{
    buf_auto struct buf answer = BUF_INIT;
    struct tls_config *tls = NULL;
    const char *api = master_setup_api(m);
    int rc = master_setup_tls(m, &tls, why);
    bool votes = !master_setup_follows(m);
    if (!rc && votes)
        rc = join_call(api, tls, "/logship/masters", (struct str){0}, MASTER_CALL_MS, &answer, why);
    if (!rc && votes && !mp_bool(mp_get(mp_read_buf(&answer), "votes"), false))
        rc = error_set(why, E_BUSY, "it has not caught up with the other masters yet");
    /* This request succeeds only if the master is serving, has a leader, and its state is up to date. */
    if (!rc)
        rc = join_call(api, tls, "/api/v1/namespaces/" JOIN_NAMESPACE, (struct str){0},
                       MASTER_CALL_MS, &answer, why);
    tls_config_free(tls);
    return !rc && files_exists(master_setup_option(m, "--admin-kubeconfig"));
}

int master_setup_check_spare(const struct machine *m, struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct tls_config *tls = NULL;
    struct error why = {0};
    unsigned voters = 0, others = 0;
    int rc = master_setup_tls(m, &tls, &why);
    if (!rc)
        rc = join_call(master_setup_api(m), tls, "/logship/status", (struct str){0}, MASTER_CALL_MS,
                       &answer, &why);
    tls_config_free(tls);
    const struct mp status = mp_read_buf(&answer);
    if (rc || master_setup_follows(m) || !mp_str(mp_get(status, "leader")).n) return 0;
    for (struct mp_iter it = mp_items(mp_get(status, "masters")); mp_iter_next(&it); voters++)
        others += mp_bool(mp_get(it.value, "serves"), false) &&
                  !mp_same(mp_get(it.value, "name"), mp_get(status, "self"));
    if (voters < 3 || others > voters / 2) return 0;
    return error_set(err, E_BUSY,
                     "without this master, only %u of %u would serve. Start the others first, or "
                     "accept an outage and stop this master yourself",
                     others, voters);
}

/* Points kubectl to the cluster. ~/.kube/config becomes a symlink instead of a copy, so that kubectl also gets renewed
 * certificates. */
static void show_kubeconfig(const struct machine *m)
{
    const char *file = master_setup_option(m, "--admin-kubeconfig"), *home = getenv("HOME");
    mem_auto char *dir = mem_printf("%s/.kube", home ? home : ""),
                  *link = mem_printf("%s/config", dir);
    mem_auto char *target = NULL, *command = printable_command("export KUBECONFIG=%s", file);
    if (home && *home && strcmp(m->config_dir, MACHINE_CONFIG_DIR) == 0 &&
        !files_make_dir(dir, NULL) &&
        (!symlink(file, link) || ((target = realpath(link, NULL)) && strcmp(target, file) == 0)))
        printf("  kubectl is configured: %s is a link to %s\n", link, file);
    else
        printf("  for kubectl:  %s\n", command);
}

int master_setup_start(struct machine *m, bool again, struct error *err)
{
    int rc = service_start(m, &m->master, again, err);
    if (!rc) rc = service_await(m, &m->master, MASTER_START_S, master_setup_is_ready, err);
    if (rc) return rc;
    bool is_standby = master_setup_follows(m);
    printf("  %s %s serves the API at https://%s\n", is_standby ? "the" : "master",
           is_standby ? "standby master" : master_setup_name(m),
           master_setup_public(m, m->api_port));
    show_kubeconfig(m);
    return 0;
}
