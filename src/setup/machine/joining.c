#include "setup/machine/joining.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "client/polling.h"
#include "kube/admission/nodes/node_restriction.h"
#include "net/tls/csr.h"
#include "node/identity/join_call.h"
#include "node/link/masters_seen.h"
#include "node/link/node_token.h"
#include "proto/node/network_providers.h"
#include "proto/node/plugin_wait.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_node.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/proxy_variables.h"
#include "setup/machine/service.h"

#include <stdio.h>

enum {
    JOINING_CALL_MS = 5000,
    JOINING_ASK_MS = 30000,
    JOINING_PATIENCE_S = 60,
    NODE_START_S = 120
};

static int ask_public(const char *master, struct tls_config *tls, struct buf *answer,
                      struct error *err)
{
    return join_call(master, tls, JOIN_PATH, (struct str){0}, JOINING_CALL_MS, answer, err);
}

static int trust_named(const struct join_token *token, struct str pem, struct str own,
                       struct tls_config **out, struct error *err)
{
    key_list_auto struct key_list offered = {0};
    buf_auto struct buf named = BUF_INIT;
    char id[KEY_ID_TEXT];
    if (pem.n && key_list_read(&offered, pem, err))
        return error_wrap(err, E_DENIED,
                          "the token was not sent, because the CA certificate of %s is invalid",
                          token->address);
    for (unsigned i = offered.certificate_count; i-- > 0;) {
        key_list_certificate_id(&offered, i, id);
        if (strcasecmp(id, token->authority) != 0) key_list_drop_certificate(&offered, i);
    }
    if (!offered.certificate_count)
        return error_set(err, E_DENIED,
                         "%s does not have the CA that the token names, so the token was not sent. "
                         "It is a master of another cluster, or the CA was changed since the token "
                         "was made",
                         token->address);
    key_list_put_certificates(&offered, &named);
    return tls_config_from_texts(
        out, &(struct tls_client_texts){.ca = buf_str(&named), .cert = own, .key = own}, err);
}

/* Implements joining_trust. `own` is a client certificate and its key in PEM format, or has p == NULL if there is
 * none. */
static int trust_as(const struct join_token *token, struct str own, struct tls_config **out,
                    struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct tls_config *any = NULL, *tls = NULL;
    struct error why = {0};
    int rc = tls_config_from_texts(&any, &(struct tls_client_texts){.insecure = true}, &why);
    if (!rc) rc = ask_public(token->address, any, &answer, &why);
    tls_config_free(any);
    if (rc == E_CLOSED)
        return error_set(err, rc,
                         "%.250s. Check that the master is running, that this is its API port, and "
                         "that its firewall allows the connection",
                         why.text);
    if (!rc)
        rc = trust_named(token, mp_str(mp_get(mp_read_buf(&answer), "authority")), own, &tls, &why);
    if (!rc) rc = ask_public(token->address, tls, &answer, &why);
    if (!rc) {
        *out = tls;
        return 0;
    }
    tls_config_free(tls);
    return error_set(err, rc, "%.250s%s", why.text,
                     rc != E_CORRUPT
                         ? ""
                         : ". The token was not sent. Check this machine's clock, and that the "
                           "address is the master's own or one of its --tls-san names");
}

int joining_trust(const struct join_token *token, struct tls_config **out, struct error *err)
{
    return trust_as(token, (struct str){0}, out, err);
}

static const char *node_dir(const struct machine *m)
{
    const char *given = options_file_get(&m->node.options, "--dir");
    return given ? istr_of(given) : istr_printf("%s/node", m->data_dir);
}

static int load_key(const struct machine *m, struct key_list *own, struct error *err)
{
    int rc = key_list_load(own, machine_node_certificate(m), err);
    if ((rc && rc != E_NOTFOUND) || own->key_count) return rc;
    key_list_make_key(own, KEY_EC);
    return key_list_save(own, machine_node_certificate(m), err);
}

static int put_request(const struct machine *m, const struct joining *j, struct buf *json,
                       struct error *err)
{
    const struct join_token *t = j->token;
    const struct options_file *node = &m->node.options;
    key_list_auto struct key_list own = {0};
    buf_auto struct buf request = BUF_INIT, token = BUF_INIT;
    mem_auto char *user = mem_printf(NODE_USER_PREFIX "%s", m->name),
                  *seen_file = mem_printf("%s/masters", node_dir(m));
    struct masters_seen seen = {0};
    /* The static token with which a manually configured node has joined so far. */
    struct node_token listed = {0};
    const char *cluster = master_setup_option(m, "--cluster");
    struct master_data data = j->as_master ? master_setup_data(m) : (struct master_data){0};
    int rc = load_key(m, &own, err);
    if (!rc) rc = csr_make(&own, user, (const char *const[]){NODE_GROUP, NULL}, &request, err);
    if (rc) return rc;
    if (t) buf_printf(&token, "%s.%s.%s.%s", join_token_role(t), t->id, t->secret, t->authority);
    node_token_open(&listed, options_file_get(node, "--token"),
                    options_file_get(node, "--token-file"), NULL);
    /* A damaged file must not keep the machine from joining again, so it counts as a missing one. */
    if (masters_seen_load(&seen, seen_file, NULL)) seen = (struct masters_seen){0};
    record_write_json(
        json,
        RECORD(FIELD_TEXT("request", &request), FIELD_BOOL("node", j->as_node),
               OMIT_EMPTY(FIELD_TEXT("token", &token)),
               OMIT_EMPTY(FIELD_TEXT("listedToken", listed.text)),
               OMIT_EMPTY(FIELD_TEXT("cluster", cluster)),
               OMIT_EMPTY(FIELD_TEXT("seen", seen.cluster)),
               FIELD_IF(j->site,
                        FIELD_MAP("follower", FIELD_TEXT("site", j->site),
                                  OMIT_EMPTY(FIELD_TEXT("leadingSite", j->leading_site)),
                                  FIELD_TEXT("api", master_setup_public(m, m->api_port)),
                                  FIELD_TEXT("node", master_setup_public(m, MACHINE_NODE_PORT)))),
               FIELD_IF(j->as_master, FIELD_GROUP(FIELD_TEXT("peer", master_setup_peer(m)),
                                                  FIELD_UINT("id", t && data.stale ? 0 : data.id),
                                                  FIELD_UINT("index", data.index),
                                                  FIELD_UINT("term", data.term)))));
    return 0;
}

static int ask_until_answered(const struct machine *m, const struct joining *j, struct buf *answer,
                              struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    int rc = put_request(m, j, &json, err);
    if (rc) return rc;
    for (struct polling p = polling_start(JOINING_PATIENCE_S * 1000ull, 500); polling_next(&p);) {
        rc = join_call(j->master, j->tls, JOIN_PATH, buf_str(&json), JOINING_ASK_MS, answer, err);
        if (rc != E_BUSY && (rc != E_CLOSED || !j->token)) break;
        if (p.checks == 1) fprintf(stderr, "  trying again for a minute: %s\n", err->text);
    }
    return rc;
}

/* After a restore, the cluster may know this node but not its key. A rejected request is therefore repeated with the
 * node's certificate as proof of identity. The first attempt omits the certificate, because one from a retired CA would
 * fail the TLS handshake. */
int joining_ask(const struct machine *m, const struct joining *j, struct buf *answer,
                struct error *err)
{
    buf_auto struct buf own = BUF_INIT;
    struct joining as_node = *j;
    struct error ignored;
    int rc = ask_until_answered(m, j, answer, err);
    if (rc != E_DENIED || !j->token || !m->node.exists ||
        files_read_all(machine_node_certificate(m), &own, NULL) ||
        trust_as(j->token, buf_str(&own), &as_node.tls, &ignored))
        return rc;
    if (!ask_until_answered(m, &as_node, answer, &ignored)) rc = 0;
    tls_config_free(as_node.tls);
    return rc;
}

static const char *ready_master; /* The address of the master that node_is_ready queries. */
/* Heartbeat times from the Node's Ready condition, or 0 if unknown: the last one that the previous agent wrote, and the
 * last one that node_is_ready saw. */
static int64_t old_report_s, last_report_s;
static bool lacks_plugin;    /* The node that node_is_ready saw is waiting for a network plugin. */
static struct buf last_node; /* The Node that node_is_ready saw. */

static bool node_is_ready(const struct machine *m, struct error *why)
{
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", m->name);
    struct tls_config *tls = NULL;
    int rc = tls_config_load(&tls, machine_node_certificate(m), machine_node_certificate(m),
                             options_file_get(&m->node.options, "--ca"), TLS_PEER_REQUIRED, why);
    buf_clear(&last_node);
    if (!rc)
        rc = join_call(ready_master, tls, path, (struct str){0}, JOINING_CALL_MS, &last_node, why);
    tls_config_free(tls);
    if (!rc || rc == E_INVALID) error_set(why, E_BUSY, "it has not reached the masters yet");
    struct mp conditions = mp_path(mp_read_buf(&last_node), "status.conditions");
    struct mp ready = condition_find(conditions, STR("Ready"));
    if (rc || ready.type != MP_MAP) return false;
    last_report_s = time_parse_s(mp_str(mp_get(ready, "lastHeartbeatTime")));
    if (old_report_s && last_report_s == old_report_s) return false;
    error_set(why, E_BUSY, "%.*s", STR_ARGS(mp_str(mp_get(ready, "message"))));
    /* The plugin can be installed only after `logship init` has finished. */
    lacks_plugin = plugin_wait_is_reported(conditions);
    return lacks_plugin || mp_is(mp_get(ready, "status"), "True");
}

static void set_node_options(struct machine *m)
{
    static const char *const replaced[] = {"--master", "--token", "--token-file"};
    struct options_file *o = &m->node.options;
    for (size_t i = 0; i < COUNT_OF(replaced); i++) options_file_remove(o, replaced[i]);
    options_file_set(o, "--name", m->name);
    options_file_set(o, "--dir", node_dir(m));
    if (m->address_is_given || (m->master.exists && !m->node.exists))
        options_file_set(o, "--address", m->address);
    options_file_set(o, "--certificate", machine_node_certificate(m));
    /* The node does not share the master's ca.crt, because each of the two processes keeps its own file up to date. */
    options_file_set(o, "--ca", machine_file(m, "node-ca.crt"));
    options_file_set(o, "--masters-file", machine_file(m, "masters"));
    machine_config_merge(m, &m->node, o, &m->node_words);
}

static bool runs_managed_master(const struct machine *m)
{
    return master_setup_option(m, "--admin-kubeconfig") && service_runs(m, &m->master);
}

/* Restarts the node agent. The Node may still be marked as ready, so this records the previous agent's last heartbeat
 * in order to recognize the new agent's first one. */
static int start_new_agent(struct machine *m, struct error *err)
{
    struct error why;
    int rc = service_stop(m, &m->node, err);
    if (rc) return rc;
    node_is_ready(m, &why);
    old_report_s = last_report_s;
    if (old_report_s == clock_wall_s()) polling_pause(1000 - (unsigned)(clock_wall_ms() % 1000));
    if (old_report_s && !files_exists(node_dir(m)) && runs_managed_master(m))
        master_node_release(m);
    return service_start(m, &m->node, false, err);
}

/* As with a kubelet, the labels in the options count only when the Node is created. */
static void warn_of_missing_labels(const struct machine *m, const struct option_list *words)
{
    for (size_t i = 1; i < words->count; i++) {
        struct str value = str_of(words->items[i]), key;
        if (strcmp(words->items[i - 1], "--label") != 0 || !str_split(&value, '=', &key)) continue;
        struct mp actual = mp_get_str(mp_path(mp_read_buf(&last_node), "metadata.labels"), key);
        mem_auto char *command =
            printable_command("kubectl label node %s --overwrite %s", m->name, words->items[i]);
        if (actual.type != MP_STR || !str_eq(actual.s, value))
            fprintf(stderr, "warning: %s. Run: %s\n",
                    node_restriction_allows_label(key) ? "'label' applies only to a new node"
                                                       : "a node may not give itself this label",
                    command);
    }
}

static int node_bring_up(struct machine *m, struct error *err)
{
    int rc =
        service_is_current(m, &m->node) ? machine_config_save(m, err) : start_new_agent(m, err);
    if (!rc) rc = service_await(m, &m->node, NODE_START_S, node_is_ready, err);
    if (!rc) warn_of_missing_labels(m, &m->node.options.words);
    if (!rc) warn_of_missing_labels(m, &m->node.options.configured);
    return rc;
}

/* Sets ready_master to the first of the node's masters that serves its Node. */
static int node_find_master(const struct machine *m, bool *is_ready, struct error *err)
{
    static struct known_masters known;
    struct error why;
    int rc = known_masters_load(&known, options_file_get(&m->node.options, "--masters-file"), err);
    old_report_s = last_report_s = 0;
    *is_ready = false;
    for (unsigned i = 0; !rc && !last_report_s && i < known.shared_count + known.count; i++) {
        ready_master = i < known.shared_count ? known.shared[i] : known.api[i - known.shared_count];
        *is_ready = node_is_ready(m, &why);
    }
    return rc;
}

bool joining_node_is_ready(const struct machine *m)
{
    bool is_ready;
    return !node_find_master(m, &is_ready, NULL) && is_ready;
}

int joining_restart_node(struct machine *m, struct error *err)
{
    bool was_ready;
    int rc = node_find_master(m, &was_ready, err);
    if (!rc) rc = node_bring_up(m, err);
    if (!rc) printf("  node %s is %s\n", m->name, lacks_plugin ? PROVIDERS_AWAITED : "ready");
    return rc;
}

int joining_start_node(struct machine *m, const struct joining *j, struct mp answer,
                       struct error *err)
{
    key_list_auto struct key_list own = {0};
    buf_auto struct buf public = BUF_INIT;
    set_node_options(m);
    int rc = ask_public(j->master, j->tls, &public, err);
    if (!rc)
        rc = join_save_ca(mp_read_buf(&public), options_file_get(&m->node.options, "--ca"), err);
    if (!rc)
        rc = join_save_masters(mp_read_buf(&public), j->token ? j->master : NULL,
                               options_file_get(&m->node.options, "--masters-file"), err);
    if (!rc) rc = load_key(m, &own, err);
    if (!rc) rc = join_save_certificate(&own, answer, machine_node_certificate(m), err);
    if (!rc && !m->keeps_proxy)
        rc = proxy_variables_import(m, mp_get(mp_read_buf(&public), "masters"), err);
    ready_master = j->master;
    if (!rc) rc = node_bring_up(m, err);
    if (!rc && runs_managed_master(m) && master_node_mark(m, err))
        fprintf(stderr, "warning: cannot add the control-plane label to node %s: %s\n", m->name,
                err->text);
    if (!rc) printf("  node %s is %s\n", m->name, lacks_plugin ? PROVIDERS_AWAITED : "ready");
    return rc;
}

int joining_own_node(struct machine *m, struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = master_setup_api(m), .as_node = true};
    int rc = master_setup_tls(m, &j.tls, err);
    if (!rc) rc = joining_ask(m, &j, &answer, err);
    if (!rc) rc = joining_start_node(m, &j, mp_read_buf(&answer), err);
    tls_config_free(j.tls);
    return rc;
}
