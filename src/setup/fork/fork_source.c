#include "setup/fork/fork_source.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/real_host.h"
#include "base/text_file.h"
#include "cli/fork/from_server.h"
#include "history/backup/backup_folder.h"
#include "history/replay/log_source.h"
#include "history/sandbox/capsule/extract.h"
#include "history/sandbox/capsule/unpack.h"

#include <sys/stat.h>

static int64_t now_ms(void)
{
    struct host host = real_host();
    return host.wall_ms(&host);
}

static bool is_file(const char *path)
{
    struct stat st;
    return path && stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static int load_capsule(const char *path, struct capsule **out, struct error *err)
{
    struct stat st;
    buf_auto struct buf file = BUF_INIT;
    bool regular = stat(path, &st) == 0 && S_ISREG(st.st_mode);
    /* A pipe has a lower limit, because it must be read up to the limit before it can be rejected. */
    size_t max = (regular ? 4 : 1) * (size_t)CAPSULE_BYTES_MAX;
    if (regular && (uint64_t)st.st_size > max)
        return error_set(err, E_TOOBIG, "%s is too large for a capsule", path);
    int rc = text_file_read_bytes(path, max, &file, err);
    if (rc) return rc;
    rc = capsule_read(buf_str(&file), out, err);
    return rc ? error_wrap(err, rc, "%s", path) : 0;
}

int fork_source_extract(const struct fork_request *w, struct capsule **out, struct error *err)
{
    const struct extract_options options = {.ns = w->ns, .secret_names = w->secret_names};
    struct store *s;
    struct period period;
    if (!w->from) return capsule_from_server(&w->access, &options, w->since, w->until, out, err);
    int rc = log_source_open(w->from, NULL, &s, err);
    if (rc) return rc;
    rc = period_find(&period, s, w->since, w->until, now_ms(), NULL, err);
    if (!rc) rc = extract_period(&options, &period, out, err);
    store_close(s);
    return rc;
}

static int source_get_capsule(struct fork_source *s, const struct fork_request *w,
                              struct error *err)
{
    if (!is_file(w->from)) {
        /* The extracted capsule covers exactly the requested period, so all of it is used. */
        s->since = w->since ? "1" : NULL;
        s->until = NULL;
        return fork_source_extract(w, &s->capsule, err);
    }
    int rc = load_capsule(w->from, &s->capsule, err);
    if (!rc && w->ns && strcmp(w->ns, s->capsule->head.ns) != 0)
        return error_set(err, E_INVALID, "%s holds the namespace %s, and no other", w->from,
                         s->capsule->head.ns);
    return rc;
}

int fork_source_open(struct fork_source *out, const struct fork_request *w, const char *copy,
                     struct error *err)
{
    struct fork_source s = {.since = w->since, .until = w->until};
    bool part = w->ns || is_file(w->from);
    int rc = part ? source_get_capsule(&s, w, err) : 0;
    if (!rc && part)
        rc = capsule_unpack(s.capsule, &(struct fork_options){copy, "127.0.0.1:1"}, err);
    if (!part && !w->from)
        rc = fork_from_server(&w->access, w->since ? w->since : w->until, copy, err);
    if (!rc && (part || !w->from)) s.copy = mem_strdup(copy);
    if (!rc) rc = log_source_open(s.copy ? s.copy : w->from, NULL, &s.store, err);
    if (rc) return fork_source_close(&s, rc, err);
    *out = s;
    return 0;
}

int fork_source_close(struct fork_source *s, int rc, struct error *err)
{
    store_close(s->store);
    capsule_free(s->capsule);
    int removed = s->copy ? folder_discard(s->copy, rc ? NULL : err) : 0;
    mem_free(s->copy);
    return rc ? rc : removed;
}

int fork_source_period(const struct fork_source *s, struct period *out, struct error *err)
{
    int rc = period_find(out, s->store, s->since, s->until, now_ms(), NULL, err);
    if (rc || !s->capsule) return rc;
    const struct capsule_head *head = &s->capsule->head;
    if (out->cut) out->from_ms = head->from_ms;
    if (out->until_ms > head->until_ms) out->until_ms = head->until_ms;
    if (out->from_ms > out->until_ms)
        return error_set(err, E_INVALID,
                         "the capsule ends before that time begins; --replay 1 plays all of it");
    if (s->since && strcmp(s->since, "1") == 0) out->cut = head->cut;
    return 0;
}
