#include "history/sandbox/simulation/simulation.h"

#include "actors/controllers/controllers.h"
#include "actors/objects/world/world_edit.h"
#include "actors/scheduler/scheduler.h"
#include "base/clock.h"
#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

/* The clock advances in steps that double. A complete fork outwaits the longest backoff of a controller, whereas a
 * diagnosis, which needs many forks, also stops after BRIEF_STEPS_MAX. */
enum { FIRST_STEP_MS = 250, QUIET_STEPS = 9, BRIEF_QUIET_STEPS = 5, BRIEF_STEPS_MAX = 60 };

static const struct {
    const struct controller *type;
    bool needs_complete;
} simulated[] = {
    {.type = &serviceaccount_controller},
    {.type = &replicaset_controller},
    {.type = &endpoints_controller},
    {.type = &quota_controller},
    {.type = &disruption_controller},
    {.type = &job_controller},
    {.type = &deployment_controller},
    {.type = &statefulset_controller},
    {.type = &daemonset_controller},
    {.type = &volume_binder_controller},
    {.type = &ephemeral_claims_controller},
    {.type = &default_class_controller},
    {.type = &resource_claims_controller},
    {.type = &device_taints_controller, .needs_complete = true},
    {.type = &garbage_collector, .needs_complete = true},
    {.type = &namespace_controller, .needs_complete = true},
    {.type = &crd_controller, .needs_complete = true},
    {.type = &volume_protection_controller, .needs_complete = true},
    {.type = &roles_controller, .needs_complete = true},
};

struct object *simulation_copy(struct world *w, const struct object *o, struct mp body)
{
    struct ident *id = ident_new(o->id->kind, o->id->ns, object_name(o));
    doc_auto struct doc *status = status_whole(o->status);
    id->uid = o->id->uid;
    id->created_revision = o->id->created_revision;
    id->created_s = o->id->created_s;
    struct object *copy = object_new(id, docs_intern_bytes(&w->docs, body.raw),
                                     status ? doc_new(doc_bytes(status).p, status->len) : NULL);
    copy->generation = o->generation;
    copy->source_version = o->source_version;
    copy->revision = o->revision;
    copy->node = o->node;
    copy->deleted_s = o->deleted_s;
    copy->grace_s = o->grace_s;
    return copy;
}

void simulation_put(struct world *w, struct object *o)
{
    /* Caches depend on the digests of other kinds, but those of pods would only take much of a plan's time. */
    if (o->id->kind != kind_pod && !o->sealed) object_seal(o);
    o->sealed = true;
    world_put(w, o);
}

static struct subscriber *simulation_start(struct simulation *s, const struct controller *type)
{
    struct subscriber *started = controller_start(type, s->system, &controller_times_default);
    /* A plan reads only Endpoints, which have the same addresses as EndpointSlices. */
    for (unsigned k = 0; s->options.is_complete && k < COUNT_OF(type->duties); k++)
        if (str_is(str_of(type->duties[k]), "endpointslice")) type->leave(started, 1U << k);
    return started;
}

struct simulation *simulation_new(struct world *w, const struct simulation_options *options)
{
    struct simulation *s = mem_new(struct simulation);
    *s = (struct simulation){.world = w, .options = *options, .first_revision = w->revision};
    w->format = LEVEL_NEWEST;
    if (!(s->leader = dry_run_new(w, &s->options.leader))) {
        world_free(w);
        mem_free(s);
        return NULL;
    }
    s->system = dry_run_system(s->leader);
    s->controllers = mem_zalloc(COUNT_OF(simulated) * sizeof(struct subscriber *));
    for (size_t i = 0; i < COUNT_OF(simulated); i++)
        if (options->is_complete || !simulated[i].needs_complete)
            s->controllers[i] = simulation_start(s, simulated[i].type);
    if (!options->places_anywhere) s->scheduler = scheduler_start(s->system, LEAST_ALLOCATED);
    s->surroundings = surroundings_new(s);
    return s;
}

void simulation_free(struct simulation *s)
{
    if (!s) return;
    /* The reviews and the entry that are under way must end before their senders do. */
    dry_run_stop(s->leader);
    simulation_api_free(s->api);
    dry_run_free(s->leader);
    for (size_t i = 0; i < COUNT_OF(simulated); i++)
        if (s->controllers[i]) controller_stop(simulated[i].type, s->controllers[i]);
    if (s->scheduler) scheduler_free(s->scheduler);
    surroundings_free(s->surroundings);
    world_free(s->world);
    mem_free(s->controllers);
    mem_free(s);
}

bool simulation_is_late(struct simulation *s)
{
    s->is_exhausted |= s->world->revision - s->first_revision > s->options.events_max ||
                       clock_now_ms() >= s->options.end_ms || (s->options.left && *s->options.left);
    return s->is_exhausted;
}

static void simulation_run_leader(struct simulation *s)
{
    while (!simulation_is_late(s) && dry_run_turn(s->leader)) continue;
}

void simulation_settle(struct simulation *s)
{
    bool is_brief = !s->options.is_complete;
    for (int step = 0, quiet = 0;
         is_brief ? quiet < BRIEF_QUIET_STEPS && step < BRIEF_STEPS_MAX : quiet < QUIET_STEPS;
         step++, quiet++) {
        uint64_t changed = world_changed(s->world, kind_pod), seen;
        bool retries = !step;
        simulation_run_leader(s);
        do {
            if (s->is_exhausted) return;
            seen = s->world->revision;
            surroundings_act(s->surroundings, retries);
            simulation_run_leader(s);
            retries = false;
        } while (seen != s->world->revision);
        if (changed != world_changed(s->world, kind_pod)) quiet = 0;
        s->world->time_ms += FIRST_STEP_MS << quiet;
    }
}

void simulation_hold_reports(struct simulation *s, bool holds)
{
    if (s->scheduler) scheduler_hold_reports(s->scheduler, holds);
}

struct doc *simulation_next_job(const struct object *cron_job, struct mp template)
{
    mem_auto char *name = mem_printf("%.*s-next-run", STR_ARGS(object_name(cron_job)));
    return RECORD_DOC(FIELD_EDIT("metadata", mp_get(template, "metadata"), FIELD_TEXT("name", name),
                                 FIELD_OWNERS(cron_job)),
                      FIELD_COPY("spec", template));
}
