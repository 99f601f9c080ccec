#include "master/settings/sync/settings_endpoint.h"

#include "actors/system/guarded_objects.h"
#include "api/auth/caller.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "history/retention/policy.h"
#include "master/endpoints/endpoints.h"
#include "master/keys/keys_endpoint.h"
#include "master/settings/sync/cluster_settings.h"
#include "master/settings/sync/network_settings.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

struct settings_request {
    struct gate_query query;
    struct request *request;
    struct cluster_settings *cluster;
    bool applies, is_dry_run, may_drop_history, has_precondition;
    uint64_t expected_revision;
    struct settings document;
    uint64_t nulls;

    /* The core fills in the remaining fields. */
    uint64_t revision;
    struct stored_settings result;
    struct record_list masters;
    bool changes;
    char *drops_history;
    struct command *command;
    struct error err;
};

static void settings_request_free(void *state)
{
    struct settings_request *s = state;
    if (s->command) command_free(s->command);
    settings_free(&s->document);
    stored_settings_free(&s->result);
    record_list_free(&s->masters);
    mem_free(s->drops_history);
    mem_free(s);
}

static struct record_field names_field(const char *key, uint64_t which, struct record_list *storage)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (which & setting_bit(i))
            record_list_add(storage, FIELD_TEXT(NULL, setting_rows[i].name));
    return FIELD_LIST(key, storage);
}

/* --- On the core --- */

static void settings_describe_master(struct settings_request *s, const struct settings_master *m)
{
    record_list_auto struct record_list overrides = {0}, superseded = {0}, restart = {0};
    const struct settings_report *r = &m->report;
    record_list_add(
        &s->masters,
        RECORD(FIELD_TEXT("name", m->name), FIELD_BOOL("reachable", m->is_live),
               FIELD_UINT("revision", r->revision),
               names_field("overrides", settings_overridden(&s->result, r), &overrides),
               names_field("superseded", settings_superseded(&s->result, r), &superseded),
               names_field("needsRestart", r->needs_restart, &restart),
               FIELD_BOOL("failed", r->has_failed)));
}

static int settings_check_cluster(const struct cluster_settings *c, struct error *err)
{
    struct world *w = c->core->world;
    for (const struct settings_master *m = c->masters.items;
         m < c->masters.items + c->masters.count; m++)
        if (m->is_live && !m->has_report)
            return error_set(err, E_CONFLICT,
                             "%s runs a version without cluster settings; upgrade it", m->name);
    if (!settings_secret_find(w) &&
        world_get(w, kind_secret, istr_of(SETTINGS_NAMESPACE), STR(SETTINGS_SECRET)))
        return error_set(
            err, E_CONFLICT,
            "the Secret " SETTINGS_NAMESPACE "/" SETTINGS_SECRET
            " is needed for the cluster's settings: use a different name for your own Secret");
    return 0;
}

/* Nodes and Services keep the addresses that they have, so a range can only get a second IP family. */
static int settings_check_range(const struct settings_request *s, enum setting which,
                                struct error *err)
{
    const struct cluster_settings *c = s->cluster;
    const char *used = settings_get(&c->started, which),
               *wanted = settings_get(&s->result.values, which);
    mem_auto char *first = mem_printf("%s,", used);
    if (s->result.origins[which].version == c->file.stored.origins[which].version ||
        strcmp(used, wanted) == 0 || str_starts(str_of(wanted), first))
        return 0;
    return error_set(
        err, E_INVALID,
        "%s cannot change to %s, because addresses of its range are in use: set it to %s",
        setting_rows[which].name, wanted, used);
}

/* While retention is held, the cluster keeps everything, whatever this master's policy says. */
static char *settings_describe_drop(const struct settings_request *s)
{
    const struct cluster_settings *c = s->cluster;
    const char *before = c->core->holds_history ? NULL : c->merged.of[SETTING_KEEP_PAST];
    const char *after = s->document.of[SETTING_KEEP_PAST];
    struct keep_policy old, new;
    if (!after || !s->changes) return NULL;
    if (!keep_policy_parse(before, &old, NULL) && !keep_policy_parse(after, &new, NULL) &&
        !keep_policy_keeps_less(&new, &old))
        return NULL;
    return mem_printf("keep-past %s keeps less history than the cluster keeps now (%s), so all "
                      "sites will drop history permanently",
                      after, before && *before ? before : "everything");
}

/* A new cluster stores its masters' options only at the next heartbeat, and a document that arrives
 * earlier may depend on them. Options that the heartbeat would not store are left out here too. */
static void settings_adopt_early(struct settings_request *s)
{
    struct cluster_settings *c = s->cluster;
    stored_settings_auto struct stored_settings adopted = {0};
    struct error refused = {0};
    stored_settings_copy(&s->result, &adopted);
    settings_adopt(&adopted, &c->masters, &c->merged);
    if (settings_check(&adopted.values, &refused) ||
        cluster_settings_check_level(c, &adopted.values, &refused))
        return;
    stored_settings_free(&s->result);
    s->result = adopted;
    adopted = (struct stored_settings){0};
}

static int settings_plan(struct settings_request *s, struct error *err)
{
    struct cluster_settings *c = s->cluster;
    if (s->has_precondition && s->expected_revision != s->revision)
        return error_set(err, E_CONFLICT, "the settings have changed in the meantime; try again");
    if (!s->revision) settings_adopt_early(s);
    settings_apply(&s->result, &c->masters, &s->document, s->nulls);
    int rc = settings_check_cluster(c, err);
    if (!rc) rc = settings_check(&s->result.values, err);
    if (!rc) rc = settings_check_limits(&s->result.values, &c->file.stored.values, err);
    if (!rc) rc = settings_check_range(s, SETTING_CLUSTER_CIDR, err);
    if (!rc) rc = settings_check_range(s, SETTING_SERVICE_CLUSTER_IP_RANGE, err);
    if (!rc) rc = cluster_settings_check_level(c, &s->result.values, err);
    if (!rc) rc = network_settings_check_change(c, &s->result.values, err);
    if (rc) return rc;
    s->changes = c->unreadable.code || !stored_settings_equal(&s->result, &c->file.stored);
    s->drops_history = settings_describe_drop(s);
    if (s->is_dry_run || !s->changes) return 0;
    if (s->drops_history && !s->may_drop_history)
        return error_set(err, E_INVALID, "confirm the change with dropHistory=true: %s",
                         s->drops_history);
    s->command = cluster_settings_command(c, &s->result, s->request->user);
    return 0;
}

static void settings_on_core(struct gate_query *q, struct system *system)
{
    struct settings_request *s = container_of(q, struct settings_request, query);
    struct cluster_settings *c = s->cluster;
    cluster_settings_update(c);
    const struct object *secret = settings_secret_find(system_world(system));
    s->revision = secret ? secret->revision : 0;
    stored_settings_copy(&c->file.stored, &s->result);
    if (s->applies)
        s->err.code = settings_plan(s, &s->err);
    else if (c->unreadable.code)
        error_set(&s->err, E_CONFLICT,
                  "the stored settings cannot be read: %s. 'logship settings apply' replaces them",
                  c->unreadable.text);
    for (unsigned i = 0; i < c->masters.count; i++)
        settings_describe_master(s, &c->masters.items[i]);
}

/* --- On the edge --- */

static void settings_reply(struct settings_request *s)
{
    record_list_auto struct record_list adopted = {0};
    buf_auto struct buf document = BUF_INIT, json = BUF_INIT;
    if (!s->err.code) settings_write(&s->result.values, &document);
    record_write_json(&json,
                      RECORD(FIELD_UINT("revision", s->revision),
                             FIELD_IF(s->applies, FIELD_BOOL("changed", s->changes)),
                             FIELD_VALUE("settings", &document),
                             names_field("adopted", stored_settings_adopted(&s->result), &adopted),
                             OMIT_EMPTY(FIELD_TEXT("dropsHistory", s->drops_history)),
                             FIELD_LIST("masters", &s->masters)));
    keys_reply(s->request, &json, &s->err);
}

static void settings_stored(struct request *r, const struct result *result)
{
    struct settings_request *s = r->state;
    s->revision = result->revision;
    if (result->http >= 300)
        reply_error(r, result->http, result->reason, "%s", result->message);
    else
        settings_reply(s);
}

static void settings_queried(struct gate_query *q, int status)
{
    struct settings_request *s = container_of(q, struct settings_request, query);
    struct request *r = s->request;
    if (status) error_set(&s->err, E_TIMEOUT, "the masters have no quorum now; try again");
    if (r->x && s->command && !s->err.code) {
        struct command *command = s->command;
        s->command = NULL;
        caller_record(r, command->op == COMMAND_CREATE ? STR("create") : STR("update"));
        request_command(r, command, settings_stored);
    } else if (r->x) {
        settings_reply(s);
    }
    request_unref(r);
}

static int settings_read_flag(struct http_exchange *x, const char *name, bool *out,
                              struct error *err)
{
    const struct str text = http_param(x, name);
    *out = str_is(text, "true");
    return !text.p || *out || str_is(text, "false")
               ? 0
               : error_set(err, E_INVALID, "%s must be true or false", name);
}

static int settings_read_request(struct settings_request *s, struct http_exchange *x,
                                 struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    const struct str revision = http_param(x, "revision"), body = http_body(x);
    s->has_precondition = revision.p;
    if (revision.p && !str_to_u64(revision, &s->expected_revision))
        return error_set(err, E_INVALID, "revision must be a number");
    int rc = settings_read_flag(x, "dryRun", &s->is_dry_run, err);
    if (!rc) rc = settings_read_flag(x, "dropHistory", &s->may_drop_history, err);
    if (!rc) rc = json_parse(body.p, body.n, &packed, err);
    return rc ? rc : settings_read(mp_read_buf(&packed), &s->document, &s->nulls, err);
}

void settings_endpoint_serve(struct request *r)
{
    const bool applies = str_is(http_method(r->x), "PUT");
    if (!r->masters || r->impersonates) {
        reply_error(r, 403, NULL,
                    "only members of the group system:masters may read or change the settings, and "
                    "not through impersonation");
        return;
    }
    if (!applies && !str_is(http_method(r->x), "GET")) {
        reply_error(r, 405, NULL, "use GET or PUT");
        return;
    }
    if (!params_are_known(r->x, applies ? " revision dryRun dropHistory " : " none ")) return;
    struct settings_request *s = mem_new(struct settings_request);
    s->query = (struct gate_query){.on_core = settings_on_core, .done = settings_queried};
    s->cluster = endpoints_of(r)->settings;
    s->applies = applies;
    r->state = s;
    r->state_free = settings_request_free;
    if (applies && settings_read_request(s, r->x, &s->err)) {
        reply_error(r, 400, NULL, "%s", s->err.text);
        return;
    }
    s->request = request_ref(r);
    api_query(r->api, &s->query, FRESH_LINEARIZABLE);
}
