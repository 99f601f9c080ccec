/* Finds the syncs of Flux.
 *
 * Before a controller of Flux applies objects, it writes the revision and the condition Reconciling to the status of
 * the Kustomization or HelmRelease. It writes that status again only after it has applied and pruned all objects. With
 * health checks, it then waits, and the result is in the first later status whose condition Ready is not Unknown. A
 * HelmRelease is normally deployed by a run of Helm (release_helm.c), and has such a sync only when its controller
 * corrects drift. */
#include "history/query/release_run.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/schema/kind_info.h"

#define KUSTOMIZATIONS "kustomizations.kustomize.toolkit.fluxcd.io"
#define HELM_RELEASES  "helmreleases.helm.toolkit.fluxcd.io"
#define HELM_CHARTS    "helmcharts.source.toolkit.fluxcd.io"

/* --- the state of Flux's objects --- */

/* Returns the condition if it has this value, and otherwise MP_END. */
static struct mp condition_with(struct mp status, const char *type, const char *value)
{
    struct mp condition = condition_find(mp_get(status, "conditions"), str_of(type));
    return mp_is(mp_get(condition, "status"), value) ? condition : (struct mp){0};
}

static bool has_condition(struct mp status, const char *type, const char *value)
{
    return condition_with(status, type, value).type == MP_MAP;
}

static struct mp reconciling(struct mp status)
{
    struct mp condition = condition_with(status, "Reconciling", "True");
    return mp_is(mp_get(condition, "reason"), "ProgressingWithRetry") ? (struct mp){0} : condition;
}

enum sync_step { SYNC_IDLE, SYNC_PREPARING, SYNC_APPLYING, SYNC_WAITING };

/* The message decides if it is a known one, because Healthy stays Unknown after checks that were interrupted. */
static enum sync_step sync_step_of(struct mp status, bool is_helm)
{
    struct str message = mp_str(mp_get(reconciling(status), "message"));
    if (reconciling(status).type != MP_MAP) {
        /* A revision that was attempted, and has neither been applied nor failed, also shows a sync. */
        bool is_behind = !is_helm && !mp_same(mp_get(status, "lastAttemptedRevision"),
                                              mp_get(status, "lastAppliedRevision"));
        return is_behind && !has_condition(status, "Ready", "False") ? SYNC_APPLYING : SYNC_IDLE;
    }
    if (str_starts(message, "Fetching manifests") || str_starts(message, "Building manifests"))
        return SYNC_PREPARING;
    if (str_starts(message, "Detecting drift")) return SYNC_APPLYING;
    return str_starts(message, "Running health checks") ||
                   has_condition(status, "Healthy", "Unknown")
               ? SYNC_WAITING
               : SYNC_APPLYING;
}

/* Returns the generation that the controller is working on, or last worked on. */
static int64_t generation_in(struct mp status)
{
    return mp_i64(mp_get(reconciling(status), "observedGeneration"),
                  mp_i64(mp_get(status, "observedGeneration"), 0));
}

static struct mp body_of_spec(const struct past_event *e)
{
    return doc_root(e ? e->event.body : NULL);
}

/* --- sources --- */

/* Adds the source that a sourceRef names. The URL is left out if the client may not list the source. */
static void add_referenced_source(struct release_finder *f, struct release_run *run, struct mp ref,
                                  struct str ns, struct str chart, struct str revision)
{
    const char *key =
        kind_info_by_name(STR("source.toolkit.fluxcd.io"), mp_str(mp_get(ref, "kind")))->key;
    const struct kind *kind = key ? kind_by_key(str_of(key)) : NULL;
    struct release_owner source = {mp_str(mp_get(ref, "namespace")), mp_str(mp_get(ref, "name"))};
    struct past_events holder = {0};
    struct str url = {0}, commit = release_parse_commit(revision);
    if (!source.ns.n) source.ns = ns;
    if (kind && source.name.n && release_may_list(f, kind, source.ns, source.name)) {
        int64_t generation = generation_in(release_status_at(f, kind, source, run->first, &holder));
        const struct past_event *spec = release_spec_at(f, kind, source, run->first, generation);
        url = mp_str(mp_path(body_of_spec(spec), "spec.url"));
    }
    release_run_add_source(run, url, commit.n ? (struct str){0} : chart,
                           commit.n ? commit : revision);
    past_events_clear(&holder);
}

/* Adds the commit of the Kustomization that made this change to a HelmRelease, if one did. */
static void add_commit_of_change(struct release_finder *f, struct release_run *run,
                                 const struct past_event *e)
{
    buf_auto struct buf client = BUF_INIT;
    struct release_change c = {.e = e, .body = body_of_spec(e)};
    c.program = release_put_client(f, e, &client);
    c.client = buf_str(&client);
    const struct release_run *sync =
        str_is(c.program, "helm-controller") ? NULL : release_find_flux(f, &c);
    if (!sync || !sync->visible || !sync->source_count) return;
    release_run_add_source(run, buf_str(&sync->sources[0].repository), (struct str){0},
                           buf_str(&sync->sources[0].revision));
}

/* Adds the chart of a HelmRelease. A chart from a Git repository is identified by its commit. */
static void add_chart(struct release_finder *f, struct release_run *run, struct mp status,
                      struct mp body, struct str ns)
{
    const struct kind *kind = kind_by_key(STR(HELM_CHARTS));
    struct past_events holder = {0};
    struct release_owner chart = {0};
    struct mp template = mp_path(body, "spec.chart.spec"), ref = mp_path(body, "spec.chartRef");
    struct str name = mp_str(mp_get(template, "chart")), commit = {0};
    chart.name = mp_str(mp_get(status, "helmChart"));
    if (kind && chart.name.n && str_split(&chart.name, '/', &chart.ns) &&
        release_may_list(f, kind, chart.ns, chart.name))
        commit = release_parse_commit(
            mp_str(mp_get(release_status_at(f, kind, chart, run->first, &holder),
                          "observedSourceArtifactRevision")));
    add_referenced_source(f, run, ref.type == MP_MAP ? ref : mp_get(template, "sourceRef"), ns,
                          name.n ? name : mp_str(mp_get(ref, "name")),
                          commit.n ? commit : mp_str(mp_get(status, "lastAttemptedRevision")));
    past_events_clear(&holder);
}

/* --- runs of Helm --- */

void release_put_flux_storage(struct release_finder *f, struct release_owner owner,
                              uint64_t revision, struct buf *out)
{
    struct past_events holder = {0};
    struct mp status =
        release_status_at(f, kind_by_key(STR(HELM_RELEASES)), owner, revision, &holder);
    struct str ns = mp_str(mp_get(status, "storageNamespace"));
    buf_printf(out, "%.*s", STR_ARGS(ns.n ? ns : owner.ns));
    past_events_clear(&holder);
}

void release_adopt_for_flux(struct release_finder *f, struct release_run *run,
                            struct release_owner owner)
{
    const struct kind *kind = kind_by_key(STR(HELM_RELEASES));
    struct past_events holder = {0};
    run->tool = "Flux";
    run->noun = "HelmRelease";
    buf_clear(&run->initiator);
    buf_append(&run->owner_ns, owner.ns.p, owner.ns.n);
    buf_append(&run->owner_name, owner.name.p, owner.name.n);
    /* The status does not describe what a rollback restores. */
    bool deploys = run->action == RELEASE_INSTALL || run->action == RELEASE_UPGRADE;
    if (!kind || !deploys || !release_may_list(f, kind, owner.ns, owner.name)) return;
    struct mp status = release_status_at(f, kind, owner, run->first, &holder);
    int64_t generation = generation_in(status);
    const struct past_event *spec = release_spec_at(f, kind, owner, run->first, generation);
    if (spec && generation != mp_i64(mp_get(status, "observedGeneration"), 0))
        add_commit_of_change(f, run, spec);
    add_chart(f, run, status, body_of_spec(spec), owner.ns);
    past_events_clear(&holder);
}

/* --- syncs --- */

struct sync_search {
    struct release_run *run;
    struct mp attempted;
};

static bool end_at_result(void *ctx, struct past_event *e)
{
    const struct sync_search *s = ctx;
    struct release_run *run = s->run;
    struct mp status = doc_root(e->event.status);
    if (e->event.type != EVENT_STATUS && e->event.type != EVENT_REMOVED) return true;
    if (!run->ended_ms)
        run->ended_ms = e->time_ms; /* The writes end here, even if health checks follow. */
    run->has_applied |= sync_step_of(status, false) == SYNC_WAITING;
    /* A controller that was restarted may go on to another revision, without a result for this one. */
    bool is_open = has_condition(status, "Ready", "Unknown");
    if (is_open && mp_same(mp_get(status, "lastAttemptedRevision"), s->attempted)) return true;
    run->last = e->revision;
    run->running = false;
    run->failed = is_open || has_condition(status, "Ready", "False");
    return false;
}

static bool is_applying_at(struct release_finder *f, const struct kind *kind,
                           struct release_owner owner, uint64_t revision)
{
    struct past_events holder = {0};
    enum sync_step step = sync_step_of(release_status_at(f, kind, owner, revision, &holder), false);
    past_events_clear(&holder);
    return step == SYNC_APPLYING;
}

static struct release_run *load_reconciliation(struct release_finder *f, const struct kind *kind,
                                               struct release_owner owner, uint64_t revision,
                                               bool is_helm)
{
    struct past_events holder = {0};
    struct release_run *run = NULL;
    struct mp status = release_status_at(f, kind, owner, revision, &holder);
    /* A recording may have a write of Flux just after the start of the wait, which opens no new sync. */
    while (sync_step_of(status, is_helm) == SYNC_WAITING) {
        revision = holder.items[0].revision - 1;
        past_events_clear(&holder);
        status = release_status_at(f, kind, owner, revision, &holder);
    }
    if (holder.count && sync_step_of(status, is_helm) != SYNC_IDLE) {
        run = release_run_add(f, &holder.items[0], owner.name);
        const struct release_search s = {.kind = kind, .object = owner, .from = revision + 1};
        release_run_follow(f, run, &s, end_at_result,
                           &(struct sync_search){run, mp_get(status, "lastAttemptedRevision")});
        int64_t generation = generation_in(status);
        struct str attempted = mp_str(mp_get(status, "lastAttemptedRevision"));
        bool repeats = str_eq(attempted, mp_str(mp_get(status, "lastAppliedRevision"))) &&
                       generation == mp_i64(mp_get(status, "observedGeneration"), 0);
        run->action = is_helm || repeats ? RELEASE_SELF_HEAL : RELEASE_SYNC;
        struct mp body = body_of_spec(release_spec_at(f, kind, owner, run->first, generation));
        if (run->visible && is_helm) add_chart(f, run, status, body, owner.ns);
        if (run->visible && !is_helm)
            add_referenced_source(f, run, mp_path(body, "spec.sourceRef"), owner.ns,
                                  (struct str){0}, attempted);
    }
    past_events_clear(&holder);
    return run;
}

const struct release_run *release_find_flux(struct release_finder *f,
                                            const struct release_change *c)
{
    bool is_helm = str_is(c->program, "helm-controller");
    struct release_owner owner =
        is_helm ? release_helm_release_owner(c->body) : release_kustomization_owner(c->body);
    bool may_be_flux =
        is_helm || str_is(c->program, "kustomize-controller") || release_lacks_client(c);
    if (!may_be_flux || release_skips(c, owner.name)) return NULL;
    const struct kind *kind = kind_by_key(str_of(is_helm ? HELM_RELEASES : KUSTOMIZATIONS));
    if (!kind) return NULL;
    struct release_run *run = release_run_known(f, kind, owner, c->e);
    if (!run) run = load_reconciliation(f, kind, owner, c->e->revision, is_helm);
    if (!run) run = release_run_of_deletion(f, kind, owner, c->e);
    if (!run) return NULL;
    run->tool = "Flux";
    run->noun = is_helm ? "HelmRelease" : "Kustomization";
    /* Flux reconciles every few minutes, but prunes only for a new revision. It also applies on the server, so each of
     * its other writes has a field manager. */
    if (release_lacks_client(c))
        return release_is_deletion(c->e) && run->action != RELEASE_SELF_HEAL &&
                       release_is_timely(c, run) &&
                       (run->action == RELEASE_DELETE ||
                        is_applying_at(f, kind, owner, c->e->revision))
                   ? run
                   : NULL;
    return release_lacks_user(c, run) || str_eq(c->client, buf_str(&run->client)) ? run : NULL;
}
