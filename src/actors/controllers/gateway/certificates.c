/* Caches whether a Secret holds a usable certificate. Each version of a Secret is checked only once, because decrypting
 * it and parsing the certificate is slow. */
#include "actors/admission/issuers/account_tokens.h"
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"
#include "base/work.h"

struct certificate {
    struct uid secret;
    uint64_t revision; /* The revision of the Secret that was checked. */
    bool good;
};

bool secret_is_for_tls(const struct object *secret)
{
    return mp_is(doc_path(secret->body, "type"), "kubernetes.io/tls");
}

bool certificate_is_good(struct gateway_controller *c, struct object *secret)
{
    const struct token_issuer *issuer = system_token_issuer(c->reconciler.system);
    const struct uid *uid = &secret->id->uid;
    if (!issuer || !issuer->has_certificate) return true;
    struct certificate *known = map_get(&c->certificates, uid, sizeof *uid);
    if (known && known->revision == secret->revision) return known->good;
    if (!known) {
        known = mem_new(struct certificate);
        known->secret = *uid;
        map_put(&c->certificates, &known->secret, sizeof *uid, known);
    }
    known->revision = secret->revision;
    work_add(WORK_PER_MS / 4); /* The library that parses the key counts no work. */
    known->good = issuer->has_certificate(issuer, secret);
    return known->good;
}

void certificate_forget(struct gateway_controller *c, const struct uid *secret)
{
    mem_free(map_del(&c->certificates, secret, sizeof *secret));
}

void certificates_forget(struct gateway_controller *c)
{
    struct certificate *known;
    for (size_t i = 0; (known = map_next(&c->certificates, &i));) mem_free(known);
    map_free(&c->certificates);
}
