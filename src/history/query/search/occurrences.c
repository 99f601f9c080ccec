#include "history/query/search/occurrences.h"

#include "base/mem.h"
#include "history/replay/moment_fields.h"

/* The limit of open occurrences per object. A text such as "name" can occur in thousands of fields. */
enum { OPEN_MAX = 100 };

enum version_part { PART_NAME, PART_BODY, PART_STATUS, PART_CONDITION };
enum occurrence_end { END_NONE, END_GONE, END_GOES_ON };

struct occurrence {
    struct occurrence *next_open;
    const struct holder *holder;
    enum version_part part;
    enum value_form form;
    enum occurrence_end end;
    char *path, *keys, *who;
    /* The revisions at which the text appeared, was last seen, and at which the occurrence was closed. */
    uint64_t from, seen, until;
    int64_t from_ms, until_ms;
    unsigned versions;
};

static struct holder *holder_find(struct occurrences *all, const struct event *e)
{
    buf_clear(&all->key);
    buf_append(&all->key, &e->kind, sizeof(const struct kind *));
    buf_append(&all->key, e->ns.p, e->ns.n);
    buf_putc(&all->key, '/');
    buf_append(&all->key, e->name.p, e->name.n);
    return map_get(&all->by_key, all->key.data, all->key.len);
}

static struct holder *holder_of(struct occurrences *all, const struct event *e)
{
    struct holder *h = holder_find(all, e);
    if (h) return h;
    h = mem_new(struct holder);
    h->key = mem_copy(all->key.data, all->key.len);
    h->kind = e->kind;
    h->ns = (struct str){h->key + sizeof(const struct kind *), e->ns.n};
    h->name = (struct str){h->ns.p + e->ns.n + 1, e->name.n};
    map_put(&all->by_key, h->key, all->key.len, h);
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(all->holders, all->holder_count, all->holder_cap, 16);
    return all->holders[all->holder_count++] = h;
}

/* --- one version --- */

struct version_look {
    struct occurrences *all;
    const struct searched_version *version;
    enum version_part part;
    bool settles;
};

static void occurrence_begin(const struct version_look *l, struct holder *h,
                             const struct value_place *place)
{
    const struct searched_version *v = l->version;
    struct occurrence *o = mem_new(struct occurrence);
    *o = (struct occurrence){.next_open = h->open,
                             .holder = h,
                             .part = l->part,
                             .form = place->form,
                             .path = mem_strndup(place->path.p, place->path.n),
                             .keys = mem_strndup(place->keys.p, place->keys.n),
                             .who = mem_strndup(v->who.p, v->who.n),
                             .from = v->revision,
                             .seen = v->revision,
                             .from_ms = v->time_ms,
                             .versions = 1};
    h->open = o;
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(l->all->items, l->all->count, l->all->cap, 16);
    l->all->items[l->all->count++] = o;
}

static void place_found(void *ctx, const struct value_place *place)
{
    const struct version_look *l = ctx;
    struct holder *h = holder_of(l->all, l->version->event);
    struct occurrence *o = h->open;
    unsigned open = 0;
    for (; o && (o->part != l->part || !str_is(place->path, o->path)); open++) o = o->next_open;
    if (o && o->seen != l->version->revision) o->versions += !l->settles;
    if (o)
        o->seen = l->version->revision;
    else if (!l->settles && open < OPEN_MAX)
        occurrence_begin(l, h, place);
}

static void look_at_text(struct version_look *l, enum version_part part, struct str path,
                         struct str text)
{
    enum value_form form = value_in_text(&l->all->matcher, text);
    l->part = part;
    if (form) place_found(l, &(struct value_place){path, path, form});
}

static bool replaces(const struct searched_version *v, enum version_part part)
{
    enum event_type type = v->event->type;
    if (type == EVENT_REMOVED || type == EVENT_CREATED) return true;
    return part == PART_BODY ? v->body != NULL : part != PART_NAME && v->status;
}

static void end_replaced(const struct version_look *l)
{
    const struct searched_version *v = l->version;
    struct holder *h = l->all->holder_count ? holder_find(l->all, v->event) : NULL;
    for (struct occurrence **at = h ? &h->open : NULL, *o; at && (o = *at);) {
        bool still = o->seen == v->revision;
        if (!replaces(v, o->part) || (still && !l->settles)) {
            at = &o->next_open;
            continue;
        }
        o->end = still ? END_GOES_ON : END_GONE;
        o->until = v->revision;
        o->until_ms = v->time_ms;
        *at = o->next_open;
    }
}

static void look_at_version(struct version_look *l)
{
    const struct searched_version *v = l->version;
    const struct event *e = v->event;
    if (e->type == EVENT_CREATED) look_at_text(l, PART_NAME, STR("metadata.name"), e->name);
    if (e->type == EVENT_CONDITION || e->type == EVENT_UNSCHEDULABLE)
        look_at_text(l, PART_CONDITION, STR("status.conditions"), e->condition.message);
    l->part = PART_BODY;
    value_places(&l->all->matcher, doc_root(v->body), "", place_found, l);
    l->part = PART_STATUS;
    value_places(&l->all->matcher, doc_root(v->status), "status", place_found, l);
    end_replaced(l);
}

void occurrences_add(struct occurrences *all, const struct searched_version *v)
{
    look_at_version(&(struct version_look){all, v, .settles = false});
}

void occurrences_settle(struct occurrences *all, const struct searched_version *v)
{
    look_at_version(&(struct version_look){all, v, .settles = true});
}

bool occurrences_are_open(struct occurrences *all, const struct event *of)
{
    const struct holder *h = all->holder_count ? holder_find(all, of) : NULL;
    return h && h->open;
}

void occurrences_end_open(struct occurrences *all, const struct event *of)
{
    struct holder *h = holder_find(all, of);
    for (; h && h->open; h->open = h->open->next_open) h->open->end = END_GONE;
}

/* --- the response --- */

/* Returns what an erasure must specify to remove this occurrence, following the rules in endpoints/erase_endpoint.c. */
static const char *erasure_needed(const struct occurrence *o)
{
    const struct kind *kind = o->holder->kind;
    struct str keys = str_of(o->keys);
    if (o->part == PART_NAME || o->part == PART_CONDITION || kind == kind_crd) return "impossible";
    if (str_is(keys, "metadata.annotations.kubectl.kubernetes.io/last-applied-configuration"))
        return "any";
    bool whole = kind == kind_secret || kind == kind_job || !keys.n || strchr(o->keys, '[') ||
                 str_starts(keys, "metadata") || str_starts(keys, "status");
    return whole ? "versions" : "field";
}

static void occurrence_put_json(const struct occurrence *o, struct record_list *out)
{
    const struct holder *h = o->holder;
    const char *erasure = erasure_needed(o);
    record_list_add_json(
        out,
        RECORD(FIELD_TEXT("resource", h->kind->key), OMIT_EMPTY(FIELD_TEXT("namespace", h->ns)),
               FIELD_TEXT("name", h->name), FIELD_TEXT("field", o->path),
               OMIT_EMPTY(FIELD_BOOL("base64", o->form == VALUE_BASE64)),
               FIELD_MAP("from", FIELD_UINT("revision", o->from),
                         OMIT_EMPTY(FIELD_TIME_MS("time", o->from_ms))),
               OMIT_EMPTY(FIELD_TEXT("who", o->who)), FIELD_UINT("versions", o->versions),
               FIELD_IF(o->until, FIELD_MAP(o->end == END_GOES_ON ? "goesOn" : "until",
                                            MOMENT_FIELDS(o->until, o->until_ms))),
               FIELD_BOOL("present", o->end == END_NONE), FIELD_TEXT("erasure", erasure),
               FIELD_IF(strcmp(erasure, "field") == 0, FIELD_TEXT("eraseField", o->keys))));
}

void occurrences_put_json(const struct occurrences *all, struct record_list *out)
{
    for (size_t i = 0; i < all->count; i++) occurrence_put_json(all->items[i], out);
}

void occurrences_free(struct occurrences *all)
{
    for (size_t i = 0; i < all->count; i++) {
        mem_free(all->items[i]->path);
        mem_free(all->items[i]->keys);
        mem_free(all->items[i]->who);
        mem_free(all->items[i]);
    }
    for (size_t i = 0; i < all->holder_count; i++) {
        mem_free(all->holders[i]->key);
        mem_free(all->holders[i]);
    }
    mem_free(all->items);
    mem_free(all->holders);
    map_free(&all->by_key);
    buf_free(&all->key);
    value_matcher_free(&all->matcher);
}
