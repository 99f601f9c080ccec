#include "cli/past/text/occurrences_text.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/printable.h"
#include "cli/past/text/changes_text.h"
#include "client/past/suggestions.h"
#include "terminal/local_time.h"
#include "terminal/who.h"

#include <inttypes.h>

/* One continuous occurrence of the text in a field. Pagination may have split it into several items, from `first` to
 * `last`. */
struct stretch {
    struct mp first, last;
    int64_t versions;
    struct stretch *next;
};

struct found_object {
    const char *key; /* The object as a command line names it, such as "configmaps/a -n shop". */
    struct stretch *stretches;
    struct found_object *next;
};

static void put_object_key(struct mp item, struct buf *key)
{
    buf_auto struct buf name = BUF_INIT;
    struct str ns = mp_str(mp_get(item, "namespace"));
    put_object_name(item, &name);
    printable_put_argument(buf_str(&name), key);
    if (ns.n) printable_put_command(key, " -n %.*s", STR_ARGS(ns));
}

static void add_stretch(struct arena *memory, struct found_object *o, struct mp item)
{
    struct stretch **at = &o->stretches;
    for (; *at; at = &(*at)->next)
        if (mp_get((*at)->last, "goesOn").type == MP_MAP &&
            mp_same(mp_get((*at)->last, "field"), mp_get(item, "field")))
            break;
    if (!*at) {
        *at = arena_new_of(memory, struct stretch);
        (*at)->first = item;
    }
    (*at)->last = item;
    (*at)->versions += mp_i64(mp_get(item, "versions"), 0);
}

/* Groups the items by object, in the order in which the objects first appear. */
static struct found_object *gather_objects(struct arena *memory, struct mp items)
{
    struct found_object *first = NULL, **tail = &first;
    struct map by_key = {0};
    mp_each(it, items) {
        buf_auto struct buf key = BUF_INIT;
        put_object_key(it.value, &key);
        struct found_object *o = map_get(&by_key, key.data, key.len);
        if (!o) {
            *tail = o = arena_new_of(memory, struct found_object);
            tail = &o->next;
            o->key = arena_text(memory, buf_str(&key));
            map_put(&by_key, o->key, key.len, o);
        }
        add_stretch(memory, o, it.value);
    }
    map_free(&by_key);
    return first;
}

/* --- rows --- */

static void moment_cell(struct grid *g, const struct time_zone *zone, const char *before,
                        struct mp moment)
{
    buf_auto struct buf text = BUF_INIT;
    struct str time = mp_str(mp_get(moment, "time"));
    buf_printf(&text, "%s%" PRId64, before, mp_i64(mp_get(moment, "revision"), 0));
    if (time.n) buf_putc(&text, ' ');
    if (time.n) put_local_text(zone, time, &text);
    grid_cell(g, GRID_PLAIN, buf_str(&text));
}

static void put_stretch(struct grid *g, const struct time_zone *zone, const struct stretch *s)
{
    buf_auto struct buf name = BUF_INIT, field = BUF_INIT, who = BUF_INIT;
    struct str ns = mp_str(mp_get(s->first, "namespace")), path = mp_str(mp_get(s->first, "field"));
    struct mp until = mp_get(s->last, "until"), goes_on = mp_get(s->last, "goesOn");
    put_object_name(s->first, &name);
    buf_append(&field, path.p, path.n);
    if (mp_bool(mp_get(s->first, "base64"), false)) buf_puts(&field, " (base64)");
    who_put(s->first, false, &who);
    grid_cell(g, GRID_PLAIN, ns.n ? ns : STR(""));
    grid_cell(g, GRID_PLAIN, buf_str(&name));
    grid_cell(g, GRID_PLAIN, buf_str(&field));
    grid_cell(g, GRID_PLAIN, buf_str(&who));
    grid_printf(g, GRID_PLAIN, "%" PRId64, s->versions);
    moment_cell(g, zone, "", mp_get(s->first, "from"));
    if (mp_bool(mp_get(s->last, "present"), false))
        grid_cell(g, GRID_YELLOW, STR("still there"));
    else if (until.type == MP_MAP)
        moment_cell(g, zone, "", until);
    else if (goes_on.type == MP_MAP)
        moment_cell(g, zone, "after ", goes_on);
    else
        grid_cell(g, GRID_PLAIN, STR("not known"));
    grid_end_row(g);
}

/* --- commands --- */

static void put_field_option(struct str field, struct buf *options)
{
    buf_auto struct buf option = BUF_INIT;
    printable_put_command(&option, " --field %.*s ", STR_ARGS(field));
    if (options->len && strstr(options->data, option.data)) return;
    if (options->len) options->len--;
    buf_append(options, option.data, option.len);
}

static void put_command(const struct found_object *o, const char *program, struct buf *out)
{
    buf_auto struct buf fields = BUF_INIT;
    bool erasable = false, stays = false, whole = false, present = false;
    for (const struct stretch *s = o->stretches; s; s = s->next) {
        struct mp erasure = mp_get(s->first, "erasure");
        bool impossible = mp_is(erasure, "impossible");
        stays |= impossible;
        erasable |= !impossible;
        whole |= mp_is(erasure, "versions");
        present |= !impossible && mp_bool(mp_get(s->last, "present"), false);
        if (mp_is(erasure, "field"))
            put_field_option(mp_str(mp_get(s->first, "eraseField")), &fields);
    }
    if (stays)
        buf_printf(out, "  # %s: names, condition messages and CRDs cannot be erased\n", o->key);
    if (!erasable) return;
    buf_printf(out, "  %s past erase %s", program, o->key);
    if (!whole && fields.len) buf_append(out, fields.data, fields.len - 1);
    suggestions_put_cluster(out);
    buf_puts(out, present ? "   # it still holds the text: change or delete it first\n" : "\n");
}

void occurrences_put(struct mp items, const struct time_zone *zone, const char *program,
                     bool colours, struct buf *out)
{
    struct arena *memory = arena_new();
    struct found_object *objects = gather_objects(memory, items);
    grid_auto struct grid g = {0};
    GRID_TITLES(&g, "NAMESPACE", "OBJECT", "FIELD", "WHO", "VERSIONS", "FROM", "UNTIL");
    for (const struct found_object *o = objects; o; o = o->next)
        for (const struct stretch *s = o->stretches; s; s = s->next) put_stretch(&g, zone, s);
    grid_write(&g, colours, out);
    buf_puts(out, "\nTo erase it permanently (add --dry-run for a preview):\n");
    for (const struct found_object *o = objects; o; o = o->next) put_command(o, program, out);
    arena_free(memory);
}
