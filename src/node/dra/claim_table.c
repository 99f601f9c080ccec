/* Keeps the records of claims in memory, and on disk as DIR/claims/UID.json. */
#include "node/dra/dra_internal.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/trace.h"
#include "proto/codec/json.h"

#include <dirent.h>
#include <poll.h>

enum { CANCEL_POLL_MS = 200 };

static bool wait_is_canceled(int cancel)
{
    struct pollfd fd = {.fd = cancel, .events = POLLIN};
    return cancel > 0 && poll(&fd, 1, 0) > 0;
}

struct dra_claim *dra_claim_acquire(struct dra *d, struct str ns, struct str name, int cancel)
{
    mem_auto char *key = mem_printf("%.*s/%.*s", STR_ARGS(ns), STR_ARGS(name));
    struct dra_claim *c;
    pthread_mutex_lock(&d->lock);
    for (;;) {
        if (wait_is_canceled(cancel)) {
            pthread_mutex_unlock(&d->lock);
            return NULL;
        }
        c = map_get(&d->claims, key, strlen(key));
        if (!c || !c->acquired) break;
        uint64_t at_ms = clock_now_ms() + CANCEL_POLL_MS;
        const struct timespec at = {(time_t)(at_ms / 1000), (long)(at_ms % 1000) * 1000000};
        pthread_cond_timedwait(&d->released, &d->lock, &at);
    }
    if (!c) {
        c = mem_new(struct dra_claim);
        c->key = mem_strdup(key);
        map_put(&d->claims, c->key, strlen(key), c);
    }
    c->acquired = true;
    pthread_mutex_unlock(&d->lock);
    return c;
}

static void table_drop(struct dra *d, struct dra_claim *c)
{
    map_del(&d->claims, c->key, strlen(c->key));
    doc_unref(c->record);
    mem_free(c->key);
    mem_free(c);
}

void dra_claim_yield(struct dra *d, struct dra_claim *c)
{
    pthread_mutex_lock(&d->lock);
    c->acquired = false;
    if (!c->record) table_drop(d, c);
    pthread_cond_broadcast(&d->released);
    pthread_mutex_unlock(&d->lock);
}

/* The check and the change are one step, so that two claims cannot take the same device concurrently. */
static int table_set(struct dra *d, struct dra_claim *c, struct doc *record,
                     struct mp resource_claim, struct error *err)
{
    const struct dra_claim *other;
    int rc = 0;
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0;
         rc == 0 && resource_claim.type == MP_MAP && (other = map_next(&d->claims, &i));)
        if (other->record) rc = claim_record_admits(doc_root(other->record), resource_claim, err);
    if (rc == 0) {
        doc_unref(c->record);
        c->record = doc_ref(record);
    }
    pthread_mutex_unlock(&d->lock);
    return rc;
}

static char *table_file(const struct dra *d, const struct doc *record)
{
    return mem_printf("%s/%.*s.json", d->records_dir,
                      STR_ARGS(claim_text(doc_root(record), "uid")));
}

static int table_remove(struct dra *d, struct dra_claim *c, struct error *err)
{
    mem_auto char *file = table_file(d, c->record);
    int rc = files_remove(file, err);
    if (rc == 0) rc = files_sync_dir(d->records_dir, err);
    return rc < 0 ? rc : table_set(d, c, NULL, (struct mp){0}, err);
}

int dra_claim_save(struct dra *d, struct dra_claim *c, struct doc *record, struct mp resource_claim,
                   struct error *err)
{
    if (!record) return table_remove(d, c, err);
    if (!claim_record_is_valid(doc_root(record)))
        return error_set(err, E_INVALID, "its name or UID is not valid");
    doc_auto struct doc *before = doc_ref(c->record);
    mem_auto char *file = table_file(d, record);
    buf_auto struct buf json = BUF_INIT;
    int rc = table_set(d, c, record, resource_claim, err);
    if (rc < 0) return rc;
    json_write(doc_root(record), &json);
    rc = files_update(file, buf_str(&json), 0600, err);
    if (rc < 0) (void)table_set(d, c, before, (struct mp){0}, NULL);
    return rc;
}

struct doc *dra_claim_of_pod(struct dra *d, const char *pod_uid, struct str entry)
{
    const struct dra_claim *c;
    struct doc *found = NULL;
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; !found && (c = map_next(&d->claims, &i));)
        if (claim_record_has_pod(doc_root(c->record), pod_uid, entry)) found = doc_ref(c->record);
    pthread_mutex_unlock(&d->lock);
    return found;
}

/* A damaged record does not stop the node. Its claim is recorded again when one of its containers next starts. */
static int table_load_file(struct dra *d, const char *file, struct error *err)
{
    buf_auto struct buf json = BUF_INIT, packed = BUF_INIT;
    int rc = files_read_all(file, &json, err);
    if (rc < 0) return rc;
    if (json_parse(json.data, json.len, &packed, NULL) < 0 ||
        !claim_record_is_valid(mp_read_buf(&packed))) {
        trace_error("dra", "%s is damaged, so the devices of its claim may stay prepared", file);
        return 0;
    }
    doc_auto struct doc *record = doc_from_buf(&packed);
    struct dra_claim *c = dra_claim_acquire(d, claim_text(doc_root(record), "namespace"),
                                            claim_text(doc_root(record), "name"), 0);
    rc = table_set(d, c, record, (struct mp){0}, err);
    dra_claim_yield(d, c);
    return rc;
}

int dra_claims_load(struct dra *d, struct error *err)
{
    int rc = files_make_dir(d->records_dir, err);
    if (rc < 0) return rc;
    DIR *dir = opendir(d->records_dir);
    if (!dir) return files_errno(err, "read", d->records_dir);
    for (struct dirent *entry; rc == 0 && (entry = readdir(dir));) {
        mem_auto char *file = mem_printf("%s/%s", d->records_dir, entry->d_name);
        if (str_ends(str_of(file), ".json")) rc = table_load_file(d, file, err);
    }
    closedir(dir);
    return rc;
}

void dra_claims_free(struct dra *d)
{
    struct dra_claim *c;
    for (size_t i = 0; (c = map_next(&d->claims, &i));) table_drop(d, c);
    map_free(&d->claims);
}
