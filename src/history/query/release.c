#include "history/query/release.h"

#include "base/mem.h"
#include "history/query/release_run.h"
#include "proto/log/recording.h"

#include <inttypes.h>

/* --- finding the release --- */

static struct mp body_or_last(const struct object *before, const struct object *after)
{
    return doc_root(after ? after->body : before ? before->body : NULL);
}

static const struct release_run *find_run(struct release_finder *f, const struct past_event *e,
                                          const struct object *before, const struct object *after,
                                          const struct release_run *wanted)
{
    enum event_type type = e->event.type;
    buf_auto struct buf client = BUF_INIT;
    /* Controllers copy labels and annotations to the objects that they create, but their changes have a cause. */
    if (f->rc || e->txn.cause || !e->txn.caller.revision || str_is(e->txn.user, RECORDER_USER) ||
        (type != EVENT_CREATED && type != EVENT_UPDATED && !release_is_deletion(e)))
        return NULL;
    struct release_change c = {.e = e,
                               .before = doc_root(before ? before->body : NULL),
                               .body = body_or_last(before, after),
                               .wanted = wanted};
    c.program = release_put_client(f, e, &client);
    c.client = buf_str(&client);
    /* Helm comes before Flux, because a HelmRelease is also reconciling while Flux runs Helm for it. */
    const struct release_run *run = release_find_argo(f, &c);
    if (!run) run = release_find_helm(f, &c);
    if (!run) run = release_find_flux(f, &c);
    return f->rc ? NULL : run;
}

static bool is_record_of(const struct release_run *run, const struct event *e)
{
    struct str name = e->name;
    uint64_t version;
    return e->kind == run->kind && str_eq(e->ns, buf_str(&run->ns)) &&
           (!run->version || release_parse_helm_record(e->name, &name, &version)) &&
           str_eq(name, buf_str(&run->name));
}

static struct release identify_release(struct describer *t, const struct past_event *e,
                                       const struct object *before, const struct object *after)
{
    const struct release_run *run = find_run(release_finder_of(t), e, before, after, NULL);
    if (!run) return (struct release){0};
    return (struct release){.tool = run->tool,
                            .id = run->opened ? run->opened : run->first,
                            .run = run,
                            .is_record = is_record_of(run, &e->event),
                            .is_hook = release_is_hook(body_or_last(before, after))};
}

struct revision_collector {
    struct release_finder *finder;
    struct release *release;
    size_t cap;
};

static bool is_hook_that_runs(const struct event *e, struct mp body)
{
    return (e->kind == kind_pod || e->kind == kind_job) && release_is_hook(body);
}

static bool collect_revision(void *ctx, const struct past_event *e, const struct object *before,
                             const struct object *after)
{
    struct revision_collector *c = ctx;
    struct release *r = c->release;
    const struct event *event = &e->event;
    if (is_hook_that_runs(event, body_or_last(before, after)) ||
        (!r->run->version && is_record_of(r->run, event)) ||
        find_run(c->finder, e, before, after, r->run) != r->run ||
        !release_may_list(c->finder, event->kind, event->ns, event->name))
        return true;
    mem_grow(r->revisions, r->revision_count, c->cap, 16);
    r->revisions[r->revision_count++] = e->revision;
    return true;
}

int release_of(struct describer *t, const struct past_event *e, const struct object *before,
               const struct object *after, struct release *out)
{
    struct release_finder *f = release_finder_of(t);
    *out = identify_release(t, e, before, after);
    if (out->tool)
        release_each_change(f, out->run,
                            out->is_record ? buf_str(&out->run->user) : release_user(e),
                            collect_revision, &(struct revision_collector){f, out, 0});
    if (!f->rc) return 0;
    release_free(out);
    t->q->err = f->err;
    return f->rc;
}

void release_free(struct release *r)
{
    mem_free(r->revisions);
    *r = (struct release){0};
}

/* --- describing the release --- */

static const struct {
    const char *name, *done, *running, *failed;
} release_actions[] = {
    [RELEASE_INSTALL] = {.name = "install",
                         .done = "was installed",
                         .running = "is being installed",
                         .failed = "failed to be installed"},
    [RELEASE_UPGRADE] = {.name = "upgrade",
                         .done = "was upgraded",
                         .running = "is being upgraded",
                         .failed = "failed to be upgraded"},
    [RELEASE_ROLLBACK] = {.name = "rollback",
                          .done = "was rolled back",
                          .running = "is being rolled back",
                          .failed = "failed to be rolled back"},
    [RELEASE_UNINSTALL] = {.name = "uninstall",
                           .done = "was uninstalled",
                           .running = "is being uninstalled",
                           .failed = "failed to be uninstalled"},
    [RELEASE_SYNC] = {.name = "sync",
                      .done = "synced",
                      .running = "is syncing",
                      .failed = "failed to sync"},
    [RELEASE_SELF_HEAL] = {.name = "selfHeal",
                           .done = "self-healed",
                           .running = "is self-healing",
                           .failed = "failed to self-heal"},
    [RELEASE_DELETE] = {.name = "delete",
                        .done = "was deleted",
                        .running = "is being deleted",
                        .failed = "failed to be deleted"},
};

static struct str shown_name(const struct release_run *run)
{
    return buf_str(run->owner_name.len ? &run->owner_name : &run->name);
}

/* Flux's sources are checked against the client's permissions when they are added. */
static unsigned visible_sources(const struct release_run *run)
{
    return run->visible || run->owner_name.len ? run->source_count : 0;
}

/* Appends the distinct revisions, such as "commit 1a2b3c4 and chart redis 1.2.0", after `joint`. */
static void put_sources(const struct release_run *run, const char *joint, struct buf *out)
{
    enum { SHORT_COMMIT = 7 };
    for (unsigned i = 0; i < visible_sources(run); i++) {
        struct str revision = buf_str(&run->sources[i].revision),
                   chart = buf_str(&run->sources[i].chart), commit = release_parse_commit(revision);
        bool repeated = !revision.n;
        for (unsigned k = 0; k < i && commit.n; k++)
            repeated |= str_eq(revision, str_of(run->sources[k].revision.data));
        if (repeated) continue;
        if (commit.n)
            buf_printf(out, "%scommit %.*s", joint, SHORT_COMMIT, commit.p);
        else if (chart.n)
            buf_printf(out, "%schart %.*s %.*s", joint, STR_ARGS(chart), STR_ARGS(revision));
        else
            buf_printf(out, "%srevision %.*s", joint, STR_ARGS(revision));
        joint = " and ";
    }
}

void release_put_text(struct describer *t, const struct release *r, struct buf *out)
{
    const struct release_run *run = r->run;
    (void)t;
    if (!run) return;
    bool syncs = run->action == RELEASE_SYNC || run->action == RELEASE_SELF_HEAL;
    const char *unspecific = run->version ? "was changed" : syncs ? "synced" : "deleted objects";
    const char *verb = !run->visible  ? unspecific
                       : run->running ? release_actions[run->action].running
                       : run->failed  ? release_actions[run->action].failed
                                      : release_actions[run->action].done;
    buf_printf(out, "%s %s %.*s %s", run->tool, run->noun, STR_ARGS(shown_name(run)), verb);
    if (run->visible && run->version && run->action != RELEASE_UNINSTALL)
        buf_printf(out, " %s revision %" PRIu64, run->action == RELEASE_UPGRADE ? "to" : "as",
                   run->version);
    put_sources(run, run->action == RELEASE_SYNC ? " " : syncs ? " to " : " with ", out);
    /* Helm's user is also the author of each change, so the record reveals nothing about that user. */
    if (run->initiator.len && (run->visible || run->version))
        buf_printf(out, "%s by %s", syncs ? ", started" : "", run->initiator.data);
}

static void add_source_fields(const struct release_run *run, struct record_list *members)
{
    record_list_auto struct record_list list = {0};
    const struct release_source *main = NULL;
    for (unsigned i = 0; i < visible_sources(run); i++) {
        const struct release_source *s = &run->sources[i];
        struct str commit = release_parse_commit(buf_str(&s->revision));
        if (!main || (commit.n && !release_parse_commit(buf_str(&main->revision)).n)) main = s;
        record_list_add(&list, RECORD(OMIT_EMPTY(FIELD_TEXT("repository", &s->repository)),
                                      OMIT_EMPTY(FIELD_TEXT("chart", &s->chart)),
                                      OMIT_EMPTY(FIELD_TEXT("revision", &s->revision))));
    }
    if (!main) return;
    struct str commit = release_parse_commit(buf_str(&main->revision));
    record_list_add_pair(members, STR("commit"), OMIT_EMPTY(FIELD_TEXT(NULL, commit)));
    record_list_add_pair(members, STR("repository"),
                         OMIT_EMPTY(FIELD_TEXT(NULL, &main->repository)));
    record_list_add_pair(members, STR("sources"), FIELD_LIST(NULL, &list));
}

void release_add_fields(struct describer *t, const struct release *r, struct record_list *members)
{
    const struct release_run *run = r->run;
    buf_auto struct buf text = BUF_INIT;
    if (!run) return;
    release_put_text(t, r, &text);
    /* The objects of Argo CD do not name the namespace of their Application, unlike those of the other tools. */
    bool shows_ns = run->visible || strcmp(run->tool, "Argo CD") != 0;
    const char *state = run->running ? "running" : run->failed ? "failed" : "done";
    const struct record_field fields[] = {
        FIELD_TEXT("tool", run->tool),
        FIELD_TEXT("name", shown_name(run)),
        FIELD_IF(shows_ns, FIELD_TEXT("namespace", run->owner_ns.len ? &run->owner_ns : &run->ns)),
        FIELD_UINT("id", r->id),
        FIELD_TEXT("text", &text),
        FIELD_IF(run->visible, FIELD_TEXT("action", release_actions[run->action].name)),
        FIELD_IF(run->visible, FIELD_TEXT("state", state)),
        FIELD_IF(run->visible && run->version, FIELD_UINT("version", run->version)),
        FIELD_IF(run->visible && run->initiator.len, FIELD_TEXT("startedBy", &run->initiator)),
        FIELD_IF(r->is_record, FIELD_BOOL("record", true)),
        FIELD_IF(r->is_hook, FIELD_BOOL("hook", true)),
    };
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        record_list_add_pair(members, str_of(fields[i].name), fields[i]);
    add_source_fields(run, members);
}

void release_add_fields_of(struct describer *t, const struct past_event *e,
                           const struct object *before, const struct object *after,
                           struct record_list *members)
{
    const struct release r = identify_release(t, e, before, after);
    release_add_fields(t, &r, members);
}
