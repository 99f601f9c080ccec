#include "master/keys/keyring.h"

#include "api/server/advice.h"
#include "base/files.h"
#include "base/mem.h"
#include "master/keys/renewal.h"
#include "master/sites/sites.h"
#include "net/tls/jwt.h"
#include "proto/record/record.h"

#include <assert.h>
#include <stdio.h>

#define ADDRESSES_FILE "addresses"

enum { RENEWAL_LOOK_MS = 60 * 1000, KEY_LOOK_MS = 200 };
static_assert((int)PEER_KEYS_MAX == (int)SEAL_KEYS_MAX && (int)PEER_KEYS_MAX == (int)KEY_LIST_KEYS,
              "the peer status lists every key");

static int keyring_read(struct keyring *k, bool in_use, struct error *err)
{
    const struct master_options *o = k->options;
    authority_auto struct authority authority = {0};
    struct seal_file seal;
    int rc = seal_key_read(o->seal_key_file, in_use, &seal, err);
    if (!rc && o->manages_keys) rc = authority_load(&authority, o->ca_file, o->ca_key_file, err);
    if (!rc && o->account_key_file)
        rc = k->account ? jwt_key_reload(k->account, o->account_key_file, err)
                        : jwt_key_load(&k->account, o->account_key_file, err);
    if (rc) return rc;
    seal_keys_replace(&k->seal, &seal.keys);
    k->sealed_since = seal.since;
    struct authority before = k->authority;
    k->authority = authority;
    authority = before;
    return 0;
}

void keyring_put_status(const struct keyring *k, struct peer_status *f)
{
    const char *cluster = k->options->core.cluster;
    char id[KEY_ID_TEXT];
    memset(f->keys, 0, sizeof f->keys);
    for (unsigned i = 0; i < PEER_KEYS_MAX; i++) {
        buf_auto struct buf public = BUF_INIT;
        if (i < k->seal.count)
            f->keys[KEYS_SEAL][i] = fingerprint_of(
                (struct str){(const char *)k->seal.keys[i], SEAL_KEY_BYTES}, cluster);
        if (k->account && jwt_put_public_at(k->account, i, &public))
            f->keys[KEYS_ACCOUNT][i] = fingerprint_of(buf_str(&public), cluster);
        if (i >= k->authority.signing.key_count) continue;
        key_list_id(k->authority.signing.keys[i], id);
        f->keys[KEYS_AUTHORITY][i] = fingerprint_of(str_of(id), cluster);
    }
    f->seal_key = f->keys[KEYS_SEAL][0];
    f->account_key = f->keys[KEYS_ACCOUNT][0];
}

/* Nodes also learn the masters of the other sites, which direct them to the leader after a switch or promotion. */
static void add_other_sites(const struct keyring *k, struct record_list *masters)
{
    const struct site_view *v = sites_view(k->core->sites);
    for (unsigned i = 0; i < v->master_count && masters->count < SITE_MASTERS_MAX; i++) {
        const struct site_master *m = &v->masters[i];
        bool is_listed = false;
        for (unsigned slot = 0; slot < GATE_MEMBERS_MAX; slot++)
            is_listed |= strcmp(k->places.slots[slot].api, m->api) == 0;
        if (!is_listed)
            record_list_add(masters, RECORD(FIELD_TEXT("api", m->api), FIELD_TEXT("node", m->node),
                                            FIELD_TEXT("site", m->site)));
    }
}

/* Rebuilds the public information (CA certificates and addresses). Returns true if it has changed. */
static bool keyring_publish(struct keyring *k)
{
    buf_auto struct buf pem = BUF_INIT, json = BUF_INIT, packed = BUF_INIT;
    record_list_auto struct record_list masters = {0}, apis = {0};
    key_list_put_certificates(&k->authority.trusted, &pem);
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct master_place *p = &k->places.slots[i];
        if (!master_place_is_listed(p)) continue;
        record_list_add(&masters, RECORD(FIELD_TEXT("api", p->api), FIELD_TEXT("node", p->node)));
        record_list_add(&apis, FIELD_TEXT(NULL, p->api));
    }
    add_other_sites(k, &masters);
    record_write_json(
        &json, RECORD(FIELD_TEXT("authority", &pem), FIELD_LIST("masters", &masters),
                      OMIT_EMPTY(FIELD_TEXT("address", k->core->members.own.cluster_address)),
                      FIELD_IF(k->sites_json.len, FIELD_JSON("sites", &k->sites_json))));
    record_write(&packed, FIELD_LIST(NULL, &apis));
    if (str_eq(buf_str(&json), buf_str(&k->public_json))) return false;
    pthread_mutex_lock(&k->lock);
    buf_clear(&k->public_json);
    buf_append(&k->public_json, json.data, json.len);
    buf_clear(&k->api_addresses);
    buf_append(&k->api_addresses, packed.data, packed.len);
    pthread_mutex_unlock(&k->lock);
    atomic_fetch_add(&k->generation, 1);
    return true;
}

void keyring_publish_sites(struct keyring *k, struct str json)
{
    if (str_eq(json, buf_str(&k->sites_json))) return;
    buf_clear(&k->sites_json);
    buf_append(&k->sites_json, json.p, json.n);
    keyring_publish(k);
}

void keyring_put_public(struct keyring *k, struct buf *json)
{
    pthread_mutex_lock(&k->lock);
    buf_append(json, k->public_json.data, k->public_json.len);
    pthread_mutex_unlock(&k->lock);
}

void keyring_put_api_addresses(struct keyring *k, struct buf *packed)
{
    pthread_mutex_lock(&k->lock);
    buf_append(packed, k->api_addresses.data, k->api_addresses.len);
    pthread_mutex_unlock(&k->lock);
}

int keyring_load(struct keyring *k, const struct master_options *o, struct error *err)
{
    /* A master whose ID is beyond the configured server list replaces another master, so it joins an existing
     * cluster. */
    mem_auto char *identity = mem_printf("%s/identity", o->dir);
    bool in_use = files_exists(identity) || o->core.id > o->core.server_count || o->core.joins;
    k->options = o;
    pthread_mutex_init(&k->lock, NULL);
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) k->serving[i] = k->serving_texts[i];
    mem_auto char *addresses = mem_printf("%s/" ADDRESSES_FILE, o->dir);
    /* The file is only a cache, which a new master does not have. */
    if (o->manages_keys && files_read_all(addresses, &k->saved_places, NULL))
        buf_clear(&k->saved_places);
    return keyring_read(k, in_use, err);
}

int keyring_open(struct keyring *k, const struct master_options *o, struct error *err)
{
    bool renewed;
    int rc = keyring_load(k, o, err);
    if (rc || !o->manages_keys) return rc;
    rc = renewal_renew_master(o, &k->authority, &renewed, err);
    /* Waiting for a new key costs nothing before Raft runs. The first tick repeats this step and reports a failure. */
    key_list_auto struct key_list admin = {0};
    if (!rc && o->admin_kubeconfig)
        renewal_renew_administrator(o->admin_kubeconfig, &k->authority, &k->spare, &admin, NULL);
    return rc;
}

static void keyring_announce(struct keyring *k)
{
    k->changed(k);
    controllers_resync(k->core->controllers);
}

/* A key with a flipped bit may still load, so the keys are compared too. */
int keyring_check_files(const struct master_options *o, const struct peer_status *own,
                        struct error *err)
{
    const char *const files[KEY_KINDS] = {[KEYS_SEAL] = o->seal_key_file,
                                          [KEYS_ACCOUNT] = o->account_key_file,
                                          [KEYS_AUTHORITY] = o->ca_key_file};
    mem_auto struct keyring *next = mem_new(struct keyring);
    mem_auto struct peer_status *found = mem_new(struct peer_status);
    next->options = o;
    int rc = keyring_read(next, true, err);
    if (!rc) keyring_put_status(next, found);
    for (enum key_kind kind = 0; !rc && kind < KEY_KINDS; kind++)
        if (fingerprint_is_set(&own->keys[kind][0]) &&
            peer_status_find_key(found, kind, &own->keys[kind][0]) < 0)
            rc = error_set(err, E_CORRUPT, "%s lacks the key that is in use", files[kind]);
    jwt_key_free(next->account);
    authority_free(&next->authority);
    return rc;
}

static int keyring_renew(struct keyring *k, bool *renewed, struct error *err)
{
    key_list_auto struct key_list admin = {0};
    const char *kubeconfig = k->options->admin_kubeconfig;
    int rc = renewal_renew_master(k->options, &k->authority, renewed, err);
    if (!rc && kubeconfig)
        rc = renewal_renew_administrator(kubeconfig, &k->authority, &k->spare, &admin, err);
    if (!rc && kubeconfig)
        rc = renewal_write_kubeconfig(kubeconfig, &k->authority, &admin, &k->places,
                                      (unsigned)k->core->members.self,
                                      k->core->members.own.cluster_address, err);
    if (rc)
        health_problem_set(&k->core->health_problems, HEALTH_RENEWAL, HEALTH_NOTICE,
                           ADVICE(ADVICE_ALLOW_RENEWAL), "it cannot renew its certificates: %s",
                           err->text);
    else
        health_problem_clear(&k->core->health_problems, HEALTH_RENEWAL);
    k->due_ms = core_now_ms(k->core) + RENEWAL_LOOK_MS;
    return rc;
}

/* The certificates are renewed before the peer status is updated, so that the other masters learn of a new active CA
 * only once this master has a certificate from it. */
int keyring_reload(struct keyring *k, struct error *err)
{
    bool renewed;
    unsigned authorities = k->authority.signing.key_count;
    int rc = keyring_read(k, true, err);
    if (!rc) rc = keyring_renew(k, &renewed, err);
    if (rc) return rc;
    /* An added CA that does not sign yet means that a rotation has begun, whose next step needs a key at once. */
    if (k->options->admin_kubeconfig && k->authority.signing.key_count > authorities)
        spare_key_prepare(&k->spare);
    keyring_announce(k);
    keyring_put_status(k, &k->core->members.own);
    members_changed(&k->core->members);
    if (!keyring_publish(k)) atomic_fetch_add(&k->generation, 1);
    return 0;
}

/* Updates the API addresses to which pods are directed, so that they include only masters that are serving. */
static void keyring_note_serving(struct keyring *k, const struct master_places *heard)
{
    uint32_t gone = members_gone(&k->core->members, core_now_ms(k->core));
    bool differs = false;
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct master_place *p = &heard->slots[i];
        const char *address = master_place_is_listed(p) && !(gone >> i & 1) ? p->api : "";
        differs = differs || strcmp(address, k->serving_texts[i]) != 0;
        snprintf(k->serving_texts[i], sizeof k->serving_texts[i], "%s", address);
    }
    if (differs) controllers_resync(k->core->controllers);
}

/* Increments the generation when another master switches to a different CA. Nodes learn of changes from the leader, but
 * may then contact another master, which switches later. */
static void keyring_note_signers(struct keyring *k)
{
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct member *other = members_get(&k->core->members, i + 1);
        if (!other ||
            fingerprint_equal(&k->signers[i], &other->peer_status.keys[KEYS_AUTHORITY][0]))
            continue;
        k->signers[i] = other->peer_status.keys[KEYS_AUTHORITY][0];
        atomic_fetch_add(&k->generation, 1);
    }
}

static void keyring_save_places(struct keyring *k)
{
    buf_auto struct buf text = BUF_INIT;
    master_places_put(&k->places, &text);
    if (str_eq(buf_str(&text), buf_str(&k->saved_places))) return;
    mem_auto char *path = mem_printf("%s/" ADDRESSES_FILE, k->options->dir);
    /* The file is only a cache, so errors are ignored. */
    files_replace(path, text.data, text.len, 0600, false, NULL);
    buf_clear(&k->saved_places);
    buf_append(&k->saved_places, text.data, text.len);
}

/* Returns whether the next renewal has to wait for the administrator's new key, which is then being generated. */
static bool keyring_awaits_key(struct keyring *k)
{
    const char *kubeconfig = k->options->admin_kubeconfig;
    if (!kubeconfig || !renewal_administrator_is_due(kubeconfig, &k->authority)) return false;
    spare_key_prepare(&k->spare);
    return !spare_key_is_idle(&k->spare);
}

void keyring_tick(struct keyring *k)
{
    struct master_places now;
    struct error err = {0};
    bool renewed = false;
    if (!k->options->manages_keys) return;
    master_places_collect(k->core, &now);
    keyring_note_serving(k, &now);
    master_places_fill_from_cache(&now, buf_str(&k->saved_places));
    /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): both were zeroed whole */
    bool moved = memcmp(&now, &k->places, sizeof now) != 0;
    memcpy(&k->places, &now, sizeof now);
    if (moved) keyring_save_places(k);
    moved = moved || k->sites_revision != sites_view(k->core->sites)->revision;
    k->sites_revision = sites_view(k->core->sites)->revision;
    keyring_note_signers(k);
    if (!(moved && keyring_publish(k)) && core_now_ms(k->core) < k->due_ms) return;
    if (keyring_awaits_key(k)) {
        k->due_ms = core_now_ms(k->core) + KEY_LOOK_MS;
        return;
    }
    keyring_renew(k, &renewed, &err);
    if (!renewed) return;
    keyring_announce(k);
    keyring_publish(k);
}
