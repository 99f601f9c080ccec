#include "master/members/key_check.h"

#include "actors/objects/world/world.h"

/* The key passes if it decrypts at least half of a sample, because older versions could leave a few Secrets encrypted
 * with another key. */
enum key_evidence key_check_secrets(struct world *w,
                                    bool (*opens)(void *key, struct object *secret), void *key)
{
    enum { SAMPLE = 32 };
    unsigned tried = 0, opened = 0;
    for (struct actor *a = world_first(w, kind_secret, NULL); a && tried < SAMPLE;
         a = world_next(a, NULL)) {
        if (!a->object || doc_path(a->object->body, "sealed").type == MP_END) continue;
        tried++;
        opened += opens(key, a->object);
    }
    if (!tried) return EVIDENCE_NONE;
    return opened * 2 >= tried ? EVIDENCE_DECRYPTS : EVIDENCE_CANNOT_DECRYPT;
}

struct tally {
    /* The numbers of masters with the same key (including this one), with a different key, and that send no status. */
    unsigned same, differ, silent;
};

static const struct fingerprint *key_in_use(const struct peer_status *f, enum key_kind kind)
{
    return kind == KEYS_SEAL ? &f->seal_key : &f->account_key;
}

/* During a key rotation, two masters may use different keys. They still agree if each accepts the other's key. */
static bool keys_agree(const struct peer_status *a, const struct peer_status *b, enum key_kind kind)
{
    return fingerprint_equal(key_in_use(a, kind), key_in_use(b, kind)) ||
           (peer_status_find_key(a, kind, key_in_use(b, kind)) >= 0 &&
            peer_status_find_key(b, kind, key_in_use(a, kind)) >= 0);
}

static struct tally key_tally(struct key_check *k, const struct members *m, enum key_kind kind,
                              uint64_t now_ms)
{
    struct tally t = {.same = 1};
    k->others = 0;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (i + 1 == m->self || !p->up) continue;
        if (!p->known) {
            t.silent += member_sends_no_status(p, now_ms);
        } else if (keys_agree(&p->peer_status, &m->own, kind)) {
            t.same++;
        } else {
            t.differ++;
            k->others |= 1u << i;
        }
    }
    return t;
}

static enum key_verdict key_judge(struct key_check *k, const struct members *m, struct tally t)
{
    unsigned majority = members_majority(m);
    if (t.differ >= majority) return KEY_WRONG;
    if (t.same >= majority) k->settled = true;
    if (k->settled) return KEY_RIGHT;
    if (t.differ) return KEY_WRONG;
    return t.same + t.silent >= majority ? KEY_RIGHT : KEY_WAITS;
}

enum key_verdict key_check_seal(struct key_check *k, const struct members *m,
                                enum key_evidence evidence, uint64_t now_ms)
{
    struct tally t = key_tally(k, m, KEYS_SEAL, now_ms);
    if (evidence == EVIDENCE_DECRYPTS) k->proved = true;
    if (evidence == EVIDENCE_NONE) return key_judge(k, m, t);
    return evidence == EVIDENCE_DECRYPTS ? KEY_RIGHT : KEY_WRONG;
}

enum key_verdict key_check_account(struct key_check *k, const struct members *m, uint64_t now_ms)
{
    return key_judge(k, m, key_tally(k, m, KEYS_ACCOUNT, now_ms));
}

unsigned key_check_find_lacking_master(const struct members *m, enum key_kind kind,
                                       const struct fingerprint *key, bool first)
{
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (i + 1 == m->self || m->vacant >> i & 1) continue;
        int place = p->up && p->known ? peer_status_find_key(&p->peer_status, kind, key) : -1;
        if (place < 0 || (first && place > 0)) return i + 1;
    }
    return 0;
}
