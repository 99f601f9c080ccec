/* The service Node, and the registrar. Calls in a wrong order are refused, and noted as WRONG. */
#include "driver.h"

#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STAGES = 1, MEASURES = 2, EXPANDS = 3, ONE_WRITER = 6 };

static bool can(int ability)
{
    return strchr(settings.abilities, '0' + ability) != NULL;
}

static enum status wrong(enum status status, const char *what)
{
    note("WRONG %s", what);
    return status;
}

static enum status registration_info(struct call *c)
{
    put_bytes(&c->answer, 1, str_of(settings.type));
    put_bytes(&c->answer, 2, str_of(settings.name));
    put_bytes(&c->answer, 3, str_of(settings.endpoint));
    put_bytes(&c->answer, 4, str_of(settings.version));
    return DONE;
}

static enum status registration_status(struct call *c)
{
    (void)c;
    return DONE;
}

static enum status node_info(struct call *c)
{
    const char *changed = load(c, text_of(c, "%s/limit", settings.state));
    put_bytes(&c->answer, 1, str_of(settings.node));
    put_number(&c->answer, 2, (uint64_t)strtoll(*changed ? changed : settings.limit, NULL, 10));
    put_topology(&c->answer, 3);
    return DONE;
}

static enum status node_capabilities(struct call *c)
{
    for (const char *digit = settings.abilities; *digit; digit++) {
        struct buf call = {0}, one = {0};
        put_number(&call, 1, (uint64_t)(*digit - '0'));
        put_message(&one, 1, &call);
        put_message(&c->answer, 1, &one);
    }
    return DONE;
}

/* --- volumes --- */

static char *file_of(struct call *c, const char *file)
{
    return stored(c, "volumes", field_text(c, 1), file);
}

static char *mark_of(struct call *c, const char *what)
{
    return file_of(c, text_of(c, "%s.%s", what, settings.node));
}

static char *published_mark(struct call *c, const char *target)
{
    return text_of(c, "%s%s", mark_of(c, "published"), id_of(c, ".", str_of(target)));
}

static size_t count_published(struct call *c)
{
    return count_files(text_of(c, "%s.*", mark_of(c, "published")));
}

static bool is_known(struct call *c)
{
    return is_stored(c, "volumes", field_text(c, 1));
}

static enum status check_attached(struct call *c)
{
    const char *device = text_of(c, "%s@%s", field_text(c, 1), settings.node);
    if (!*settings.attaches) return DONE;
    if (!path_exists(mark_of(c, "attached"))) return wrong(FAILED_PRECONDITION, "not attached");
    if (str_is(map_value(c->request, 2, "device"), device)) return DONE;
    return wrong(INVALID_ARGUMENT, "not the publish context of this attachment");
}

static bool bind_mount(const char *from, const char *to, bool readonly)
{
    if (mount_points_has(to)) return true;
    return mount(from, to, NULL, MS_BIND, NULL) == 0 &&
           (!readonly || mount(NULL, to, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY, NULL) == 0);
}

/* Any lookup of the path keeps the mount busy for a moment. A file that stays open is still an error. */
static bool unbind(const char *path)
{
    for (unsigned waits = 0; mount_points_has(path) && umount(path) != 0; waits++) {
        if (errno != EBUSY || waits == 50) return false;
        usleep(10 * 1000);
    }
    return true;
}

/* The mark of a staged block volume has its loop device. */
static enum status stage_device(struct call *c)
{
    struct buf buf_auto device = BUF_INIT;
    if (*load(c, mark_of(c, "staged"))) return DONE;
    if (!run(EXEC("truncate", "-s", load(c, file_of(c, "size")), file_of(c, "disk")), NULL) ||
        !run(EXEC("losetup", "--find", "--show", file_of(c, "disk")), &device))
        return INTERNAL;
    save(mark_of(c, "staged"), text_of(c, "%.*s", (int)strcspn(device.data, "\n"), device.data));
    return DONE;
}

static enum status stage(struct call *c)
{
    if (!can(STAGES)) return wrong(UNIMPLEMENTED, "it does not stage");
    if (!is_known(c)) return NOT_FOUND;
    if (!path_exists(field_text(c, 3))) return wrong(INVALID_ARGUMENT, "no staging directory");
    enum status status = check_attached(c);
    if (status != DONE) return status;
    if (field(field(c->request, 4), 1).p) return stage_device(c);
    if (!bind_mount(file_of(c, "data"), field_text(c, 3), false)) return INTERNAL;
    save(mark_of(c, "staged"), "");
    return DONE;
}

static enum status unstage(struct call *c)
{
    const char *device = load(c, mark_of(c, "staged"));
    if (!can(STAGES)) return wrong(UNIMPLEMENTED, "it does not stage");
    if (count_published(c)) return wrong(FAILED_PRECONDITION, "still published");
    if (!unbind(field_text(c, 2)) || (*device && !run(EXEC("losetup", "--detach", device), NULL)))
        return INTERNAL;
    (void)unlink(mark_of(c, "staged"));
    return DONE;
}

static void make_inline_volume(struct call *c)
{
    struct str text = map_value(c->request, 8, "text");
    (void)path_make_dir(file_of(c, "data"), 0755, NULL);
    save(file_of(c, "data/text"), arena_text(c->arena, text.n ? text : STR("")));
    save(file_of(c, "size"), "0");
}

static enum status publish(struct call *c)
{
    const char *target = field_text(c, 4), *staging = field_text(c, 3);
    struct str access = field(c->request, 5);
    bool is_inline = str_starts(field(c->request, 1), "csi-"), block = field(access, 1).p != NULL;
    const char *from = block      ? load(c, mark_of(c, "staged"))
                       : *staging ? staging
                                  : file_of(c, "data");
    if (is_inline) make_inline_volume(c);
    if (!is_known(c)) return NOT_FOUND;
    if ((can(STAGES) && !is_inline) != (*staging != 0))
        return wrong(INVALID_ARGUMENT, "staging path");
    if (*staging && (block ? !*from : !mount_points_has(staging))) return FAILED_PRECONDITION;
    enum status status = is_inline ? DONE : check_attached(c);
    if (status != DONE) return status;
    if (field_number(field(access, 3), 1) == ONE_WRITER && count_published(c) &&
        !path_exists(published_mark(c, target)))
        return FAILED_PRECONDITION;
    bool made = path_exists(target) ||
                (block ? path_write(target, STR(""), 0600, NULL) : mkdir(target, 0750)) == 0;
    if (!made) return wrong(INTERNAL, "the directory above the target is missing");
    if (!bind_mount(from, target, field_number(c->request, 6))) return INTERNAL;
    save(published_mark(c, target), target);
    return DONE;
}

static enum status unpublish(struct call *c)
{
    const char *target = field_text(c, 2);
    if (!unbind(target)) return INTERNAL;
    (void)remove(target);
    (void)unlink(published_mark(c, target));
    if (str_starts(field(c->request, 1), "csi-") && is_known(c))
        path_remove_tree(text_of(c, "%s/volumes/%s", settings.store, field_text(c, 1)));
    return DONE;
}

static void put_usage(struct call *c, unsigned unit, uint64_t total, uint64_t used)
{
    struct buf usage = {0};
    put_number(&usage, 1, total - used);
    put_number(&usage, 2, total);
    put_number(&usage, 3, used);
    put_number(&usage, 4, unit);
    put_message(&c->answer, 1, &usage);
}

static enum status stats(struct call *c)
{
    if (!can(MEASURES)) return wrong(UNIMPLEMENTED, "it does not measure");
    if (!is_known(c) || !path_exists(published_mark(c, field_text(c, 2)))) return NOT_FOUND;
    put_usage(c, 1, strtoull(load(c, file_of(c, "size")), NULL, 10), 4096);
    put_usage(c, 2, 1000, 1);
    return DONE;
}

static enum status node_expand(struct call *c)
{
    const char *device = load(c, mark_of(c, "staged")), *size = load(c, file_of(c, "size"));
    if (!can(EXPANDS)) return wrong(UNIMPLEMENTED, "it does not expand");
    if (!is_known(c) || !mount_points_has(field_text(c, 2))) return NOT_FOUND;
    if (field_number(field(c->request, 3), 1) > strtoull(size, NULL, 10)) return OUT_OF_RANGE;
    if (*device && !(run(EXEC("truncate", "-s", size, file_of(c, "disk")), NULL) &&
                     run(EXEC("losetup", "--set-capacity", device), NULL)))
        return INTERNAL;
    save(mark_of(c, "expanded"), size);
    put_number(&c->answer, 1, strtoull(size, NULL, 10));
    return DONE;
}

const struct method node_methods[] = {
    {"GetInfo", registration_info, ""},
    {"NotifyRegistrationStatus", registration_status, "1nregistered 2terror"},
    {"NodeGetInfo", node_info, ""},
    {"NodeGetCapabilities", node_capabilities, ""},
    {"NodeStageVolume", stage, "1tid! 2mattachment 3tstaging! 4aaccess! 5msecrets 6mcontext"},
    {"NodeUnstageVolume", unstage, "1tid! 2tstaging!"},
    {"NodePublishVolume", publish,
     "1tid! 2mattachment 3tstaging 4ttarget! 5aaccess! 6nreadonly 7msecrets 8mcontext"},
    {"NodeUnpublishVolume", unpublish, "1tid! 2ttarget!"},
    {"NodeGetVolumeStats", stats, "1tid! 2tpath! 3tstaging"},
    {"NodeExpandVolume", node_expand, "1tid! 2tpath! 3ssize 4tstaging 5aaccess 6msecrets"},
    {0},
};
