#include "change/client/undo/stale_list.h"

#include "base/mem.h"
#include "base/printable.h"
#include "change/client/restore/gather.h"
#include "client/past/listing.h"
#include "client/past/suggestions.h"

enum { SHOWN_MAX = 20 };

/* ---- Searching in place of an older master */

struct client_source {
    struct stale_source source;
    struct past_cli *past;
    bool failed;
};

static bool client_each(struct stale_source *s, const struct kind *kind, const char *ns,
                        uint64_t after, void (*fn)(void *ctx, struct mp object), void *ctx)
{
    if (kind->custom || kind == kind_secret) return false;
    const struct api_type type = api_type_of_kind(kind);
    (void)after;
    int rc = listing_each(container_of(s, struct client_source, source)->past, "", &type,
                          *ns ? ns : NULL, fn, ctx, NULL);
    return !rc || rc == E_NOTFOUND;
}

static void client_get(struct stale_source *s, const struct kind *kind, const char *ns,
                       const char *name, struct buf *out)
{
    struct client_source *c = container_of(s, struct client_source, source);
    session_answer_auto struct session_answer answer = {0};
    if (kind->custom || kind == kind_secret) return;
    const struct api_type type = api_type_of_kind(kind);
    int rc = listing_fetch_object(c->past, "", &type, ns, name, &answer, NULL);
    c->failed |= rc && rc != E_DENIED && rc != E_NOTFOUND;
    if (!rc) buf_append(out, answer.packed.data, answer.packed.len);
}

/* ---- The list */

static const char *stale_member(struct stale_list *l, struct mp item, const char *path)
{
    struct str text = mp_str(mp_path(item, path));
    return text.n ? arena_text(l->memory, text) : "";
}

static void add_stale_object(struct stale_list *l, const struct undo_steps *s, struct mp item)
{
    const struct undo_step *step = undo_steps_named(s, mp_get(item, "cause"));
    const struct kind *kind = kind_by_key(mp_str(mp_get(item, "resource")));
    if (!step ||
        (step->action == UNDO_NONE && !(step->conflict && mp_get(item, "obstacle").type)) ||
        (kind != kind_pod && kind != kind_job && kind != kind_pvc))
        return;
    const char *obstacle = stale_member(l, item, "obstacle");
    bool is_ready = mp_bool(mp_get(item, "ready"), false);
    for (const struct undo_step *i = s->items; is_ready && !*obstacle && i < s->items + s->count;
         i++)
        if (i->conflict && i->action == UNDO_NONE &&
            (!*i->ns || mp_is(mp_get(item, "namespace"), i->ns)))
            obstacle = "a new pod may get a bad value that stays because of a conflict";
    mem_auto char *workload = mem_printf("%s %s", stale_member(l, item, "workload.kind"),
                                         stale_member(l, item, "workload.name"));
    mem_grow(l->items, l->count, l->cap, 8);
    l->items[l->count++] =
        (struct stale_object){.planned = mp_read(arena_text(l->memory, item.raw), item.raw.n),
                              .step = step,
                              .kind = kind,
                              .ns = stale_member(l, item, "namespace"),
                              .name = stale_member(l, item, "name"),
                              .uid = stale_member(l, item, "uid"),
                              .controller_uid = stale_member(l, item, "controllerUID"),
                              .workload = arena_text(l->memory, str_of(workload)),
                              .obstacle = *obstacle ? obstacle : NULL,
                              .ready = is_ready,
                              .optional = mp_bool(mp_get(item, "optional"), false)};
}

static int by_kind_and_name(const void *a, const void *b)
{
    const struct stale_object *x = a, *y = b;
    if (x->kind != y->kind) return (int)stale_group_of(y) - (int)stale_group_of(x);
    int order = strcmp(x->ns, y->ns);
    return order ? order : strcmp(x->name, y->name);
}

void stale_list_read(struct stale_list *l, struct past_cli *p, const struct undo_steps *s,
                     struct mp plan)
{
    record_list_auto struct record_list found = {0};
    struct mp items = mp_get(plan, "staleObjects");
    bool renews = l->memory;
    if (!renews) l->memory = arena_new();
    while (l->count && l->items[l->count - 1].kind == kind_pod) l->count--;
    l->incomplete = mp_bool(mp_get(plan, "staleIncomplete"), false);
    if (items.type == MP_END) {
        struct client_source c = {.source = {.each = client_each, .get = client_get}, .past = p};
        l->incomplete = !stale_find(s, &c.source, &found) || c.failed;
        items = record_list_end(&found);
    }
    mp_each(it, items)
        if (!renews || mp_is(mp_get(it.value, "resource"), "pods"))
            add_stale_object(l, s, it.value);
    if (l->count) qsort(l->items, l->count, sizeof *l->items, by_kind_and_name);
}

void stale_list_free(struct stale_list *l)
{
    mem_free(l->items);
    map_free(&l->controllers);
    arena_free(l->memory);
}

enum stale_group stale_group_of(const struct stale_object *o)
{
    if (o->kind != kind_pod) return o->kind == kind_job ? STALE_JOBS : STALE_CLAIMS;
    return o->ready || o->optional ? STALE_OTHER_PODS : STALE_UNREADY_PODS;
}

size_t stale_list_count(const struct stale_list *l, enum stale_group group)
{
    size_t n = 0;
    for (size_t i = 0; i < l->count; i++)
        n += !l->items[i].obstacle && stale_group_of(&l->items[i]) == group;
    return n;
}

/* ---- Output */

static void put_fate(const struct stale_list *l, const struct stale_object *o, struct buf *out)
{
    if (o->obstacle) {
        buf_printf(out, "stays, because %s", o->obstacle);
    } else if (!l->agreed[stale_group_of(o)]) {
        buf_printf(out, "stays%s, unless you add %s",
                   !o->optional && l->agreed[STALE_UNREADY_PODS] ? " while it is ready" : "",
                   o->kind == kind_pvc ? "--replace-claims" : "--replace-pods all");
    } else {
        buf_puts(out, o->kind == kind_job ? "will be deleted with its pods" : "will be replaced");
        if (mp_bool(mp_get(o->planned, "mayRecover"), false)) buf_puts(out, ", unless it recovers");
    }
}

void stale_list_put_preview(const struct stale_list *l, struct buf *out)
{
    size_t seen = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct stale_object *o = &l->items[i];
        buf_auto struct buf line = BUF_INIT;
        if (!seen)
            buf_printf(out, "%s that keep the undone values until they are replaced:\n",
                       o->kind == kind_pvc   ? "Claims"
                       : o->kind == kind_job ? "Jobs"
                                             : "Pods");
        if (seen++ < SHOWN_MAX) {
            buf_printf(&line, "  %s/%s in %s %s%.*s: ", o->kind->resource, o->name, o->ns,
                       o->kind != kind_pod ? ""
                       : o->ready          ? "(ready) "
                                           : "(not ready) ",
                       STR_ARGS(mp_str(mp_get(o->planned, "reason"))));
            put_fate(l, o, &line);
            printable_put(buf_str(&line), out);
            buf_putc(out, '\n');
        }
        if (i + 1 < l->count && o[1].kind == o->kind) continue;
        if (seen > SHOWN_MAX) buf_printf(out, "  and %zu more\n", seen - SHOWN_MAX);
        seen = 0;
    }
    if (l->incomplete)
        buf_puts(out, "Not all pods, Jobs and claims could be checked. Any that were made with the "
                      "undone values keep them.\n");
}

void stale_list_put_advice(const struct stale_list *l, struct buf *out)
{
    buf_auto struct buf commands = BUF_INIT;
    struct map seen = {0};
    const char *noun = "pod";
    size_t left = 0;
    for (size_t i = 0; i < l->count; i++) {
        struct stale_object *o = &l->items[i];
        struct str command = mp_str(mp_get(o->planned, "command"));
        if (o->replaced || o->recovered || !o->step->done || !command.n) continue;
        left++;
        if (o->kind != kind_pod) noun = "object";
        if (map_put(&seen, command.p, command.n, o)) continue;
        buf_auto struct buf line = BUF_INIT;
        suggestions_put_command(command, &line);
        buf_puts(&commands, "  ");
        printable_put(buf_str(&line), &commands);
        buf_putc(&commands, '\n');
    }
    if (left)
        buf_printf(out, "%zu %s%s the undone values. To replace %s:\n%s", left, noun,
                   left == 1 ? " still has" : "s still have", left == 1 ? "it" : "them",
                   commands.data);
    map_free(&seen);
}

void stale_list_put_report(const struct stale_list *l, const struct kind *kind,
                           struct record_list *out)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct stale_object *o = &l->items[i];
        if (o->kind != kind) continue;
        record_list_add(out, RECORD(FIELD_TEXT("namespace", o->ns), FIELD_TEXT("name", o->name),
                                    FIELD_COPY("reason", o->planned),
                                    FIELD_IF(kind == kind_pod, FIELD_BOOL("ready", o->ready)),
                                    FIELD_BOOL("replaced", o->replaced),
                                    OMIT_EMPTY(FIELD_BOOL("recovered", o->recovered)),
                                    FIELD_COPY("obstacle", o->planned),
                                    FIELD_COPY("command", o->planned),
                                    OMIT_EMPTY(FIELD_TEXT("error", o->error))));
    }
}
