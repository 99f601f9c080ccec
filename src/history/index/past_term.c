#include "history/index/past_index.h"

#include "history/replay/caller_finder.h"
#include "proto/object/ip_address.h"

#include <xxhash.h>

enum term_type {
    TERM_OBJECT = 1,
    TERM_CREATED,
    TERM_KIND,
    TERM_NAMESPACE,
    TERM_USER,
    TERM_REQUEST,
    TERM_ORIGINS,
    TERM_CALLER,
    TERM_PEOPLE,
    TERM_BODY
};

/* The seeds, which come from enum term_type, are part of the index's file format and must not change. */
static uint64_t hash_add(uint64_t seed, struct str text)
{
    return XXH3_64bits_withSeed(text.n ? text.p : "", text.n, seed);
}

past_term term_of_kind(const struct kind *kind)
{
    return (past_term){hash_add(TERM_KIND, str_of(kind->key)), 0};
}

static uint64_t hash_names(enum term_type type, const struct kind *kind, struct str ns,
                           struct str name)
{
    return hash_add(hash_add(hash_add(type, str_of(kind->key)), ns), name);
}

past_term term_of_object(const struct kind *kind, struct str ns, struct str name)
{
    return (past_term){hash_names(TERM_OBJECT, kind, ns, name),
                       hash_names(TERM_CREATED, kind, ns, name)};
}

past_term term_of_created(const struct kind *kind, struct str ns, struct str name)
{
    return (past_term){hash_names(TERM_CREATED, kind, ns, name), 0};
}

past_term term_of_body(const struct kind *kind, struct str ns, struct str name)
{
    return (past_term){hash_names(TERM_BODY, kind, ns, name), 0};
}

past_term term_of_namespace(struct str ns)
{
    return (past_term){hash_add(TERM_NAMESPACE, ns), 0};
}

past_term term_within(past_term t, struct str ns)
{
    uint64_t hash = ns.n ? term_of_namespace(ns).hash : 0;
    return (past_term){t.hash ^ hash, t.also ? t.also ^ hash : 0};
}

past_term term_of_user(struct str user)
{
    return (past_term){hash_add(TERM_USER, user), hash_add(TERM_CALLER, user)};
}

past_term term_of_request(const struct request_id *id)
{
    return (past_term){hash_add(TERM_REQUEST, (struct str){(const char *)id->bytes,
                                                           sizeof id->bytes - REQUEST_ID_COUNTER}),
                       0};
}

past_term term_of_origins(void)
{
    return (past_term){hash_add(TERM_ORIGINS, (struct str){0}), 0};
}

bool past_is_origin(const struct txn *txn, const struct event *e)
{
    return !txn->cause && e->kind != kind_event && e->kind != kind_lease &&
           !ip_address_is_bookkeeping(e->kind, txn->user);
}

past_term term_of_people(void)
{
    return (past_term){hash_add(TERM_PEOPLE, (struct str){0}), 0};
}

struct str past_impersonator(struct caller_finder *f, const struct txn *txn)
{
    if (!past_may_be_impersonated(txn)) return (struct str){0};
    struct str user = mp_str(mp_get(caller_find(f, txn), "user"));
    return str_eq(user, txn->user) ? (struct str){0} : user;
}

/* Kubernetes reserves the prefix "system:", but some of those names are used by people and their programs. Argo CD
 * deploys to other clusters through an account in kube-system. The index depends on the result, so a change here needs
 * a new INDEX_FORMAT. */
bool past_is_person(struct str user)
{
    if (!str_starts(user, "system:")) return user.n > 0;
    return str_is(user, "system:admin") || str_is(user, "system:anonymous") ||
           str_is(user, "system:serviceaccount:kube-system:argocd-manager") ||
           (str_starts(user, "system:serviceaccount:") &&
            !str_starts(user, "system:serviceaccount:kube-system:"));
}
