/* Runs one server-side apply: it merges, prunes, finds conflicts and updates the managers. */
#include "kube/apply/apply.h"

#include "base/mem.h"
#include "kube/apply/apply_client_side.h"
#include "kube/apply/apply_prune.h"
#include "kube/apply/managed_resets.h"
#include "kube/apply/managed_versions.h"

struct applying {
    const struct apply *input;
    struct arena *arena;
    struct managers managers;
    struct fieldset last; /* The fields of the applier's previous configuration. */
    struct str last_version;
    struct fieldset config;  /* The fields of the new configuration. */
    struct fieldset claimed; /* Those of them that can have an owner. */
    struct buf encoded;      /* The FieldsV1 of `claimed`. */
    struct buf merged;
    struct mp pruned;
};

/* Loads the managers. An existing object without any gets the manager "before-first-apply", which owns all its
 * fields. */
static void applying_load_managers(struct applying *p)
{
    struct writer before = p->input->writer;
    /* An applier usually sends the same fields as last time. */
    const struct managers_shortcut shortcut = {
        .writer = &before, .encoded = buf_str(&p->encoded), .known = p->claimed};
    p->managers = managers_load_with(p->arena, mp_path(p->input->live, "metadata.managedFields"),
                                     (struct mp){0}, &shortcut);
    managers_fit_schema(&p->managers, &before);
    if (p->managers.count || p->input->live.type == MP_END) return;
    before.manager = STR("before-first-apply");
    managers_track_update(&p->managers, &before, (struct mp){0}, p->input->live);
}

/* Makes the applier the owner of the new configuration's fields. The entry's time is updated only if its fields or API
 * version change. */
static void applying_claim(struct applying *p)
{
    struct manager *self = managers_find_or_add(&p->managers, &p->input->writer, true);
    p->last = self->fields;
    p->last_version = self->api_version;
    if (!fieldset_equal(&p->last, &p->claimed) ||
        !str_eq(self->api_version, p->input->writer.api_version))
        manager_set_time(p->arena, self, p->input->writer.now_s);
    self->fields = p->claimed;
    self->encoded = buf_str(&p->encoded);
    self->api_version = p->input->writer.api_version;
}

struct conflict_sink {
    struct causes *causes;
    const char *with;
};

static void conflict_add(void *ctx, struct str path)
{
    struct conflict_sink *sink = ctx;
    mem_auto char *field = mem_strndup(path.p, path.n);
    causes_add(sink->causes, "FieldManagerConflict", field, "%s", sink->with);
}

static void conflict_report(const struct manager *m, const struct fieldset *fields,
                            struct causes *out)
{
    buf_auto struct buf with = BUF_INIT;
    buf_printf(&with, "conflict with \"%.*s\"", STR_ARGS(m->name));
    if (m->subresource.n) buf_printf(&with, " with subresource \"%.*s\"", STR_ARGS(m->subresource));
    if (!m->applies) buf_printf(&with, " using %.*s", STR_ARGS(m->api_version));
    fieldset_each(fields, conflict_add, &(struct conflict_sink){out, with.data});
}

/* Reports the other managers whose fields this apply changes, except for the fields in `allowed`. Two entries of the
 * same applier never conflict over the status, because older versions of Logship recorded the status in the entry for
 * the main resource. */
static void applying_find_conflicts(struct applying *p, const struct manager *self,
                                    struct changes *changes, const struct fieldset *allowed,
                                    struct causes *out)
{
    struct fieldset status = fieldset_of_path(p->arena, STR("status"));
    for (uint32_t i = 0; i < p->managers.count; i++) {
        const struct manager *m = &p->managers.items[i];
        if (m == self) continue;
        const struct version_change *seen = changes_in_version(changes, m->api_version);
        struct fieldset theirs =
            fieldset_combine(p->arena, FIELDSET_INTERSECTION, &m->fields, &seen->changed);
        theirs = fieldset_combine(p->arena, FIELDSET_DIFFERENCE, &theirs, allowed);
        if (m->applies && str_eq(m->name, self->name))
            theirs = fieldset_without(p->arena, &theirs, &status);
        if (!fieldset_empty(&theirs)) conflict_report(m, &theirs, out);
    }
}

static int applying_release_others(struct applying *p, struct causes *conflicts, struct error *err)
{
    const struct writer *w = &p->input->writer;
    struct changes changes = {
        .arena = p->arena, .writer = w, .before = p->input->live, .after = p->pruned};
    struct manager *self = managers_find_or_add(&p->managers, w, true);
    if (!p->input->force) {
        struct fieldset allowed = apply_client_side_fields(p->arena, p->input);
        applying_find_conflicts(p, self, &changes, &allowed, conflicts);
    }
    if (conflicts->count) return error_set(err, E_CONFLICT, "there are conflicts");
    managers_disown_changes(&p->managers, self, &changes);
    const struct version_change *seen = changes_in_version(&changes, w->api_version);
    self = managers_find(&p->managers, w, true);
    if (self && (seen->changed.count || seen->removed.count))
        manager_set_time(p->arena, self, w->now_s);
    return 0;
}

static int applying_run(struct applying *p, struct buf *out, struct buf *managed,
                        struct causes *conflicts, struct error *err)
{
    const struct apply *in = p->input;
    struct fieldset config = {0};
    int rc = typed_fields(p->arena, in->writer.type, in->config, &config, err);
    if (rc) return rc;
    p->config = managed_without_resets(p->arena, &in->writer, &config);
    p->claimed = managed_strip(p->arena, &p->config);
    fieldset_write(&p->claimed, &p->encoded);
    applying_load_managers(p);
    applying_claim(p);
    if (in->live.type == MP_END)
        mp_put(&p->merged, in->config);
    else
        typed_merge(view_root_for_owners(in->writer.type), in->live, in->config, &p->merged);
    struct prune prune = {in, p->arena, &p->managers, &p->config, &p->last, p->last_version};
    p->pruned = apply_prune(&prune, mp_whole(p->merged.data, p->merged.len));
    rc = applying_release_others(p, conflicts, err);
    if (rc) return rc;
    apply_client_side_update(in, p->pruned, out);
    if (p->managers.count) managers_write(&p->managers, managed);
    return 0;
}

int apply_config(const struct apply *a, struct buf *out, struct buf *managed,
                 struct causes *conflicts, struct error *err)
{
    struct applying p = {.input = a, .arena = arena_new()};
    int rc = applying_run(&p, out, managed, conflicts, err);
    buf_free(&p.merged);
    buf_free(&p.encoded);
    arena_free(p.arena);
    return rc;
}
