#include "cli/past/text/changes_text.h"

#include "base/mem.h"
#include "cli/past/text/releases_text.h"
#include "kube/manifest/secret_values.h"
#include "proto/codec/json.h"
#include "proto/codec/lookup.h"
#include "proto/log/erasure.h"
#include "proto/log/recording.h"
#include "terminal/local_time.h"
#include "terminal/who.h"

#include <ctype.h>
#include <inttypes.h>

enum { VALUE_WIDTH = 40 };

static struct str text_at(struct mp map, const char *key)
{
    struct str s = mp_str(mp_get(map, key));
    return s.p ? s : STR("");
}

void put_object_name(struct mp object, struct buf *out)
{
    struct str resource = text_at(object, "resource"), name = text_at(object, "name");
    buf_printf(out, "%.*s/%.*s", STR_ARGS(resource), STR_ARGS(name));
}

void changes_put_header(struct grid *g, const struct changes_style *style)
{
    GRID_TITLES(g, style->clusters ? "CLUSTER" : NULL, "REVISION", "TIME", "WHO",
                style->namespaces ? "NAMESPACE" : NULL, style->one_object ? NULL : "OBJECT",
                "FIELD", "OLD", "NEW");
}

/* A master that is older, or that had to send the values, has not hidden them. */
struct mp field_shown_value(struct mp value, struct str path, bool of_secret, struct buf *scratch)
{
    if (!of_secret || value.type == MP_END) return value;
    buf_clear(scratch);
    if (str_is(path, "metadata.annotations")) secret_values_hide_annotations(value, scratch);
    if (scratch->len) value = mp_read_buf(scratch);
    bool hidden = str_starts(path, "metadata") ? secret_values_is_data_or_copy(path)
                                               : !str_is(path, ERASED_VALUE);
    return hidden ? (struct mp){.type = MP_STR, .s = STR("***")} : value;
}

void field_put(struct grid *g, struct str resource, struct str name, struct mp field, bool wide)
{
    buf_auto struct buf old = BUF_INIT, new = BUF_INIT, scratch = BUF_INIT;
    struct str path = text_at(field, "path");
    bool of_secret = secret_values_are_in_resource(resource, name);
    value_text(field_shown_value(mp_get(field, "old"), path, of_secret, &scratch), &old);
    value_text(field_shown_value(mp_get(field, "new"), path, of_secret, &scratch), &new);
    if (!wide) values_shorten(&old, &new, VALUE_WIDTH);
    grid_begin_details(g);
    grid_cell(g, GRID_PLAIN, path);
    grid_cell(g, GRID_RED, buf_str(&old));
    grid_cell(g, GRID_GREEN, buf_str(&new));
}

/* The revision and the time are those of `item`, and the user and the namespace are those of `typical`. */
static void put_time_and_author(struct grid *g, struct mp item, struct mp typical,
                                const struct changes_style *style)
{
    buf_auto struct buf time = BUF_INIT, who = BUF_INIT;
    put_local_text(style->zone, text_at(item, "time"), &time);
    cluster_mark_time(item, &time);
    cluster_put_cell(g, item);
    grid_printf(g, GRID_YELLOW, "%" PRId64, mp_i64(mp_get(item, "revision"), 0));
    grid_cell(g, GRID_DIM, buf_str(&time));
    who_put(typical, style->wide, &who);
    grid_cell(g, GRID_PLAIN, buf_str(&who));
    if (style->namespaces) grid_cell(g, GRID_PLAIN, text_at(typical, "namespace"));
}

static void put_start(struct grid *g, struct mp item, const struct changes_style *style)
{
    buf_auto struct buf object = BUF_INIT;
    put_time_and_author(g, item, item, style);
    if (style->one_object) return;
    put_object_name(item, &object);
    grid_cell(g, GRID_PLAIN, buf_str(&object));
}

static bool was_found_existing(struct mp item)
{
    return mp_is(mp_path(item, "caller.observed"), observed_name(OBSERVED_EXISTING)) &&
           !mp_is(mp_get(item, "change"), "Deleted");
}

/* Adds a row for the change as a whole, such as "(created)" or "(deleted)". */
static void put_event(struct grid *g, struct mp item, const struct changes_style *style)
{
    struct str change = was_found_existing(item) ? STR("already existed") : text_at(item, "change");
    if (mp_is(mp_path(item, "caller.observed"), observed_name(OBSERVED_EXCLUDED)))
        change = str_is(change, "Created") ? STR("recorded again") : STR("no longer recorded");
    char word[32];
    size_t n = change.n < sizeof word ? change.n : sizeof word - 1;
    for (size_t i = 0; i < n; i++) word[i] = (char)tolower((unsigned char)change.p[i]);
    put_start(g, item, style);
    GRID_LAST(g, GRID_BOLD, "(%.*s)", (int)n, word);
}

static void put_changers(struct grid *g, struct mp item, const struct changes_style *style)
{
    mp_each(it, mp_path(item, "caller.changedBy")) {
        put_start(g, item, style);
        GRID_LAST(g, GRID_BOLD, "(changed by %.*s)", STR_ARGS(mp_str(it.value)));
    }
}

/* Returns the value that a field had in a created or deleted object. */
static struct mp whole_value(struct mp item, const char *path)
{
    const char *side = str_is(text_at(item, "change"), "Created") ? "new" : "old";
    mp_each(it, mp_get(item, "fields"))
        if (str_is(text_at(it.value, "path"), path)) return mp_get(it.value, side);
    return (struct mp){0};
}

static void put_whole_field(struct grid *g, struct mp item, const struct changes_style *style,
                            const char *path, const char *value)
{
    bool created = str_is(text_at(item, "change"), "Created");
    put_start(g, item, style);
    grid_begin_details(g);
    grid_cell(g, GRID_PLAIN, str_of(path));
    grid_cell(g, GRID_RED, str_of(created ? "<none>" : value));
    GRID_LAST(g, GRID_GREEN, "%s", created ? value : "<none>");
}

/* Adds rows for the role and each subject of a created or deleted binding, whose name need not reveal either. */
static void put_binding(struct grid *g, struct mp item, const struct changes_style *style)
{
    if (!str_ends(text_at(item, "resource"), "rolebindings.rbac.authorization.k8s.io")) return;
    struct str kind = mp_str(whole_value(item, "roleRef.kind")),
               name = mp_str(whole_value(item, "roleRef.name"));
    mem_auto char *role = mem_printf("%.*s %.*s", STR_ARGS(kind), STR_ARGS(name));
    if (name.n) put_whole_field(g, item, style, "roleRef", role);
    mp_each(it, whole_value(item, "subjects")) {
        kind = text_at(it.value, "kind");
        name = text_at(it.value, "name");
        struct str ns = str_is(kind, "ServiceAccount") ? text_at(it.value, "namespace") : STR("");
        mem_auto char *subject = mem_printf("%.*s %.*s%s%.*s", STR_ARGS(kind), STR_ARGS(ns),
                                            ns.n ? "/" : "", STR_ARGS(name));
        put_whole_field(g, item, style, "subjects", subject);
    }
}

static void put_item(struct grid *g, struct mp item, const struct changes_style *style)
{
    struct mp fields = mp_get(item, "fields");
    struct str change = text_at(item, "change");
    bool whole = was_found_existing(item) || str_is(change, "Created") ||
                 str_is(change, "Deleted") || str_is(change, "Removed");
    if (whole || !fields.count || fields.type != MP_ARRAY) put_event(g, item, style);
    if (whole && !style->wide) { /* The fields would list the entire object. */
        put_binding(g, item, style);
        return;
    }
    mp_each(it, fields) {
        put_start(g, item, style);
        field_put(g, text_at(item, "resource"), text_at(item, "name"), it.value, style->wide);
        grid_end_row(g);
    }
}

/* Names the release in the table of a single object. */
static void put_release_note(struct grid *g, struct mp item, const struct changes_style *style)
{
    struct str text = mp_str(mp_path(item, "release.text"));
    if (!text.n || !style->one_object) return;
    put_start(g, item, style);
    GRID_LAST(g, GRID_BOLD, "(%.*s)", STR_ARGS(text));
}

struct listed_change {
    struct mp item;
    struct str cluster;
    int64_t release; /* The ID of the release in whose row the change appears, or 0. */
    bool shown;
};

/* Adds the row for the release of the first change, and marks the other changes of that release as shown. */
static void put_release(struct grid *g, struct listed_change *list, size_t count,
                        const struct changes_style *style)
{
    buf_auto struct buf line = BUF_INIT;
    mem_auto struct mp *changes = mem_alloc(count * sizeof *changes);
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        if (list[i].release != list[0].release || !str_eq(list[i].cluster, list[0].cluster))
            continue;
        changes[n++] = list[i].item;
        list[i].shown = true;
    }
    release_put_line(changes, n, style->wide, &line);
    /* The tool's own record may be in a different namespace than the objects that it deploys. */
    size_t typical = 0;
    while (typical + 1 < n && (mp_bool(mp_path(changes[typical], "release.record"), false) ||
                               !text_at(changes[typical], "namespace").n))
        typical++;
    put_time_and_author(g, changes[0], changes[typical], style);
    grid_cell(g, GRID_BOLD, buf_str(&line));
    grid_end_row(g);
}

/* Marks where the object was recreated. `uids` holds the last UID of each cluster. */
static void put_separator(struct grid *g, const struct listed_change *change, struct lookup *uids)
{
    struct mp uid = mp_get(change->item, "uid");
    uint32_t at = lookup_find(uids, change->cluster);
    if (!mp_str(uid).n) return;
    if (at >= uids->count) {
        lookup_add(uids, change->cluster, uid);
        return;
    }
    if (mp_same(uids->items[at].value, uid)) return;
    uids->items[at].value = uid;
    GRID_LAST(g, GRID_BOLD, "-- another object of this name%s%.*s, with uid %.*s:",
              change->cluster.n ? " in " : "", STR_ARGS(change->cluster), STR_ARGS(uid.s));
}

void changes_put(struct grid *g, struct mp items, const struct changes_style *style)
{
    struct lookup lookup_auto uids = {0};
    mem_auto struct listed_change *list = NULL;
    size_t count = 0, cap = 0;
    mp_each(it, items) {
        mem_grow(list, count, cap, 64);
        list[count++] =
            (struct listed_change){.item = it.value,
                                   .cluster = text_at(it.value, "cluster"),
                                   .release = style->releases ? release_id_of(it.value) : 0};
    }
    for (size_t i = 0; i < count; i++) {
        if (list[i].release && !list[i].shown) put_release(g, &list[i], count - i, style);
        if (list[i].shown) continue;
        struct mp item = list[i].item;
        if (style->one_object) put_separator(g, &list[i], &uids);
        put_item(g, item, style);
        put_changers(g, item, style);
        put_release_note(g, item, style);
    }
}

void chain_put(struct grid *g, struct mp chain, const struct time_zone *zone)
{
    mp_each(it, chain) {
        buf_auto struct buf time = BUF_INIT, sentence = BUF_INIT;
        put_local_text(zone, text_at(it.value, "time"), &time);
        grid_cell(g, GRID_DIM, buf_str(&time));
        put_local_sentence(zone, mp_str(mp_get(it.value, "text")), &sentence);
        grid_cell(g, GRID_PLAIN, buf_str(&sentence));
        grid_end_row(g);
        struct str release = mp_str(mp_path(it.value, "release.text")),
                   repository = mp_str(mp_path(it.value, "release.repository"));
        if (!release.n) continue;
        grid_cell(g, GRID_DIM, buf_str(&time));
        GRID_LAST(g, GRID_PLAIN, repository.n ? "%.*s (%.*s)" : "%.*s%.*s", STR_ARGS(release),
                  STR_ARGS(repository));
    }
}

/* --- values --- */

enum { BEFORE = 16 }; /* The maximum number of bytes shown before the first difference. */

void value_text(struct mp value, struct buf *out)
{
    if (value.type == MP_END)
        buf_puts(out, "<none>");
    else if (value.type == MP_STR)
        buf_append(out, value.s.n ? value.s.p : "\"\"", value.s.n ? value.s.n : 2);
    else
        json_write(value, out);
}

static bool is_inside_character(const struct buf *b, size_t at)
{
    return at < b->len && (b->data[at] & 0xc0) == 0x80;
}

static void cut(struct buf *b, size_t from, size_t width)
{
    size_t to = b->len - from > width ? from + width : b->len;
    while (is_inside_character(b, to)) to++;
    struct buf out = BUF_INIT;
    if (from) buf_puts(&out, "...");
    buf_append(&out, b->data + from, to - from);
    if (to < b->len) buf_puts(&out, "...");
    buf_free(b);
    *b = out;
}

void values_shorten(struct buf *old, struct buf *new, size_t width)
{
    if (old->len <= width && new->len <= width) return;
    size_t same = 0, begin;
    while (same < old->len && same < new->len && old->data[same] == new->data[same]) same++;
    for (begin = same; begin && same - begin < BEFORE && old->data[begin - 1] != '\n';) begin--;
    while (begin && (is_inside_character(old, begin) || is_inside_character(new, begin))) begin--;
    if (same < width / 2) begin = 0; /* The difference is visible without cutting the start. */
    cut(old, begin < old->len ? begin : old->len, width);
    cut(new, begin < new->len ? begin : new->len, width);
}
