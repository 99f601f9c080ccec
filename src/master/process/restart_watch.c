#include "master/process/restart_watch.h"

#include "api/server/advice.h"
#include "base/broker_protocol.h"
#include "base/file_calls.h"
#include "base/files.h"
#include "master/keys/keyring.h"
#include "master/nodes/node_tokens.h"
#include "master/process/certificate_issuer.h"
#include "master/process/option_files.h"
#include "master/sites/sites.h"
#include "net/tls/csr.h"
#include "store/repair.h"
#include "store/small_files.h"

#include <errno.h>

enum { RESTART_LOOK_MS = 2000 };

/* --- The files that options name --- */

struct file_versions {
    struct buf bytes; /* For each file, the figures that change whenever it does. */
    bool has_pipe;
};

/* Returns E_CLOSED if the broker does not respond. */
static int put_version(const char *path, struct file_versions *versions, struct error *err)
{
    struct stat st;
    if (!path) return 0;
    if (file_stat(path, &st)) {
        if (errno == BROKER_UNREACHABLE) return E_CLOSED;
        return errno == ENOENT ? error_set(err, E_NOTFOUND, "%s is missing", path)
                               : files_errno(err, "open", path);
    }
    const int64_t version[] = {(int64_t)st.st_ino, st.st_size, st.st_ctim.tv_sec,
                               st.st_ctim.tv_nsec};
    buf_append(&versions->bytes, version, sizeof version);
    versions->has_pipe |= !S_ISREG(st.st_mode);
    return 0;
}

/* A certificate with a flipped bit may still load. A single master may have one from another CA on purpose, so only a
 * change counts. */
static int check_signature(struct restart_watch *w, struct error *err)
{
    const struct master_options *o = w->options;
    key_list_auto struct key_list trusted = {0}, own = {0};
    /* certificate_files.h reports files that do not load. */
    if (key_list_load(&trusted, o->ca_file, NULL) || key_list_load(&own, o->cert_file, NULL) ||
        !trusted.certificate_count || !own.certificate_count)
        return 0;
    const bool is_signed = authority_has_signed(&trusted, &own);
    w->was_signed |= is_signed;
    if (is_signed || !w->was_signed) return 0;
    return error_set(err, E_CORRUPT, "%s is no longer signed by a CA in %s", o->cert_file,
                     o->ca_file);
}

static int read_named_files(struct restart_watch *w, struct error *err)
{
    const struct master_options *o = w->options;
    struct master_certificate_issuer issuer = {0};
    int rc = keyring_check_files(o, &w->core->members.own, err);
    if (!rc && o->ca_key_file)
        rc = master_certificate_issuer_open(&issuer, o->ca_file, o->ca_key_file, err);
    csr_ca_free(issuer.ca);
    if (!rc) rc = check_signature(w, err);
    if (!rc) rc = node_tokens_check(o->join_token_file, err);
    return rc ? rc : option_files_check(o, err);
}

/* Parsing keys takes milliseconds, so the files are read only after a change. A pipe cannot be read a second time. */
static int check_named_files(struct restart_watch *w, struct error *err)
{
    const struct master_options *o = w->options;
    const char *const paths[] = {o->seal_key_file,  o->account_key_file, o->ca_key_file,
                                 o->ca_file,        o->cert_file,        o->key_file,
                                 o->client_ca_file, o->api_cert_file,    o->api_key_file,
                                 o->join_token_file};
    struct file_versions versions = {0};
    int rc = 0;
    for (size_t i = 0; !rc && i < COUNT_OF(paths); i++) rc = put_version(paths[i], &versions, err);
    for (enum setting i = 0; !rc && i < SETTING_COUNT; i++)
        if (!option_files_reloads(i)) rc = put_version(o->setting_files[i], &versions, err);
    const struct digest now = digest_of(versions.bytes.data, versions.bytes.len);
    buf_free(&versions.bytes);
    if (rc || versions.has_pipe || digest_equal(&now, &w->usable)) return rc;
    rc = read_named_files(w, err);
    if (!rc) w->usable = now;
    return rc;
}

static void report_named_files(struct restart_watch *w)
{
    struct health_problems *problems = &w->core->health_problems;
    struct error err = {0};
    int rc = check_named_files(w, &err);
    if (!rc)
        health_problem_clear(problems, HEALTH_KEY_FILES);
    else if (rc == E_CLOSED)
        health_problem_set(problems, HEALTH_KEY_FILES, HEALTH_NOTICE, ADVICE(ADVICE_RESTART_BROKER),
                           "its file broker (the privileged helper process) does not respond, "
                           "so it cannot use the files outside its data directory");
    else
        health_problem_set(problems, HEALTH_KEY_FILES, HEALTH_NOTICE, ADVICE(ADVICE_PUT_KEY_BACK),
                           "%s, so " PROBLEM_NO_RESTART, err.text);
}

/* --- The data directory --- */

static void restart_watch_work(struct bulk_job *job)
{
    struct restart_watch *w = container_of(job, struct restart_watch, job);
    if (!store_restore_files(w->core->store, &w->data_error)) w->data_error.code = 0;
}

static void restart_watch_done(struct bulk_job *job, int ran)
{
    struct restart_watch *w = container_of(job, struct restart_watch, job);
    struct core *core = w->core;
    w->running = false;
    health_work_end(&core->health_problems, HEALTH_WORK_RESTART);
    if (ran) return;
    if (!w->data_error.code && store_has_its_dir(core->store))
        sites_restore_file(core->sites, &w->data_error);
    if (!w->data_error.code)
        health_problem_clear(&core->health_problems, HEALTH_DATA_FILES);
    else
        health_problem_set(
            &core->health_problems, HEALTH_DATA_FILES, HEALTH_NOTICE,
            ADVICE(w->data_error.code == E_FULL ? ADVICE_FREE_DISK : ADVICE_MAKE_WRITABLE),
            "%s, so " PROBLEM_NO_RESTART, w->data_error.text);
}

void restart_watch_tick(struct restart_watch *w, struct bulk *bulk)
{
    const uint64_t now_ms = core_now_ms(w->core);
    if (now_ms < w->due_ms || w->core->stopping) return;
    w->due_ms = now_ms + RESTART_LOOK_MS;
    report_named_files(w);
    if (w->running) return;
    w->running = true;
    health_work_begin(&w->core->health_problems, HEALTH_WORK_RESTART, now_ms);
    w->job = (struct bulk_job){restart_watch_work, restart_watch_done};
    bulk->submit(bulk, &w->job);
}
