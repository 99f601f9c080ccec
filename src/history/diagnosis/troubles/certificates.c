/* Certificates of Ingresses and pods that clients will not accept. */
#include "history/diagnosis/troubles/trouble.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"

/* Reading a key takes a millisecond. */
enum { CHECKS_MAX = 100 };

struct certificate_search {
    struct troubles *all;
    unsigned checks;
};

/* Why the Secret is of no use for these hosts at this time, or NULL. *ends_ms: when it expires. */
static const char *flaw_of(struct certificate_search *search, const struct object *secret,
                           struct mp hosts, int64_t ms, int64_t *ends_ms)
{
    buf_auto struct buf certificate = BUF_INIT, key = BUF_INIT;
    *ends_ms = 0;
    if (!secret) return "it does not exist";
    struct mp contents = object_contents(search->all->scene, secret),
              data = mp_get(contents, "data");
    if (data.type != MP_MAP) return NULL; /* it was erased, or cannot be decrypted here */
    search->checks++;
    base64_decode(mp_str(mp_get(data, "tls.crt")), &certificate);
    base64_decode(mp_str(mp_get(data, "tls.key")), &key);
    if (pki_check_pair(buf_str(&certificate), buf_str(&key), NULL))
        return "it has no certificate with its key";
    *ends_ms = pki_expires(buf_str(&certificate)) * SECOND_MS;
    if (*ends_ms < ms) return "its certificate has expired";
    for (struct mp_iter it = mp_items(hosts); mp_iter_next(&it);)
        if (!pki_is_for_host(buf_str(&certificate), mp_str(it.value)))
            return "its certificate is for other hosts";
    return NULL;
}

static struct trouble *flaw_add(struct troubles *all, struct history *user, struct history *secret,
                                const char *flaw, struct instant from)
{
    return troubles_add(all, &(struct trouble){.reason = TROUBLE_CERTIFICATE,
                                               .subject = user,
                                               .named = secret,
                                               .source = secret,
                                               .text = "cannot serve TLS with",
                                               .message = str_of(flaw),
                                               .from = from});
}

static void put_certificate(struct scene *s, const struct object *secret, struct buf *out)
{
    base64_decode(mp_str(mp_get(mp_get(object_contents(s, secret), "data"), "tls.crt")), out);
}

/* Clients that trusted the earlier certificate need not trust this one. */
static bool changes_issuer(struct scene *s, const struct object_change *c)
{
    buf_auto struct buf before = BUF_INIT, after = BUF_INIT;
    put_certificate(s, c->before, &before);
    put_certificate(s, c->after, &after);
    return pki_issuers_differ(buf_str(&before), buf_str(&after));
}

static void follow_secret(struct certificate_search *search, struct history *user,
                          struct history *secret, struct mp hosts)
{
    struct scene *s = search->all->scene;
    struct trouble *t = NULL;
    int64_t ends_ms = 0;
    size_t count = secret->events.count || !secret->present ? history_fold(s, secret) : 0;
    for (size_t i = 0; i < count && search->checks < CHECKS_MAX; i++) {
        struct object_change *c = &secret->changes[i];
        if (!change_touches(s, c, "sealed data (created) (deleted)")) continue;
        const char *flaw = flaw_of(search, c->after, hosts, c->event->time_ms, &ends_ms);
        if (!t && !flaw && changes_issuer(s, c)) {
            t = flaw_add(search->all, user, secret,
                         "its certificate is from another issuer than before",
                         instant_of(c->event));
            t->text = "serves TLS with a replaced";
            t->made_by = c;
            t->minor = true;
            continue;
        }
        if (t && (!flaw || t->minor)) t->to = instant_of(c->event), t = NULL;
        if (!flaw || (t && !t->doubtful)) continue;
        if (t) t->to = instant_of(c->event);
        bool was_good =
            c->before ? !flaw_of(search, c->before, hosts, c->event->time_ms, &ends_ms) : false;
        t = flaw_add(search->all, user, secret, flaw, instant_of(c->event));
        t->made_by = c;
        t->doubtful = !was_good;
    }
    const struct object *last = history_at(s, secret, s->end.revision);
    const char *flaw = (t && !t->minor) || !last || search->checks >= CHECKS_MAX
                           ? NULL
                           : flaw_of(search, last, hosts, s->end.ms, &ends_ms);
    if (flaw && ends_ms && ends_ms < s->end.ms) /* by the mere passing of time */
        flaw_add(search->all, user, secret, flaw, (struct instant){last->revision, ends_ms});
}

static void follow_pods_of(struct certificate_search *search, struct history *secret)
{
    struct scene *s = search->all->scene;
    struct sample samples[SAMPLES_MAX];
    if (!mp_is(doc_path(history_some_body(s, secret), "type"), "kubernetes.io/tls")) return;
    size_t count = scene_samples(s, secret->ns, s->end.revision, samples);
    for (size_t i = 0; i < count; i++)
        if (pod_uses(samples[i].pod, samples[i].workload->name, kind_secret, secret->name))
            follow_secret(search, samples[i].workload, secret, (struct mp){0});
}

void find_bad_certificates(struct troubles *all)
{
    struct scene *s = all->scene;
    struct certificate_search search = {all, 0};
    for (int changed = 1; changed >= 0; changed--) /* those first, while checks are left */
        scene_each(h, s, kind_ingress, s->ns)
        {
            for (struct mp_iter it = mp_items(history_field(s, h, s->end.revision, "spec.tls"));
                 mp_iter_next(&it);) {
                struct str name = mp_str(mp_get(it.value, "secretName"));
                struct history *secret = name.n ? scene_history(s, kind_secret, h->ns, name) : NULL;
                if (secret && (secret->events.count > 0) == changed)
                    follow_secret(&search, h, secret, mp_get(it.value, "hosts"));
            }
        }
    scene_each(h, s, kind_secret, s->ns) if (h->events.count) follow_pods_of(&search, h);
}
