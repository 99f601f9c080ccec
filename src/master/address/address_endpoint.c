#include "master/address/address_endpoint.h"

#include "actors/admission/addresses/service_range.h"
#include "api/admission/admit.h"
#include "api/auth/caller.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "master/address/cluster_address.h"
#include "master/endpoints/endpoints.h"
#include "master/keys/keys_endpoint.h"
#include "master/sites/sites.h"
#include "proto/node/join_token.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <inttypes.h>
#include <stdlib.h>

struct address_job {
    struct gate_query query;
    uv_work_t probe;
    struct request *request; /* The API request, which owns this job. */
    struct core *core;
    const struct cluster_address *own;
    bool changes;
    struct address_setting wanted;
    uint64_t revision;
    istr secret_name;
    struct object *secret;
    /* The floating address of `wanted` if it is new and must be probed. Otherwise its size is 0. */
    struct floating_ip floating;
    struct buf json;
    struct error err;
};

static void address_job_free(void *state)
{
    struct address_job *j = state;
    object_unref(j->secret);
    buf_free(&j->json);
    mem_free(j);
}

/* --- On the core thread --- */

/* Returns the status of a master that is running, or NULL if it is down or has not sent one. */
static const struct peer_status *running_status(struct core *core, unsigned slot)
{
    const struct member *other = members_get(&core->members, slot);
    if (slot == core->members.self) return &core->members.own;
    return other && other->up && other->known ? &other->peer_status : NULL;
}

static void address_describe(struct address_job *j, const struct address_setting *stored,
                             bool is_invalid)
{
    struct core *core = j->core;
    buf_auto struct buf setting = BUF_INIT;
    record_list_auto struct record_list pending = {0};
    uint64_t revision = j->secret ? j->secret->revision : 0;
    for (unsigned slot = 1; slot <= core->members.count; slot++) {
        const struct peer_status *f = running_status(core, slot);
        if (f && f->follows_address && f->address_revision != revision)
            record_list_add(&pending, FIELD_TEXT(NULL, core_member_name(core, slot)));
    }
    address_setting_put_json(stored, &setting);
    const char *port = strrchr(core->members.own.api_address, ':');
    record_write_json(
        &j->json,
        RECORD(FIELD_JSON("setting", &setting), FIELD_UINT("revision", revision),
               FIELD_BOOL("invalid", is_invalid),
               FIELD_UINT("port", port ? strtoul(port + 1, NULL, 10) : 0),
               FIELD_TEXT("holder", core_member_name(core, members_address_holder(&core->members))),
               FIELD_LIST("pending", &pending)));
}

static int check_masters(const struct address_job *j, struct error *err)
{
    struct master_places places;
    struct str host = address_host(j->wanted.address);
    master_places_collect(j->core, &places);
    for (unsigned slot = 1; slot <= j->core->members.count; slot++) {
        const struct master_place *p = &places.slots[slot - 1];
        const struct peer_status *f = running_status(j->core, slot);
        if (f && !f->follows_address && (host.n || j->wanted.name_count))
            return error_set(err, E_CONFLICT,
                             "m%" PRIu64 " would not apply this: upgrade it, or run 'logship init "
                             "--adopt' on its machine if it was set up by hand",
                             p->id);
        if (j->wanted.floating &&
            (str_eq(host, address_host(p->peer)) || str_eq(host, address_host(p->api))))
            return error_set(err, E_INVALID,
                             "%.*s is the address of m%" PRIu64 ". Choose an unused address",
                             STR_ARGS(host), p->id);
    }
    const struct site_view *v = sites_view(j->core->sites);
    for (unsigned i = 0; j->wanted.floating && i < v->master_count; i++)
        if (str_eq(host, address_host(v->masters[i].api)))
            return error_set(err, E_INVALID,
                             "%.*s is the address of a master of site %s. Choose an unused address",
                             STR_ARGS(host), v->masters[i].site);
    return 0;
}

static bool is_in_cluster_ranges(const struct core_options *o, struct ip ip)
{
    bool inside = !o->service_range_count && ip_range_contains(service_range_default, ip);
    for (unsigned i = 0; i < o->service_range_count; i++)
        inside = inside || ip_range_contains(o->service_ranges[i], ip);
    for (unsigned i = 0; i < o->pod_range_count; i++)
        inside = inside || ip_range_contains(o->pod_ranges[i], ip);
    return inside;
}

static int address_check_change(struct address_job *j, const struct address_setting *stored,
                                struct error *err)
{
    struct ip ip = address_setting_floating_ip(&j->wanted);
    if (j->revision != (j->secret ? j->secret->revision : 0))
        return error_set(err, E_BUSY, "the setting has changed meanwhile; read it again");
    if (ip.size && is_in_cluster_ranges(&j->core->options, ip))
        return error_set(err, E_INVALID,
                         "%s is in the range for pods or Services. Choose an unused address in the "
                         "masters' network",
                         j->wanted.address);
    if (!ip_equal(ip, address_setting_floating_ip(stored))) j->floating.ip = ip;
    return check_masters(j, err);
}

static void address_on_core(struct gate_query *q, struct system *s)
{
    struct address_job *j = container_of(q, struct address_job, query);
    struct address_setting stored = j->own->applied;
    struct error invalid = {0};
    (void)s;
    j->secret = object_ref(cluster_address_secret(j->core));
    j->secret_name = cluster_address_secret_name(j->core);
    bool is_invalid = cluster_address_read(j->secret, &stored, &invalid) != 0;
    if (j->changes)
        address_check_change(j, &stored, &j->err);
    else
        address_describe(j, &stored, is_invalid);
}

/* --- On the edge thread --- */

static void address_stored(struct request *r, const struct result *result)
{
    struct address_job *j = r->state;
    int code = result->http == 409 ? E_BUSY : result->http >= 500 ? E_CLOSED : E_DENIED;
    if (result->http >= 300) error_set(&j->err, code, "%s", result->message);
    record_write_json(&j->json, RECORD(FIELD_UINT("revision", result->revision)));
    keys_reply(r, &j->json, &j->err);
}

static struct doc *address_secret_body(const struct address_job *j)
{
    buf_auto struct buf json = BUF_INIT, packed = BUF_INIT;
    address_setting_put_json(&j->wanted, &json);
    const struct record_field setting = FIELD_TEXT(ADDRESS_ANNOTATION, &json);
    if (!j->secret) {
        record_write(&packed, RECORD(FIELD_MAP("metadata", FIELD_MAP("annotations", setting)),
                                     FIELD_TEXT("type", ADDRESS_SECRET_TYPE)));
        return doc_from_buf(&packed);
    }
    record_write(&packed,
                 FIELD_EDIT(NULL, doc_path(j->secret->body, "metadata.annotations"), setting));
    return edit_doc(j->secret->body, "metadata.annotations", buf_str(&packed));
}

static void address_finish(struct address_job *j)
{
    struct request *r = j->request;
    if (r->x && (j->err.code || !j->changes)) {
        keys_reply(r, &j->json, &j->err);
    } else if (r->x) {
        struct command *c = command_new(j->secret ? COMMAND_UPDATE : COMMAND_CREATE, kind_secret,
                                        istr_of(JOIN_NAMESPACE), istr_str(j->secret_name), r->user);
        c->body = address_secret_body(j);
        c->revision = j->revision;
        caller_record(r, j->secret ? STR("update") : STR("create"));
        admit_describe(r, (struct mp){0});
        c->requester = doc_ref(r->requester);
        request_command(r, c, address_stored);
    }
    request_unref(r);
}

/* Runs on the thread pool. */
static void address_probe(uv_work_t *work)
{
    struct address_job *j = container_of(work, struct address_job, probe);
    struct error why = {0};
    if (floating_ip_check(&j->floating, false, &why) || floating_ip_probe(&j->floating, &why))
        error_set(&j->err, E_INVALID, "%s cannot hold %s: %s. " FLOATING_IP_HINT,
                  j->core->options.name, j->wanted.address, why.text);
}

static void address_probed(uv_work_t *work, int canceled)
{
    struct address_job *j = container_of(work, struct address_job, probe);
    if (canceled) error_set(&j->err, E_CLOSED, "this master is stopping");
    address_finish(j);
}

static void address_decided(struct gate_query *q, int status)
{
    struct address_job *j = container_of(q, struct address_job, query);
    if (status) error_set(&j->err, E_TIMEOUT, "the masters have no quorum now; try again");
    if (!j->err.code && j->floating.ip.size)
        uv_queue_work(endpoints_of(j->request)->loop, &j->probe, address_probe, address_probed);
    else
        address_finish(j);
}

void address_endpoint_serve(struct request *r)
{
    bool changes = str_is(http_method(r->x), "PUT");
    uint64_t revision = 0;
    if (!r->masters || r->impersonates) {
        reply_error(r, 403, NULL,
                    "only members of the group system:masters may manage the API's address, and "
                    "not through impersonation");
    } else if (!changes && !str_is(http_method(r->x), "GET")) {
        reply_no_such_method(r);
    } else if (changes && !str_to_u64(http_param(r->x, "revision"), &revision)) {
        reply_error(r, 400, NULL,
                    "the parameter 'revision' is required; use the revision that GET returns");
    } else if (params_are_known(r->x, changes ? " revision " : " ")) {
        struct address_job *j = mem_new(struct address_job);
        j->query = (struct gate_query){.on_core = address_on_core, .done = address_decided};
        j->request = request_ref(r);
        j->core = endpoints_of(r)->core;
        j->own = endpoints_of(r)->address;
        j->changes = changes;
        j->revision = revision;
        r->state = j;
        r->state_free = address_job_free;
        if (changes && address_setting_parse(http_body(r->x), &j->wanted, &j->err)) {
            j->err.code = E_INVALID;
            address_finish(j);
        } else {
            api_query(r->api, &j->query, FRESH_LINEARIZABLE);
        }
    }
}
