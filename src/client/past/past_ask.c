/* The code that all `logship past` subcommands share for connecting to the cluster, sending requests and printing JSON
 * or YAML. */
#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "client/catalog.h"
#include "client/past/past_cli.h"
#include "history/replay/event_line.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"
#include "proto/codec/json_indent.h"
#include "proto/codec/yaml_write.h"
#include "proto/scalar/time_zone.h"
#include "proto/schema/schema.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"

int past_cli_prepare(struct past_cli *p, struct error *err)
{
    if (p->now_ms) return 0;
    struct str format = str_of(p->output ? p->output : "");
    p->json = str_is(format, "json");
    p->yaml = str_is(format, "yaml");
    p->wide = str_is(format, "wide");
    if (p->output && !p->json && !p->yaml && !p->wide)
        return error_set(err, E_INVALID, "--output can be json, yaml or wide, not %s", p->output);
    if (p->connect_timeout_s && !p->clusters)
        return error_set(err, E_INVALID, "--connect-timeout needs --clusters");
    p->now_ms = clock_wall_ms();
    p->zone = p->utc ? NULL : local_zone();
    return 0;
}

int past_cli_open(struct past_cli *p, struct error *err)
{
    if (p->session) return 0;
    int rc = past_cli_prepare(p, err);
    if (!rc) rc = session_open(&p->access, PAST_AGENT, &p->session, err);
    if (!rc) session_show_progress(p->session, "Waiting for the master");
    return rc;
}

void past_cli_accept_dry_run(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--dry-run=client") == 0 || strcmp(argv[i], "--dry-run=server") == 0)
            argv[i] = "--dry-run";
}

void past_cli_close(struct past_cli *p)
{
    session_close(p->session);
    time_zone_free(p->zone);
    mem_free(p->access.as_groups.items);
}

int past_cli_resolve(struct past_cli *p, struct past_target *t, struct error *err)
{
    const struct kind *kind = t->type ? kind_find_by_name(t->type, NULL) : NULL;
    struct catalog now = {0};
    if (!t->type) return 0;
    if (kind && !kind->custom) {
        t->key = mem_strdup(kind->key);
        t->cluster_wide = !kind->namespaced;
        return 0;
    }
    int rc = catalog_load(&now, p->session, "", err);
    const struct api_type *type = rc ? NULL : catalog_find_by_name(&now, t->type);
    p->lacks_type = !rc && !type && !kind;
    if (type) t->cluster_wide = !type->namespaced;
    if (type || kind) /* A custom resource's CRD may have been deleted. */
        t->key = mem_strdup(type ? type->key : kind->key);
    else if (!rc)
        rc = error_set(err, E_INVALID,
                       "there is no kind called '%s'; if its definition was deleted, write it in "
                       "full, as crontabs.stable.example.com",
                       t->type);
    catalog_free(&now);
    return rc;
}

const char *past_cli_namespace(const struct past_cli *p, const struct past_target *t)
{
    if (p->all || (t && t->cluster_wide)) return NULL;
    return p->ns ? p->ns : session_namespace(p->session);
}

void past_cli_target_params(const struct past_cli *p, const struct past_target *t,
                            struct buf *target)
{
    past_cli_param(target, "resource", t->key);
    past_cli_param(target, "name", t->name);
    past_cli_param(target, "namespace", past_cli_namespace(p, t));
}

void past_cli_param(struct buf *target, const char *name, const char *value)
{
    if (!value) return;
    buf_printf(target, "%c%s=", strchr(target->data, '?') ? '&' : '?', name);
    http_put_escaped(str_of(value), "", target);
}

int past_cli_moment_param(const struct past_cli *p, struct buf *target, const char *name,
                          const char *moment, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    if (!moment) return 0;
    int rc = put_moment(p->zone, p->now_ms, moment, &text, err);
    if (rc) return error_wrap(err, rc, "--%s", name);
    past_cli_param(target, name, text.data);
    return 0;
}

/* Returns advice on how to grant the history permission that the rejection names, or NULL if an ordinary permission is
 * missing. */
static const char *missing_right(const struct session_answer *a)
{
    struct mp status = mp_read_buf(&a->packed);
    mem_auto char *message = object_text(status, "message");
    if (strstr(message, "secrets/past"))
        return SEPARATE_PERMISSION_HINT("Reading old Secrets", "old-secrets",
                                        "--verb=get --resource=secrets/past");
    if (strstr(message, "/logship/"))
        return "For the whole cluster, bind this role: kubectl create clusterrole past --verb=get "
               "--non-resource-url='/logship/past/*,/logship/at/*'";
    return NULL;
}

int past_cli_ask(struct past_cli *p, const char *target, struct session_answer *out,
                 struct error *err)
{
    const struct session_call call = {.method = "GET", .path = target, .quiet = p->quiet};
    int rc = session_request(p->session, &call, out, err);
    if (rc || out->status == 200) return rc;
    if (session_lacks_path(out))
        return error_set(
            err, E_UNSUPPORTED,
            "%s answers no questions about the past: it is a replay, an older master, or "
            "no Logship. 'logship log --dir' reads the log of a directory or a backup",
            session_server(p->session));
    rc = session_refusal(p->session, out, missing_right(out), err);
    buf_auto struct buf text = BUF_INIT;
    if (err) put_local_sentence(p->zone, str_of(err->text), &text);
    return text.len ? error_set(err, rc, "%s", text.data) : rc;
}

bool past_cli_print_document(const struct past_cli *p, struct str packed)
{
    buf_auto struct buf text = BUF_INIT, compact = BUF_INIT;
    struct mp document = mp_read(packed.p, packed.n);
    if (!p->json && !p->yaml) return false;
    if (p->yaml) {
        yaml_write(document, &text);
    } else {
        json_write(document, &compact);
        json_indent(&(struct json_indent){0}, buf_str(&compact), &text);
        printable_escape(&text, 0, PRINTABLE_JSON);
        buf_putc(&text, '\n');
    }
    output_show(buf_str(&text));
    return true;
}
