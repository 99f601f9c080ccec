#include "setup/backup/old_masters_ask.h"

#include "base/mem.h"
#include "client/session.h"
#include "net/tls/authority.h"
#include "net/tls/tls.h"
#include "node/host/dial.h"

#include <errno.h>
#include <pthread.h>
#include <unistd.h>

enum { OLD_ASK_MS = 3000, OLD_ANSWER_MAX = 1 << 20 };

struct old_call {
    const struct old_masters *all; /* It does not change while the threads run. */
    struct tls_config *tls;
    struct old_master master;
    pthread_t thread;
    bool has_thread;
};

/* Returns a configuration with an administrator's certificate that exists only in memory, or NULL. */
static struct tls_config *old_make_tls(const char *ca_file, const char *ca_key_file)
{
    static const char *const groups[] = {"system:masters", NULL};
    const struct pki_request request = {.common_name = "system:logship-restore",
                                        .organizations = groups};
    authority_auto struct authority ca = {0};
    key_list_auto struct key_list holder = {0};
    buf_auto struct buf trusted = BUF_INIT, cert = BUF_INIT, key = BUF_INIT;
    struct tls_config *tls = NULL;
    struct error err = {0};
    if (!ca_file || !ca_key_file || authority_load(&ca, ca_file, ca_key_file, &err) ||
        authority_issue(&ca, &request, &holder, &err))
        return NULL;
    key_list_put_certificates(&ca.trusted, &trusted);
    key_list_put_certificates(&holder, &cert);
    key_list_put_keys(&holder, &key);
    const struct tls_client_texts texts = {
        .ca = buf_str(&trusted), .cert = buf_str(&cert), .key = buf_str(&key)};
    return tls_config_from_texts(&tls, &texts, &err) ? NULL : tls;
}

static void *old_dial(void *call)
{
    struct old_master *m = &((struct old_call *)call)->master;
    const struct patience patience = patience_of(OLD_ASK_MS, 0);
    struct error err = {0};
    int fd, rc = dial(m->address, &patience, &fd, &err);
    if (!rc) close(fd);
    /* Only the HTTP client resolves names. */
    m->has_name = rc == E_INVALID;
    m->state = !rc                                             ? OLD_MASTER_LISTENS
               : strcmp(err.text, strerror(ECONNREFUSED)) == 0 ? OLD_MASTER_GONE
                                                               : OLD_MASTER_UNREACHABLE;
    return NULL;
}

/* The response must be JSON unless `out` is NULL. */
static bool old_get(const struct old_call *c, const char *path, struct session_answer *out)
{
    session_auto struct session *s = NULL;
    const struct session_call call = {.path = path,
                                      .is_text = !out,
                                      .once = true,
                                      .silence_ms = OLD_ASK_MS,
                                      .body_max = OLD_ANSWER_MAX};
    return !session_open_at(c->master.address, c->tls, "logship-restore", &s, NULL) &&
           !session_fetch(s, &call, out, NULL);
}

/* A quorum with this machine's master may end with the restore, so it is judged by counting the others. */
static bool old_votes_here(const struct old_masters *o, struct mp masters)
{
    mp_each(it, masters) {
        struct str api = mp_str(mp_get(it.value, "apiAddress"));
        if (!api.n || mp_is(mp_get(it.value, "role"), "follower") ||
            !mp_bool(mp_get(it.value, "answers"), false))
            continue;
        mem_auto char *address = mem_strndup(api.p, api.n);
        if (old_masters_is_own(o, address)) return true;
    }
    return false;
}

/* A standby master takes a few seconds to notice that the leader has stopped, so a refused connection overrules it. */
static bool old_hears_leader(const struct old_masters *o, struct mp masters)
{
    mp_each(it, masters) {
        bool leads = mp_is(mp_get(it.value, "role"), "leader");
        for (size_t i = 0; leads && i < o->count; i++)
            leads = o->items[i].state != OLD_MASTER_GONE ||
                    !mp_is(mp_get(it.value, "apiAddress"), o->items[i].address);
        if (leads) return true;
    }
    return false;
}

static void *old_ask_status(void *call)
{
    struct old_call *c = call;
    struct old_master *m = &c->master;
    session_answer_auto struct session_answer answer = {0};
    if (!m->is_api || (m->state != OLD_MASTER_LISTENS && !m->has_name) ||
        !old_get(c, "/logship/status", &answer))
        return NULL;
    struct mp status = mp_read_buf(&answer.packed), sites = mp_get(status, "sites");
    if (c->all->cluster && !mp_is(mp_get(status, "cluster"), c->all->cluster)) {
        m->state = OLD_MASTER_GONE;
    } else if (mp_bool(mp_get(sites, "follows"), false)) {
        struct mp masters = mp_get(sites, "masters");
        m->state = OLD_MASTER_FOLLOWS;
        m->knows_quorum = !old_votes_here(c->all, masters) && old_hears_leader(c->all, masters);
    } else {
        m->state = OLD_MASTER_VOTES;
        /* A voter may remember a leader that is gone, but passes this probe only if a quorum confirms a read. */
        m->knows_quorum =
            mp_str(mp_get(status, "leader")).n && !old_masters_is_own(c->all, m->address) &&
            !old_votes_here(c->all, mp_get(status, "masters")) && old_get(c, "/readyz/etcd", NULL);
    }
    return NULL;
}

static void old_call_all(struct old_masters *o, struct tls_config *tls, void *(*ask)(void *call))
{
    const size_t count = o->count;
    mem_auto struct old_call *calls = mem_zalloc((count + 1) * sizeof *calls);
    for (size_t i = 0; i < count; i++) {
        calls[i] = (struct old_call){.all = o, .tls = tls, .master = o->items[i]};
        calls[i].has_thread = pthread_create(&calls[i].thread, NULL, ask, &calls[i]) == 0;
        if (!calls[i].has_thread) ask(&calls[i]);
    }
    for (size_t i = 0; i < count; i++)
        if (calls[i].has_thread) pthread_join(calls[i].thread, NULL);
    for (size_t i = 0; i < count; i++) o->items[i] = calls[i].master;
}

void old_masters_ask(struct old_masters *o, const char *ca_file, const char *ca_key_file)
{
    old_call_all(o, NULL, old_dial);
    struct tls_config *tls = old_make_tls(ca_file, ca_key_file);
    if (!tls) return;
    old_call_all(o, tls, old_ask_status);
    tls_config_free(tls);
}
