#include "cli/past/text/releases_text.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/manifest/noise.h"

#include <inttypes.h>

enum { FIELDS_SHOWN = 6, OBJECTS_NAMED = 2, SHORT_COMMIT = 7 };

/* Returns the part of a path that says most about the field, such as "image" for "spec.containers[name=web].image",
 * "URL" for "spec.containers[name=web].env[name=URL].value", and "nginx.conf" for "data[\"nginx.conf\"]". */
static struct str field_name(struct str path)
{
    static const char named[] = "name=";
    if (str_ends(path, "].value")) path.n -= strlen(".value");
    for (;;) {
        bool quoted = str_ends(path, "\"]"), keyed = !quoted && str_ends(path, "]");
        size_t end = path.n - (quoted ? 2 : keyed), at = end;
        while (at && path.p[at - 1] != (quoted ? '"' : keyed ? '[' : '.')) at--;
        struct str name = {at ? path.p + at : path.p, end - at};
        if (!keyed || !at) return name;
        if (str_starts(name, named))
            return (struct str){name.p + strlen(named), name.n - strlen(named)};
        path.n = at - 1;
    }
}

/* A chart's version and checksums are in labels and annotations that change with every release. */
static bool is_label_or_annotation(struct str path)
{
    static const char *const maps[] = {"metadata.labels", "metadata.annotations"};
    for (size_t i = 0; i < COUNT_OF(maps) && path.n; i++)
        if (memmem(path.p, path.n, maps[i], strlen(maps[i]))) return true;
    return false;
}

static bool changes_an_object(struct mp change)
{
    return !mp_bool(mp_path(change, "release.record"), false) &&
           !mp_bool(mp_path(change, "release.hook"), false);
}

static bool is_deletion(struct mp change)
{
    return mp_is(mp_get(change, "change"), "Deleted") ||
           mp_is(mp_get(change, "change"), "DeletionRequested");
}

static bool is_creation(struct mp change)
{
    return mp_is(mp_get(change, "change"), "Created");
}

struct release_summary {
    struct buf *out;
    const char *joint;
    struct map names; /* The field names that have been seen. */
    size_t max;
};

static void put_joint(struct release_summary *s)
{
    buf_puts(s->out, s->joint);
    s->joint = ", ";
}

static void put_field_names(struct release_summary *s, struct mp change, bool metadata)
{
    if (!changes_an_object(change) || is_creation(change) || is_deletion(change)) return;
    mp_each(it, mp_get(change, "fields")) {
        const struct difference d = {mp_str(mp_get(it.value, "path")), mp_get(it.value, "old"),
                                     mp_get(it.value, "new")};
        struct str name = field_name(d.path);
        if (!name.n || field_is_noise(&d) || is_label_or_annotation(d.path) != metadata ||
            map_put(&s->names, name.p, name.n, s) || s->names.count > s->max)
            continue;
        put_joint(s);
        buf_append(s->out, name.p, name.n);
    }
}

static void put_objects(struct release_summary *s, const struct mp *changes, size_t count,
                        bool (*selects)(struct mp), const char *verb)
{
    size_t selected = 0;
    for (size_t i = 0; i < count; i++)
        selected += changes_an_object(changes[i]) && selects(changes[i]);
    if (selected > OBJECTS_NAMED) {
        put_joint(s);
        buf_printf(s->out, "%zu objects %s", selected, verb);
    }
    for (size_t i = 0; i < count && selected <= OBJECTS_NAMED; i++) {
        if (!changes_an_object(changes[i]) || !selects(changes[i])) continue;
        struct str resource = mp_str(mp_get(changes[i], "resource")),
                   name = mp_str(mp_get(changes[i], "name"));
        put_joint(s);
        buf_printf(s->out, "%.*s/%.*s %s", STR_ARGS(resource), STR_ARGS(name), verb);
    }
}

static void put_release_title(struct mp release, struct buf *out)
{
    struct str name = mp_str(mp_get(release, "name")), by = mp_str(mp_get(release, "startedBy")),
               text = mp_str(mp_get(release, "text"));
    int64_t version = mp_i64(mp_get(release, "version"), 0);
    if (mp_is(mp_get(release, "tool"), "Helm") && mp_is(mp_get(release, "action"), "upgrade") &&
        mp_is(mp_get(release, "state"), "done") && version > 1)
        buf_printf(out, "Helm release %.*s, revision %" PRId64 " to %" PRId64 "%s%.*s",
                   STR_ARGS(name), version - 1, version, by.n ? ", by " : "", STR_ARGS(by));
    else
        buf_append(out, text.p, text.n);
}

void release_put_line(const struct mp *changes, size_t count, bool wide, struct buf *out)
{
    struct release_summary s = {.out = out, .joint = ": ", .max = wide ? SIZE_MAX : FIELDS_SHOWN};
    put_release_title(mp_get(changes[0], "release"), out);
    for (int metadata = 0; metadata < 2 && (wide || !s.names.count); metadata++)
        for (size_t i = 0; i < count; i++) put_field_names(&s, changes[i], metadata);
    if (s.names.count > s.max) buf_printf(out, " and %zu more", (size_t)s.names.count - s.max);
    put_objects(&s, changes, count, is_creation, "created");
    put_objects(&s, changes, count, is_deletion, "deleted");
    map_free(&s.names);
}

void release_put_short(struct mp release, struct buf *out)
{
    struct str tool = mp_str(mp_get(release, "tool")), name = mp_str(mp_get(release, "name")),
               commit = mp_str(mp_get(release, "commit"));
    int64_t version = mp_i64(mp_get(release, "version"), 0);
    if (commit.n > SHORT_COMMIT) commit.n = SHORT_COMMIT;
    buf_printf(out, "%.*s %.*s", STR_ARGS(tool), STR_ARGS(name));
    if (commit.n) buf_printf(out, "@%.*s", STR_ARGS(commit));
    if (version) buf_printf(out, " v%" PRId64, version);
}
