/* The services Identity and Controller, which Kubernetes' sidecars call. */
#include "driver.h"

#include "node/host/exec.h"
#include "node/host/paths.h"

#include <glob.h>
#include <unistd.h>

#define VOLUMES   "volumes"
#define SNAPSHOTS "snapshots"

static const uint64_t largest = 1ULL << 40;

static enum status nothing(struct call *c)
{
    (void)c;
    return DONE;
}

static enum status plugin_info(struct call *c)
{
    put_bytes(&c->answer, 1, str_of(settings.name));
    put_bytes(&c->answer, 2, STR("1"));
    return DONE;
}

static void put_capability(struct call *c, unsigned sort, unsigned type)
{
    struct buf inner = {0}, one = {0};
    put_number(&inner, 1, type);
    put_message(&one, sort, &inner);
    put_message(&c->answer, 1, &one);
}

static enum status plugin_capabilities(struct call *c)
{
    put_capability(c, 1, 1);
    if (*settings.zone) put_capability(c, 1, 2);
    put_capability(c, 2, 1);
    return DONE;
}

static enum status controller_capabilities(struct call *c)
{
    static const unsigned types[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 14, 15};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) put_capability(c, 1, types[i]);
    return DONE;
}

/* --- volumes --- */

static uint64_t size_of(struct call *c, const char *kind, const char *id)
{
    return strtoull(load(c, stored(c, kind, id, "size")), NULL, 10);
}

static void set_size(struct call *c, const char *kind, const char *id, uint64_t bytes)
{
    save(stored(c, kind, id, "size"), text_of(c, "%llu", (unsigned long long)bytes));
}

/* The only one that can be changed is "speed". */
static bool are_mutable(struct str request, unsigned number)
{
    struct str entry;
    for (unsigned i = 0; (entry = field_at(request, number, i)).p; i++)
        if (!str_is(field(entry, 1), "speed")) return false;
    return true;
}

static void put_volume(struct call *c, const char *id, struct buf *out)
{
    struct buf volume = {0};
    put_number(&volume, 1, size_of(c, VOLUMES, id));
    put_bytes(&volume, 2, str_of(id));
    put_entry(&volume, 3, "made-by", settings.name);
    put_topology(&volume, 5);
    put_message(out, 1, &volume);
}

static bool copy_data(struct call *c, const char *from_kind, const char *from, const char *kind,
                      const char *id)
{
    char *data = stored(c, kind, id, "data");
    return path_make_dir(data, 0755, NULL) == 0 &&
           (!*from || run(EXEC("cp", "-a", stored(c, from_kind, from, "data/."), data), NULL));
}

static enum status create_volume(struct call *c)
{
    struct str source = field(c->request, 6), snapshot = field(source, 1);
    struct str from_id = field(snapshot.p ? snapshot : field(source, 2), 1);
    const char *id = id_of(c, "vol-", field(c->request, 1)),
               *kind = snapshot.p ? SNAPSHOTS : VOLUMES;
    const char *from = arena_text(c->arena, from_id.n ? from_id : STR(""));
    uint64_t bytes = field_number(field(c->request, 2), 1);
    if (!bytes) bytes = 1 << 20;
    if (!are_mutable(c->request, 8)) return INVALID_ARGUMENT;
    if (source.p && !is_stored(c, kind, from)) return NOT_FOUND;
    if (bytes > largest || (source.p && bytes < size_of(c, kind, from))) return OUT_OF_RANGE;
    if (is_stored(c, VOLUMES, id) && size_of(c, VOLUMES, id) != bytes) return ALREADY_EXISTS;
    if (!is_stored(c, VOLUMES, id) && !copy_data(c, kind, from, VOLUMES, id)) return INTERNAL;
    set_size(c, VOLUMES, id, bytes);
    put_volume(c, id, &c->answer);
    return DONE;
}

static enum status delete_volume(struct call *c)
{
    const char *id = field_text(c, 1);
    if (count_files(stored(c, VOLUMES, id, "attached.*"))) return FAILED_PRECONDITION;
    if (is_stored(c, VOLUMES, id))
        path_remove_tree(text_of(c, "%s/volumes/%s", settings.store, id));
    return DONE;
}

static enum status attach(struct call *c)
{
    const char *id = field_text(c, 1), *node = field_text(c, 2);
    const char *mode = field_number(c->request, 4) ? "ro" : "rw";
    char *mark = stored(c, VOLUMES, id, text_of(c, "attached.%s", node));
    uint64_t access = field_number(field(field(c->request, 3), 3), 1);
    size_t limit = strtoul(settings.limit, NULL, 10);
    if (!is_stored(c, VOLUMES, id) || !path_exists(text_of(c, "%s/nodes/%s", settings.store, node)))
        return NOT_FOUND;
    if (path_exists(mark)) {
        if (strcmp(load(c, mark), mode) != 0) return ALREADY_EXISTS;
    } else if ((access < 3 || access > 5) && count_files(stored(c, VOLUMES, id, "attached.*"))) {
        note("WRONG %s is attached to another node", id);
        return FAILED_PRECONDITION;
    } else if (limit && count_files(stored(c, VOLUMES, "*", strrchr(mark, '/') + 1)) >= limit) {
        return RESOURCE_EXHAUSTED;
    }
    save(mark, mode);
    put_entry(&c->answer, 1, "device", text_of(c, "%s@%s", id, node));
    return DONE;
}

static enum status detach(struct call *c)
{
    const char *id = field_text(c, 1), *node = field_text(c, 2);
    if (path_exists(stored(c, VOLUMES, id, text_of(c, "staged.%s", node))))
        note("FORCED %s is detached from %s, which has it mounted", id, node);
    (void)unlink(stored(c, VOLUMES, id, text_of(c, "attached.%s", node)));
    return DONE;
}

static enum status validate(struct call *c)
{
    struct buf confirmed = {0};
    if (!is_stored(c, VOLUMES, field_text(c, 1))) return NOT_FOUND;
    put_bytes(&confirmed, 2, field(c->request, 3));
    put_message(&c->answer, 1, &confirmed);
    return DONE;
}

static enum status capacity(struct call *c)
{
    put_number(&c->answer, 1, largest);
    return DONE;
}

static enum status expand(struct call *c)
{
    const char *id = field_text(c, 1);
    uint64_t bytes = field_number(field(c->request, 2), 1);
    if (!is_stored(c, VOLUMES, id)) return NOT_FOUND;
    if (bytes > largest) return OUT_OF_RANGE;
    if (bytes > size_of(c, VOLUMES, id)) set_size(c, VOLUMES, id, bytes);
    put_number(&c->answer, 1, size_of(c, VOLUMES, id));
    put_number(&c->answer, 2, true);
    return DONE;
}

static enum status modify(struct call *c)
{
    if (!is_stored(c, VOLUMES, field_text(c, 1))) return NOT_FOUND;
    return are_mutable(c->request, 3) ? DONE : INVALID_ARGUMENT;
}

/* --- snapshots --- */

static void put_snapshot(struct call *c, const char *id, struct buf *out)
{
    struct buf snapshot = {0}, made = {0};
    put_number(&snapshot, 1, size_of(c, SNAPSHOTS, id));
    put_bytes(&snapshot, 2, str_of(id));
    put_bytes(&snapshot, 3, str_of(load(c, stored(c, SNAPSHOTS, id, "source"))));
    put_number(&made, 1, 1);
    put_message(&snapshot, 4, &made);
    put_number(&snapshot, 5, true);
    put_message(out, 1, &snapshot);
}

static enum status create_snapshot(struct call *c)
{
    const char *volume = field_text(c, 1), *id = id_of(c, "snap-", field(c->request, 2));
    char *source = stored(c, SNAPSHOTS, id, "source");
    if (!is_stored(c, SNAPSHOTS, id)) {
        if (!is_stored(c, VOLUMES, volume)) return NOT_FOUND;
        if (!copy_data(c, VOLUMES, volume, SNAPSHOTS, id)) return INTERNAL;
        save(source, volume);
        set_size(c, SNAPSHOTS, id, size_of(c, VOLUMES, volume));
    }
    if (strcmp(load(c, source), volume) != 0) return ALREADY_EXISTS;
    put_snapshot(c, id, &c->answer);
    return DONE;
}

static enum status get_snapshot(struct call *c)
{
    if (!is_stored(c, SNAPSHOTS, field_text(c, 1))) return NOT_FOUND;
    put_snapshot(c, field_text(c, 1), &c->answer);
    return DONE;
}

static enum status delete_snapshot(struct call *c)
{
    const char *id = field_text(c, 1);
    if (is_stored(c, SNAPSHOTS, id))
        path_remove_tree(text_of(c, "%s/snapshots/%s", settings.store, id));
    return DONE;
}

/* --- lists --- */

static enum status list(struct call *c, const char *kind,
                        void (*put)(struct call *c, const char *id, struct buf *out))
{
    const char *source = field_text(c, 3), *only = field_text(c, 4);
    uint64_t at = 0, left = field_number(c->request, 1);
    glob_t all = {0};
    (void)glob(text_of(c, "%s/%s/*", settings.store, kind), 0, NULL, &all);
    struct str token = field(c->request, 2);
    bool valid = !token.n || (str_to_u64(token, &at) && at <= all.gl_pathc);
    for (left = left ? left : UINT64_MAX; valid && at < all.gl_pathc && left; at++) {
        const char *id = strrchr(all.gl_pathv[at], '/') + 1;
        struct buf entry = {0};
        if ((*only && strcmp(only, id) != 0) ||
            (*source && strcmp(source, load(c, stored(c, kind, id, "source"))) != 0))
            continue;
        put(c, id, &entry);
        put_message(&c->answer, 1, &entry);
        left--;
    }
    if (valid && at < all.gl_pathc) put_bytes(&c->answer, 2, str_of(text_of(c, "%zu", (size_t)at)));
    globfree(&all);
    return valid ? DONE : ABORTED;
}

static enum status list_volumes(struct call *c)
{
    return list(c, VOLUMES, put_volume);
}

static enum status list_snapshots(struct call *c)
{
    return list(c, SNAPSHOTS, put_snapshot);
}

const struct method controller_methods[] = {
    {"GetPluginInfo", plugin_info, ""},
    {"GetPluginCapabilities", plugin_capabilities, ""},
    {"Probe", nothing, ""},
    {"ControllerGetCapabilities", controller_capabilities, ""},
    {"CreateVolume", create_volume, "1tname! 2ssize 3aaccess! 5msecrets"},
    {"DeleteVolume", delete_volume, "1tid!"},
    {"ControllerPublishVolume", attach, "1tid! 2tnode! 3aaccess!"},
    {"ControllerUnpublishVolume", detach, "1tid! 2tnode"},
    {"ValidateVolumeCapabilities", validate, "1tid! 3aaccess!"},
    {"ListVolumes", list_volumes, ""},
    {"GetCapacity", capacity, ""},
    {"ControllerExpandVolume", expand, "1tid! 2ssize!"},
    {"ControllerModifyVolume", modify, "1tid! 3mparameters!"},
    {"CreateSnapshot", create_snapshot, "1tid! 2tname!"},
    {"GetSnapshot", get_snapshot, "1tsnapshot!"},
    {"DeleteSnapshot", delete_snapshot, "1tsnapshot!"},
    {"ListSnapshots", list_snapshots, ""},
    {0},
};
