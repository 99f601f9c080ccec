#include "node/identity/identity.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "net/tls/authority.h"
#include "net/tls/csr.h"
#include "net/tls/pki.h"
#include "node/host/counters.h"
#include "proto/node/join_token.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <sodium.h>
#include <stdio.h>
#include <uv.h>

enum {
    IDENTITY_CALL_MS = 3000,
    /* The minimum pause between two rounds of queries. It doubles while the rounds fail. */
    IDENTITY_PAUSE_MS = 500,
    IDENTITY_PAUSE_MAX_MS = 16 * 1000, /* Jitter adds up to half of it. */
    IDENTITY_PERIOD_MS = 3600 * 1000,
};

struct node_identity {
    struct node_identity_files files;
    struct tls_config *tls;
    uv_thread_t thread;
    unsigned turn;        /* Selects the master to query, which is the one that responded last. */
    unsigned search_turn; /* Selects the next address to poll for another site. */
    bool has_sites;       /* Some answer has come from a cluster with several sites. */
    uv_mutex_t lock;      /* Protects all following fields. */
    char problem[IDENTITY_PROBLEM];
    uv_cond_t changed;
    bool woken, stopping;
    struct known_masters masters;
    struct site_search search;
};

static int identity_renew(struct node_identity *i, const char *address, struct tls_config *tls,
                          struct error *err)
{
    key_list_auto struct key_list trusted = {0}, own = {0};
    buf_auto struct buf request = BUF_INIT, json = BUF_INIT, answer = BUF_INIT;
    mem_auto char *user = mem_printf(NODE_USER_PREFIX "%s", i->files.name);
    int rc = key_list_load(&trusted, i->files.ca, err);
    if (!rc) rc = key_list_load(&own, i->files.certificate, err);
    if (rc || !authority_needs_reissue(&trusted, &own, clock_wall_s())) return rc;
    rc = csr_make(&own, user, (const char *const[]){NODE_GROUP, NULL}, &request, err);
    record_write_json(&json, RECORD(FIELD_TEXT("request", &request), FIELD_BOOL("node", true)));
    if (!rc)
        rc = join_call(address, tls, JOIN_PATH, buf_str(&json), IDENTITY_CALL_MS, &answer, err);
    if (!rc) rc = join_save_certificate(&own, mp_read_buf(&answer), i->files.certificate, err);
    if (!rc) trace_info("node", "%s has renewed its certificate", i->files.name);
    if (rc) counter_add_plain(COUNTER_CERTIFICATE_ERRORS, 1);
    return rc;
}

/* Reloads the masters file, so that manual edits also take effect. Returns false if the node is stopping. */
static bool identity_load_masters(struct node_identity *i, struct known_masters *masters)
{
    bool good = known_masters_load(masters, i->files.masters, NULL) == 0;
    uv_mutex_lock(&i->lock);
    if (good)
        i->masters = *masters;
    else
        *masters = i->masters;
    bool runs = !i->stopping;
    uv_mutex_unlock(&i->lock);
    return runs;
}

/* OpenSSL has these words for a chain that leads to no trusted CA. */
static bool is_from_unknown_ca(const struct error *failure)
{
    static const char *const reasons[] = {"unable to get local issuer", "in certificate chain",
                                          "certificate signature failure"};
    for (size_t n = 0; n < COUNT_OF(reasons); n++)
        if (strstr(failure->text, reasons[n])) return true;
    return false;
}

bool node_identity_explain(const struct node_identity *i, const struct error *failure,
                           struct error *out)
{
    buf_auto struct buf ca = BUF_INIT;
    char time[TIME_TEXT];
    if (i && is_from_unknown_ca(failure)) {
        error_set(out, failure->code, NODE_CA_UNKNOWN ", %s", i->files.ca);
        return true;
    }
    if (!i || !strstr(failure->text, "certificate has expired") ||
        files_read_all(i->files.ca, &ca, NULL))
        return false;
    int64_t expires_s = pki_expires(buf_str(&ca));
    if (!expires_s || expires_s >= clock_wall_s()) return false;
    time_format_s(expires_s, time);
    error_set(out, failure->code, NODE_CA_EXPIRED ", %s, expired at %s", i->files.ca, time);
    return true;
}

static void identity_note_problem(struct node_identity *i, const char *text)
{
    uv_mutex_lock(&i->lock);
    bool is_new = strncmp(i->problem, text, sizeof i->problem - 1) != 0;
    snprintf(i->problem, sizeof i->problem, "%.*s", IDENTITY_PROBLEM - 1, text);
    uv_mutex_unlock(&i->lock);
    if (is_new && *text)
        trace_error("node", "%s cannot renew its certificate: %s", i->files.name, text);
}

/* Shared addresses come first, because they may be the only ones that this node can reach. */
static const char *api_address_at(const struct known_masters *masters, unsigned turn)
{
    unsigned at = turn % (masters->shared_count + masters->count);
    return at < masters->shared_count ? masters->shared[at]
                                      : masters->api[at - masters->shared_count];
}

/* The answer may have reordered the addresses. The link must have them before it hears that it should move. */
static void identity_note_answer(struct node_identity *i, const char *address, struct mp answer)
{
    struct known_masters masters;
    identity_load_masters(i, &masters);
    i->has_sites |= mp_get(answer, "sites").type == MP_MAP;
    for (unsigned turn = 0; turn < masters.shared_count + masters.count; turn++)
        if (i->has_sites && strcmp(api_address_at(&masters, turn), address) == 0) i->turn = turn;
    site_search_note_answer(node_identity_lock_search(i), address, answer);
    node_identity_unlock_search(i);
}

static bool identity_prefers_voter(struct node_identity *i, struct mp answer)
{
    bool prefers = site_search_prefers_voter(node_identity_lock_search(i), answer);
    node_identity_unlock_search(i);
    return prefers;
}

/* Unless `skipped` is NULL, the answer of a standby master may be ignored, and its address is then stored there. */
static int identity_ask(struct node_identity *i, const char *address, istr *skipped,
                        struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    struct tls_config *tls = NULL;
    int rc = tls_config_client(&tls, i->files.ca, err);
    if (!rc)
        rc = join_call(address, tls, JOIN_PATH, (struct str){0}, IDENTITY_CALL_MS, &answer, err);
    if (!rc && skipped && identity_prefers_voter(i, mp_read_buf(&answer))) {
        *skipped = istr_of(address);
        rc = E_BUSY;
    }
    if (!rc) rc = join_save_ca(mp_read_buf(&answer), i->files.ca, err);
    if (!rc) rc = join_save_masters(mp_read_buf(&answer), NULL, i->files.masters, err);
    if (!rc) identity_note_answer(i, address, mp_read_buf(&answer));
    if (!rc) rc = identity_renew(i, address, tls, err);
    tls_config_free(tls);
    return rc;
}

static int identity_round(struct node_identity *i)
{
    struct known_masters masters;
    struct error err = {0};
    istr standby = NULL;
    int rc = E_CLOSED;
    uv_mutex_lock(&i->lock);
    i->woken = false;
    uv_mutex_unlock(&i->lock);
    for (unsigned tries = 0;
         identity_load_masters(i, &masters) && rc && tries < masters.shared_count + masters.count;
         tries++) {
        rc = identity_ask(i, api_address_at(&masters, i->turn), &standby, &err);
        if (rc) i->turn++;
    }
    if (rc && standby) rc = identity_ask(i, standby, NULL, &err);
    if (rc && node_identity_explain(i, &err, &err)) {
        size_t n = strlen(err.text);
        snprintf(err.text + n, sizeof err.text - n, "; %s",
                 strstr(err.text, NODE_CA_UNKNOWN) ? NODE_REJOIN_ADVICE : NODE_CA_ADVICE);
    }
    struct error unusable = {0};
    if (tls_config_refresh(i->tls, &unusable) < 0) err = unusable, rc = E_INVALID;
    /* Unreachable or busy masters are not reported here, because the master link already reports connection
     * failures. */
    if (rc != E_CLOSED && rc != E_BUSY) identity_note_problem(i, rc ? err.text : "");
    return rc;
}

/* Waits for `ms` milliseconds. With until_woken, node_identity_wake ends the wait early. Returns false if the node is
 * stopping. */
static bool identity_wait(struct node_identity *i, uint64_t ms, bool until_woken)
{
    uint64_t end_ns = uv_hrtime() + ms * 1000000, now_ns;
    uv_mutex_lock(&i->lock);
    while (!i->stopping && !(until_woken && i->woken) && (now_ns = uv_hrtime()) < end_ns)
        uv_cond_timedwait(&i->changed, &i->lock, end_ns - now_ns);
    bool runs = !i->stopping;
    uv_mutex_unlock(&i->lock);
    return runs;
}

static bool identity_is_interrupted(struct node_identity *i)
{
    uv_mutex_lock(&i->lock);
    bool is_interrupted = i->woken || i->stopping;
    uv_mutex_unlock(&i->lock);
    return is_interrupted;
}

static bool identity_poll(struct node_identity *i, const char *address)
{
    buf_auto struct buf answer = BUF_INIT;
    struct tls_config *tls = NULL;
    struct error err = {0};
    int rc = tls_config_client(&tls, i->files.ca, &err);
    if (!rc)
        rc = join_call(address, tls, JOIN_PATH, (struct str){0}, IDENTITY_CALL_MS, &answer, &err);
    tls_config_free(tls);
    if (rc) return false;
    bool is_wanted = site_search_wants(node_identity_lock_search(i), mp_read_buf(&answer));
    node_identity_unlock_search(i);
    return is_wanted && !identity_ask(i, address, NULL, &err);
}

/* Polls the search's addresses once. Returns false if there are none. */
static bool identity_search(struct node_identity *i)
{
    const struct search_addresses targets = *site_search_targets(node_identity_lock_search(i));
    node_identity_unlock_search(i);
    for (unsigned n = 0; n < targets.count && !identity_is_interrupted(i); n++)
        if (identity_poll(i, targets.at[i->search_turn++ % targets.count])) break;
    return targets.count > 0;
}

/* Searches for another site until the next round is due. The master that answers may notice a silent site later than
 * the leader that has woken the node, so the round is repeated once. */
static bool identity_rest(struct node_identity *i)
{
    uint64_t end_ms = clock_now_ms() + IDENTITY_PERIOD_MS;
    for (bool is_first = true; i->has_sites && (identity_search(i) || is_first); is_first = false) {
        unsigned pause_ms = site_search_pause_ms(node_identity_lock_search(i));
        node_identity_unlock_search(i);
        if (!identity_wait(i, pause_ms * 3 / 4 + randombytes_uniform(pause_ms / 2), true))
            return false;
        if (identity_is_interrupted(i) || clock_now_ms() >= end_ms ||
            (is_first && identity_round(i)))
            return true;
    }
    return identity_wait(i, IDENTITY_PERIOD_MS, true);
}

/* All nodes fail together when the masters are down, so their retries are spread out. */
static uint64_t identity_pause_ms(unsigned failures)
{
    if (!failures) return IDENTITY_PAUSE_MS;
    uint64_t pause_ms = backoff_delay(IDENTITY_PAUSE_MS, IDENTITY_PAUSE_MAX_MS, failures - 1);
    return backoff_jitter(pause_ms, randombytes_random());
}

static void identity_main(void *arg)
{
    struct node_identity *i = arg;
    unsigned failures = 0;
    for (bool runs = true; runs;) {
        failures = identity_round(i) ? failures + 1 : 0;
        runs =
            identity_wait(i, identity_pause_ms(failures), false) && (failures || identity_rest(i));
    }
}

int node_identity_start(struct node_identity **out, const struct node_identity_files *files,
                        struct tls_config *tls, struct error *err)
{
    struct node_identity *i = mem_new(struct node_identity);
    int rc = known_masters_load(&i->masters, files->masters, err);
    if (rc) {
        mem_free(i);
        return rc;
    }
    i->files = *files;
    i->tls = tls;
    uv_mutex_init(&i->lock);
    uv_cond_init(&i->changed);
    uv_thread_create(&i->thread, identity_main, i);
    *out = i;
    return 0;
}

static void identity_raise(struct node_identity *i, bool *flag)
{
    uv_mutex_lock(&i->lock);
    *flag = true;
    uv_cond_signal(&i->changed);
    uv_mutex_unlock(&i->lock);
}

void node_identity_stop(struct node_identity *i)
{
    if (!i) return;
    identity_raise(i, &i->stopping);
    uv_thread_join(&i->thread);
    uv_cond_destroy(&i->changed);
    uv_mutex_destroy(&i->lock);
    mem_free(i);
}

void node_identity_wake(struct node_identity *i)
{
    if (i) identity_raise(i, &i->woken);
}

void node_identity_problem(struct node_identity *i, char out[IDENTITY_PROBLEM])
{
    uv_mutex_lock(&i->lock);
    memcpy(out, i->problem, IDENTITY_PROBLEM);
    uv_mutex_unlock(&i->lock);
}

void node_identity_masters(struct node_identity *i, struct known_masters *out)
{
    uv_mutex_lock(&i->lock);
    *out = i->masters;
    uv_mutex_unlock(&i->lock);
}

struct site_search *node_identity_lock_search(struct node_identity *i)
{
    uv_mutex_lock(&i->lock);
    return &i->search;
}

void node_identity_unlock_search(struct node_identity *i)
{
    uv_mutex_unlock(&i->lock);
}
