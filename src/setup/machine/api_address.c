#include "setup/machine/api_address.h"

#include "base/mem.h"
#include "base/printable.h"
#include "client/polling.h"
#include "master/address/address_setting.h"
#include "master/address/floating_ip.h"
#include "net/tls/tls.h"
#include "proto/node/join_token.h"
#include "setup/machine/machine.h"
#include "setup/machine/tokens.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ADDRESS_CALL_MS = 5000,
    ADDRESS_POLL_MS = 100,
    ADDRESS_PATIENCE_MS = 30000,
    BALANCER_PATIENCE_MS = 5000, /* The time that health checks get to notice a new master. */
    RESTORED_PATIENCE_MS = 8000,
    RESTORED_CALL_MS = 2000,
};

/* The last response to a GET, and the setting in it. */
struct address_view {
    struct session_answer answer;
    struct mp root;
    struct address_setting setting;
};

static int change_apply(const struct address_change *c, unsigned port, struct address_setting *s,
                        struct error *err)
{
    int rc = c->address ? address_setting_set(s, str_of(c->address), c->floating, port, err) : 0;
    if (c->unsets) {
        s->address[0] = '\0';
        s->floating = false;
    }
    for (size_t i = 0; !rc && i < c->removed.count; i++)
        rc = address_setting_remove_name(s, str_of(c->removed.items[i]), err);
    for (size_t i = 0; !rc && i < c->added.count; i++)
        rc = address_setting_add_name(s, str_of(c->added.items[i]), err);
    return rc;
}

int api_address_check(const struct address_change *change, bool probes, struct error *err)
{
    struct address_setting setting = {0};
    struct error why = {0};
    int rc = change_apply(change, MACHINE_API_PORT, &setting, err);
    struct floating_ip f = {.ip = address_setting_floating_ip(&setting)};
    if (rc || !probes || !f.ip.size) return rc;
    if (!floating_ip_check(&f, false, &why) && !floating_ip_probe(&f, &why)) return 0;
    return error_set(err, E_INVALID, "this machine cannot hold %s: %s. " FLOATING_IP_HINT,
                     change->address, why.text);
}

int api_address_fetch(struct session *s, struct session_answer *out, struct error *err)
{
    int rc =
        managed_ask(s, SESSION_CALL(.path = ADDRESS_PATH, .total_ms = ADDRESS_CALL_MS), out, err);
    if (rc == E_UNSUPPORTED)
        return error_set(err, rc,
                         "%s does not manage the API's address. That needs a cluster from 'logship "
                         "init' or 'logship init --adopt', whose masters all run this version",
                         session_server(s));
    return rc;
}

static int view_read(struct session *s, struct address_view *v, struct error *err)
{
    int rc = api_address_fetch(s, &v->answer, err);
    v->root = mp_read_buf(&v->answer.packed);
    return rc ? rc : address_setting_read(mp_get(v->root, "setting"), &v->setting, err);
}

/* The load balancer must present the cluster's own CA. The request carries no credentials, so it can go to a server
 * whose certificate is not verified: the masters' certificates do not have the new name yet. */
static int balancer_check(struct session *s, const char *address, struct error *err)
{
    session_answer_auto struct session_answer own = {0}, answer = {0};
    struct tls_config *any = NULL;
    struct session *balancer = NULL;
    const struct session_call probe = {
        .path = JOIN_PATH, .total_ms = ADDRESS_CALL_MS, .is_text = true, .once = true};
    int rc = managed_ask(s, SESSION_CALL(.path = JOIN_PATH), &own, err);
    if (!rc) rc = tls_config_from_texts(&any, &(struct tls_client_texts){.insecure = true}, err);
    if (!rc) rc = session_open_at(address, any, "logship-address", &balancer, err);
    if (!rc) rc = session_request(balancer, &probe, &answer, err);
    session_close(balancer);
    tls_config_free(any);
    if (rc) {
        err->text[strcspn(err->text, "\n")] =
            '\0'; /* The further lines advise choosing another master. */
        return rc;
    }
    if (str_eq(mp_str(mp_get(mp_read_buf(&answer.packed), "authority")),
               mp_str(mp_get(mp_read_buf(&own.packed), "authority"))))
        return 0;
    return error_set(err, E_INVALID, "%s does not forward to the masters of this cluster", address);
}

/* Returns E_BUSY if only another read can show whether the setting was stored. */
static int setting_store(struct session *s, const struct address_view *v,
                         const struct address_setting *wanted, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf json = BUF_INIT;
    mem_auto char *path =
        mem_printf(ADDRESS_PATH "?revision=%" PRId64, mp_i64(mp_get(v->root, "revision"), 0));
    address_setting_put_json(wanted, &json);
    const struct session_call call = {.method = "PUT", .path = path, .body = buf_str(&json)};
    int rc = managed_ask(s, &call, &a, err);
    return rc == E_UNKNOWN ? E_BUSY : rc;
}

static int change_store(struct session *s, const struct address_change *c, struct address_view *v,
                        struct error *err)
{
    struct address_setting before = v->setting, wanted = v->setting;
    struct error why = {0};
    int rc = change_apply(c, (unsigned)mp_i64(mp_get(v->root, "port"), 0), &wanted, err);
    if (rc ||
        (address_setting_equal(&wanted, &before) && !mp_bool(mp_get(v->root, "invalid"), false)))
        return rc;
    if (c->address && !c->floating && !c->unchecked && balancer_check(s, wanted.address, &why))
        return error_set(err, E_INVALID,
                         "nothing was changed: %.200s. Set up the load balancer first, or give "
                         "--force if only clients can reach it",
                         why.text);
    rc = setting_store(s, v, &wanted, err);
    if (rc != E_BUSY) return rc;
    if (!view_read(s, v, &why) && address_setting_equal(&v->setting, &wanted)) return 0;
    return error_wrap(err, rc, "the change is not confirmed, so run the command again");
}

static int change_await(struct session *s, struct address_view *v, struct error *err)
{
    struct str pending = {0};
    for (struct polling p = polling_start(ADDRESS_PATIENCE_MS, ADDRESS_POLL_MS);
         polling_next(&p);) {
        int rc = view_read(s, v, err);
        if (rc) return error_wrap(err, rc, "the change is stored, but its effect is unknown");
        pending = mp_str(mp_at(mp_get(v->root, "pending"), 0));
        if (!pending.n && (!v->setting.floating || mp_str(mp_get(v->root, "holder")).n)) return 0;
    }
    return error_set(err, E_TIMEOUT, "the change is stored, but %s. 'logship status' says why",
                     pending.n ? "not all masters have applied it" : "no master holds the address");
}

static void view_print_address(const struct address_view *v, const char *indent)
{
    struct str holder = mp_str(mp_get(v->root, "holder"));
    if (!v->setting.address[0])
        printf("%sThe API has no address besides those of the masters.\n", indent);
    else if (v->setting.floating)
        print_line(stdout, "%sThe API is at https://%s, which %.*s holds.", indent,
                   v->setting.address, STR_ARGS(holder.n ? holder : STR("no master")));
    else
        printf("%sThe API is at https://%s, a load balancer.\n", indent, v->setting.address);
}

int api_address_change(struct session *s, const struct address_change *change, struct error *err)
{
    struct address_view v = {0};
    bool changes =
        change->address || change->unsets || change->added.count || change->removed.count;
    int rc = view_read(s, &v, err);
    mem_auto char *old = mem_strdup(v.setting.address);
    if (!rc && changes) rc = change_store(s, change, &v, err);
    if (!rc && changes) rc = change_await(s, &v, err);
    if (!rc) view_print_address(&v, "");
    for (unsigned i = 0; !rc && i < v.setting.name_count; i++)
        printf("%s  %s\n", i ? "" : "Further names in the masters' certificates:\n",
               v.setting.names[i]);
    if (!rc && strcmp(old, v.setting.address) != 0)
        printf("admin.conf on the masters is up to date. Replace your copies of it, and the "
               "kubeconfigs of other users.\n");
    session_answer_free(&v.answer);
    return rc;
}

static void balancer_await(struct session *s, const char *address)
{
    struct error why = {0};
    for (struct polling p = polling_start(BALANCER_PATIENCE_MS, ADDRESS_POLL_MS); polling_next(&p);)
        if (!balancer_check(s, address, &why)) return;
    print_line(stderr,
               "warning: %s. kubectl and the commands below need that load balancer; 'logship "
               "address unset' stops using it",
               why.text);
}

int api_address_init(struct session *s, const struct address_change *change, struct error *err)
{
    struct address_view v = {0};
    int rc = view_read(s, &v, err);
    if (!rc) rc = change_store(s, change, &v, err);
    if (!rc && change->address) rc = change_await(s, &v, err);
    if (!rc && change->address) view_print_address(&v, "  ");
    if (!rc && change->address && !change->floating) balancer_await(s, v.setting.address);
    session_answer_free(&v.answer);
    return rc;
}

static bool address_leads_to(const struct access_options *access, const char *master)
{
    const struct session_call call = {
        .path = "/logship/status", .total_ms = RESTORED_CALL_MS, .once = true};
    session_answer_auto struct session_answer a = {0};
    session_auto struct session *s = NULL;
    return !session_open(access, "logship-init", &s, NULL) &&
           !session_request(s, &call, &a, NULL) &&
           mp_is(mp_get(mp_read_buf(&a.packed), "self"), master);
}

int api_address_restored(struct session *s, const char *kubeconfig, const char *id,
                         struct error *err)
{
    struct address_view v = {0};
    int rc = view_read(s, &v, err);
    mem_auto char *server = mem_printf("https://%s", v.setting.address),
                  *master = mem_printf("m%s", id);
    const struct access_options access = {.kubeconfig = kubeconfig, .server = server};
    bool is_settled = rc || !v.setting.address[0];
    for (struct polling p = polling_start(RESTORED_PATIENCE_MS, ADDRESS_POLL_MS);
         !is_settled && polling_next(&p);)
        is_settled = address_leads_to(&access, master);
    if (!is_settled) {
        mem_auto char *command =
            printable_command(v.setting.floating ? "logship address set %s"
                                                 : "logship address set --load-balancer %s",
                              v.setting.address);
        printf("  %s does not forward to this master, so the cluster stops using it. To use it "
               "again:\n"
               "    %s\n",
               server, command);
        rc = change_store(s, &(struct address_change){.unsets = true}, &v, err);
        if (!rc) rc = change_await(s, &v, err);
    }
    session_answer_free(&v.answer);
    return rc;
}
