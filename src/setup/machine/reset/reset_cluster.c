#include "setup/machine/reset/reset_cluster.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "history/sites/site_file.h"
#include "master/join/join_rules.h"
#include "net/tls/key_list.h"
#include "setup/machine/checks/network_probe.h"
#include "setup/machine/master_node.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/revocation.h"
#include "terminal/phrases.h"
#include "terminal/print.h"

#define RESET_AGENT "logship-reset"

/* A master retries a membership change for 15 seconds. */
enum { QUERY_MS = 10 * 1000, CHANGE_MS = 30 * 1000 };

/* --- requests --- */

/* These three functions return the HTTP status, or a negative code. Unless the status is 200, `err` says why. */
static int call_session(struct session *s, struct session_call call, struct session_answer *a,
                        struct error *err)
{
    if (!call.silence_ms) call.silence_ms = QUERY_MS;
    int rc = session_fetch(s, &call, a, err);
    /* The second line recommends connection options that this command does not have. */
    if (rc && err) err->text[strcspn(err->text, "\n")] = '\0';
    return a->status ? a->status : rc;
}

static int call_master(const struct reset_cluster *c, const char *api,
                       const struct session_call *call, struct session_answer *a, struct error *err)
{
    session_auto struct session *s = NULL;
    struct session_call sent = *call;
    if (!api) return error_set(err, E_CLOSED, "no master responds");
    /* A cluster that is being dismantled often has no leader, so reads do not wait for one. */
    sent.once = !call->method;
    int rc = session_open_at(api, c->tls, RESET_AGENT, &s, err);
    return rc ? rc : call_session(s, sent, a, err);
}

static int call_cluster(const struct reset_cluster *c, const struct session_call *call,
                        struct session_answer *a, struct error *err)
{
    return c->session ? call_session(c->session, *call, a, err)
                      : call_master(c, c->api, call, a, err);
}

bool reset_cluster_get(const struct reset_cluster *c, const char *path, struct session_answer *out)
{
    return call_cluster(c, SESSION_CALL(.path = path), out, NULL) == 200;
}

int reset_cluster_use_kubeconfig(struct reset_cluster *c, const char *file, struct error *err)
{
    session_answer_auto struct session_answer node = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", c->m->name);
    int status =
        session_open(&(struct access_options){.kubeconfig = file}, RESET_AGENT, &c->session, err);
    if (!status) status = call_cluster(c, SESSION_CALL(.path = path), &node, err);
    if (status == 200 || status == 404) return 0;
    return error_wrap(err, E_DENIED, "nothing was changed. Correct or omit --kubeconfig");
}

/* --- finding the masters --- */

struct api_candidates {
    struct port_probe items[PORT_PROBES_MAX];
    size_t count;
};

static void candidate_add(struct api_candidates *list, struct str text)
{
    istr address = istr_get(text);
    const char *port = strrchr(address, ':');
    if (!port) return;
    if (address_is_wildcard(address)) address = istr_printf("127.0.0.1%s", port);
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].address == address) return;
    if (list->count < PORT_PROBES_MAX) list->items[list->count++].address = address;
}

static void candidates_of_node(const struct machine *m, struct api_candidates *list)
{
    buf_auto struct buf text = BUF_INIT;
    if (text_file_read(machine_file_of(m, &m->node, "--masters-file", "masters"), &text, NULL))
        return;
    for (struct str rest = buf_str(&text), line, api; text_line(&rest, &line);)
        if (!str_starts(line, "#") && str_split(&line, ' ', &api)) candidate_add(list, api);
}

/* Adds the addresses that the master's files name. Returns whether these files indicate that there are other masters.
 * The address cache (master/keys/addresses.h) is the most exact of them. */
static bool candidates_of_master(const struct machine *m, struct api_candidates *list)
{
    const struct option_list *words = &m->master.options.words;
    struct master_list listed = {0};
    buf_auto struct buf cache = BUF_INIT;
    mem_auto char *file = mem_printf("%s/addresses", str_not_null(master_setup_option(m, "--dir")));
    unsigned peers = 0, cached_others = 0;
    bool has_cache = !files_read_all(file, &cache, NULL) && cache.len;
    for (struct str rest = buf_str(&cache), line, id, api; text_line(&rest, &line);) {
        if (!str_split(&line, ' ', &id) || !str_split(&line, ' ', &api)) continue;
        cached_others += !str_is(id, master_setup_name(m) + 1);
        candidate_add(list, api);
    }
    master_setup_list_masters(m, false, &listed, NULL);
    for (size_t i = 0; i < listed.apis.count; i++)
        candidate_add(list, str_of(listed.apis.items[i]));
    mem_free((void *)listed.apis.items);
    for (size_t i = 0; i + 1 < words->count; i++) {
        peers += strcmp(words->items[i], "--peer") == 0;
        if (strcmp(words->items[i], "--api-of") == 0 || strcmp(words->items[i], "--api") == 0)
            candidate_add(list, str_of(words->items[i + 1]));
    }
    if (has_cache) return cached_others > 0;
    return peers > 1 || listed.apis.count || master_setup_option(m, "--join");
}

/* Stores the member list of the best master that responds, and returns whether that is another master. Another master
 * with a leader is the best, because only it can confirm the removal of this one. */
static bool choose_master(struct reset_cluster *c, const struct api_candidates *list,
                          const char *own, struct buf *members)
{
    const struct session_call status = {.path = "/logship/status"},
                              masters = {.path = "/logship/masters"};
    int best = -1;
    for (size_t i = 0; i < list->count && best < 3; i++) {
        session_answer_auto struct session_answer self = {0}, answer = {0};
        const char *api = list->items[i].address;
        if (list->items[i].failure || call_master(c, api, &status, &self, NULL) != 200 ||
            call_master(c, api, &masters, &answer, NULL) != 200)
            continue;
        int score = 2 * !mp_is(mp_get(mp_read_buf(&self.packed), "self"), own) +
                    (mp_str(mp_get(mp_read_buf(&answer.packed), "leader")).n > 0);
        if (score <= best) continue;
        best = score;
        c->api = api;
        buf_clear(members);
        buf_append(members, answer.packed.data, answer.packed.len);
    }
    return best >= 2;
}

/* A master of a site that was replaced does not list this one, which must not be taken for a removal. It therefore
 * stops being a candidate. */
static void ask_about_sites(const struct reset_cluster *c, const struct site_view *own,
                            struct port_probe *candidate, struct site_answers *heard)
{
    const struct session_call call = {.path = "/logship/sites"};
    mem_auto struct site_view *theirs = mem_new(struct site_view);
    session_answer_auto struct session_answer answer = {0};
    const char *api = candidate->address;
    if (candidate->failure || call_master(c, api, &call, &answer, NULL) != 200) return;
    struct mp sites = mp_read_buf(&answer.packed);
    /* A cluster with one site has an empty view. A view that cannot be read proves nothing. */
    struct mp view = mp_get(sites, "view");
    if (mp_i64(mp_get(view, "origin"), 0) && site_view_read(view, theirs, NULL)) return;
    enum branch_relation relation = site_view_compare(own, theirs);
    /* A master with an empty directory has no sites either, but serves no objects. */
    const struct session_call read = {.path = "/api/v1/namespaces/kube-system"};
    if (relation == BRANCH_UNRELATED && call_master(c, api, &read, &answer, NULL) == 200)
        heard->restored = api;
    if (relation == BRANCH_ANCESTOR || relation == BRANCH_SIBLING)
        candidate->failure = "its log has diverged from this master's";
    if (relation != BRANCH_SAME && relation != BRANCH_DESCENDANT) return;
    bool follows = mp_bool(mp_get(sites, "follows"), false);
    mp_each(it, mp_get(sites, "masters")) {
        if (!mp_bool(mp_get(it.value, "serves"), false)) continue;
        if (follows && mp_bool(mp_get(it.value, "self"), false)) heard->copy = api;
        if (follows || heard->is_superseded || !mp_is(mp_get(it.value, "role"), "leader")) continue;
        heard->leading = api;
        heard->is_superseded = relation == BRANCH_DESCENDANT;
    }
}

/* Adds the masters of all sites to the candidates, probes them all, and asks them about the sites. */
static struct site_answers ask_all_sites(const struct reset_cluster *c, struct api_candidates *list)
{
    mem_auto struct site_file *file = mem_new(struct site_file);
    const struct site_view *v = &file->view;
    const char *dir = master_setup_option(c->m, "--dir");
    /* A master without a readable site file is assessed like one of a cluster with a single site. */
    if (dir && site_file_load(dir, file, NULL)) memset(file, 0, sizeof *file);
    mem_auto char *lost = site_loss_path(str_not_null(dir), &file->loss);
    struct site_answers heard = {
        .follows = file->follows, .has_copy = file->has_copy, .keeps_lost = files_exists(lost)};
    for (unsigned i = 0; i < v->master_count; i++) {
        candidate_add(list, str_of(v->masters[i].api));
        heard.followers += strcmp(v->masters[i].site, site_view_branch(v)->site) != 0;
    }
    if (!c->tls) return heard;
    bool is_restored[PORT_PROBES_MAX] = {0};
    network_probe_ports(list->items, list->count);
    for (size_t i = 0; v->origin && i < list->count; i++) {
        ask_about_sites(c, v, &list->items[i], &heard);
        is_restored[i] = heard.restored == list->items[i].address;
    }
    /* A restored copy has no say either while the original has a leader. */
    for (size_t i = 0; heard.leading && i < list->count; i++)
        if (is_restored[i]) list->items[i].failure = "it is a restored copy";
    return heard;
}

static void assess_master(struct reset_cluster *c, struct api_candidates *list)
{
    const struct machine *m = c->m;
    const struct option_list *words = &m->master.options.words;
    struct option_list hosts = {0};
    buf_auto struct buf members = BUF_INIT;
    const char *name = master_setup_name(m);
    struct membership_view view = {
        .name = name,
        .has_data =
            files_exists(istr_printf("%s/identity", str_not_null(master_setup_option(m, "--dir")))),
        .knows_others = candidates_of_master(m, list)};
    option_list_add(&hosts, str_not_null(master_setup_option(m, "--advertise-address")));
    for (size_t i = 0; i + 1 < words->count; i++)
        if (strcmp(words->items[i], "--peer") == 0)
            option_list_add(&hosts, istr_get(address_host(words->items[i + 1])));
    view.hosts = hosts.items;
    if (master_setup_tls(m, &c->tls, NULL)) c->tls = NULL;
    view.sites = ask_all_sites(c, list);
    if (view.sites.follows)
        c->api = view.sites.leading ? view.sites.leading : view.sites.restored;
    else if (c->tls)
        view.is_from_other = choose_master(c, list, name, &members);
    view.masters = mp_read_buf(&members);
    view.presence = c->presence =
        presence_of_master(m, c->tls, list->items, list->count, &view.address);
    c->verdict = reset_verdict_of(&view, &c->why);
    mem_free((void *)hosts.items);
}

static void assess_node(struct reset_cluster *c, struct api_candidates *list)
{
    const char *certificate = machine_node_certificate(c->m);
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", c->m->name);
    session_answer_auto struct session_answer node = {0};
    if (tls_config_load(&c->tls, certificate, certificate,
                        machine_file_of(c->m, &c->m->node, "--ca", "node-ca.crt"),
                        TLS_PEER_REQUIRED, NULL))
        return;
    network_probe_ports(list->items, list->count);
    for (size_t i = 0; i < list->count && !c->api; i++) {
        if (list->items[i].failure) continue;
        int status =
            call_master(c, list->items[i].address, SESSION_CALL(.path = path), &node, NULL);
        if (status == 200 || status == 404) c->api = list->items[i].address;
    }
}

void reset_cluster_assess(struct reset_cluster *c)
{
    struct api_candidates list = {0};
    session_answer_auto struct session_answer node = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", c->m->name);
    tls_config_free(c->tls);
    c->tls = NULL;
    c->api = NULL;
    c->verdict = RESET_NO_MEMBER;
    buf_clear(&c->why);
    candidates_of_node(c->m, &list);
    if (c->m->master.exists)
        assess_master(c, &list);
    else
        assess_node(c, &list);
    c->runs_node = c->m->node.exists && reset_cluster_get(c, path, &node) &&
                   presence_node_runs_here(c->m, mp_read_buf(&node.packed));
}

void reset_cluster_close(struct reset_cluster *c)
{
    session_close(c->session);
    tls_config_free(c->tls);
    buf_free(&c->why);
}

/* --- leaving --- */

int reset_cluster_remove_master(const struct reset_cluster *c, struct error *err)
{
    const char *id = master_setup_name(c->m) + 1;
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *path = mem_printf("/logship/masters?remove=m%s", id);
    const struct session_call call = {.method = "POST", .path = path, .silence_ms = CHANGE_MS};
    if (call_master(c, c->api, &call, &answer, err) != 200)
        return error_wrap(err, E_CONFLICT,
                          "nothing was deleted, and this command can be repeated. The cluster has "
                          "not confirmed the removal of m%s",
                          id);
    print_line(stdout, "  m%s is no longer a master of the cluster", id);
    master_node_warn_of_two(mp_get(mp_read_buf(&answer.packed), "members"),
                            master_setup_name(c->m));
    return 0;
}

/* The name may have passed to another machine, and --kubeconfig may lead to another cluster. */
static bool node_is_this_machine(const struct machine *m, const char *node_dir, struct mp node)
{
    buf_auto struct buf id = BUF_INIT;
    mem_auto char *file = mem_printf("%s/agent-id", node_dir);
    struct str reported = mp_str(mp_path(node, "status.nodeInfo.systemUUID"));
    if (str_is(str_of(options_file_get(&m->node.options, "--driver")), "sim"))
        return str_is(reported, "simulated");
    return !files_read_all(file, &id, NULL) && id.len && str_eq(reported, text_trim(buf_str(&id)));
}

/* A node may not delete itself, because it could then return without its taints. It can only allow another key to take
 * over its Node (master/join/join_rules.h), which must not be ready for that. */
static bool node_release_name(const struct reset_cluster *c)
{
    key_list_auto struct key_list own = {0};
    char key[KEY_ID_TEXT];
    int64_t now_s = clock_wall_s();
    if (key_list_load(&own, machine_node_certificate(c->m), NULL) || !own.key_count) return false;
    key_list_id(own.keys[0], key);
    struct record_field not_ready = RECORD(
        FIELD_TIME("lastHeartbeatTime", now_s), FIELD_TIME("lastTransitionTime", now_s),
        FIELD_TEXT("message", "the machine was reset"), FIELD_TEXT("reason", "KubeletNotReady"),
        FIELD_TEXT("status", "False"), FIELD_TEXT("type", "Ready"));
    session_auto struct session *s = NULL;
    struct str name = str_of(c->m->name);
    struct record_field released = FIELD_MAP("annotations", FIELD_TEXT(JOIN_RELEASED_KEY, key));
    return c->api && !session_open_at(c->api, c->tls, RESET_AGENT, &s, NULL) &&
           !master_node_patch(s, name, "/status",
                              RECORD(FIELD_MAP("status", FIELD_ARRAY("conditions", not_ready))),
                              NULL) &&
           !master_node_patch(s, name, "", RECORD(FIELD_MAP("metadata", released)), NULL);
}

/* `status` is that of the request for the Node, and `why` explains any other than 200. */
static enum presence node_locate(const struct reset_cluster *c, int status, struct mp node,
                                 struct error *why)
{
    session_auto struct session *own = NULL;
    if (status == 404) return PRESENCE_DOWN;
    if (status == 200 && c->runs_node) return PRESENCE_HERE;
    if (status == 200 && (c->session || !session_open_at(c->api, c->tls, RESET_AGENT, &own, why)))
        return presence_of_node(c->m, own ? own : c->session, node, why);
    error_wrap(why, E_UNKNOWN, "it is not known whether the node runs on another machine");
    return PRESENCE_UNKNOWN;
}

enum presence reset_cluster_find_node(const struct reset_cluster *c, struct error *why)
{
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", c->m->name);
    int status = call_cluster(c, SESSION_CALL(.path = path), &answer, why);
    return node_locate(c, status, mp_read_buf(&answer.packed), why);
}

/* It is the last request with the node's certificate, which is deleted next. */
static void node_revoke(const struct reset_cluster *c)
{
    session_auto struct session *own = NULL;
    struct error why = {0};
    int rc = c->api ? session_open_at(c->api, c->tls, RESET_AGENT, &own, &why) : 0;
    if (!rc) rc = revocation_request(own ? own : c->session, c->m->name, &why);
    mem_auto char *command = printable_command("logship node revoke %s", c->m->name);
    if (rc)
        print_line(stdout, "  The node's credentials were not revoked: %s. To revoke them: %s",
                   error_on_one_line(&why).text, command);
    else
        print_line(stdout, "  The node's credentials are revoked");
}

/* `status` is that of the request for the Node, which is 200 or 404. */
static void node_delete(const struct reset_cluster *c, const char *path, int status,
                        struct error *why)
{
    const char *name = c->m->name;
    session_answer_auto struct session_answer answer = {0};
    if (status == 200 && (c->session || c->m->master.exists))
        status = call_cluster(c, SESSION_CALL(.method = "DELETE", .path = path), &answer, why);
    else if (status == 200)
        status = error_set(why, E_DENIED, "a node may not delete itself");
    if (status == 200 || status == 404) {
        print_line(stdout, "  Node %s is no longer in the cluster", name);
        return;
    }
    print_line(stdout, "  Node %s stays in the cluster: %s", name, error_on_one_line(why).text);
    mem_auto char *deletion = printable_command("kubectl delete node %s", name);
    print_line(stdout, "  %s, run as an administrator: %s",
               node_release_name(c) ? "unless this machine will join again"
                                    : "before this machine can join again",
               deletion);
}

void reset_cluster_remove_node(const struct reset_cluster *c, const char *node_dir)
{
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", c->m->name);
    struct error why = {0};
    int status = call_cluster(c, SESSION_CALL(.path = path), &answer, &why);
    struct mp node = mp_read_buf(&answer.packed);
    if (status == 200 && !node_is_this_machine(c->m, node_dir, node)) {
        print_line(stdout,
                   "  Node %s was left in the cluster, because it now belongs to another agent",
                   c->m->name);
        return;
    }
    const enum presence presence = node_locate(c, status, node, &why);
    if (presence == PRESENCE_HERE || presence == PRESENCE_DOWN) {
        node_delete(c, path, status, &why);
        node_revoke(c);
        return;
    }
    print_line(stdout,
               "  Node %s was left in the cluster, and its credentials were not revoked: %s",
               c->m->name, error_on_one_line(&why).text);
    mem_auto char *command = printable_command("logship node revoke %s", c->m->name);
    if (presence == PRESENCE_UNKNOWN)
        print_line(stdout,
                   "  if it runs nowhere else, run as an administrator before this machine joins "
                   "again: %s",
                   command);
}
