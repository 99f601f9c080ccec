/* Declarations shared by rbac.c, which maintains the table of roles and bindings, and rbac_decide.c, which evaluates it
 * for a user. */
#pragma once

#include "api/auth/roles/rbac.h"
#include "base/list.h"
#include "base/map.h"

/* A map key, whose parts are joined by slashes. It is unambiguous because only the last part, the name, may itself
 * contain slashes. */
struct key {
    char *text;
    size_t n;
};

struct role {
    struct key key; /* The key is "Role/ns/name" or "ClusterRole//name". */
    struct object *object;
    size_t cost; /* The total cost of evaluating the role's rules. */
    bool seen;   /* The current walk has already visited this role. */
    struct role *next_seen;
    size_t count;
    struct rbac_rule rules[];
};

/* Links a binding to one subject that it names. A user may be in thousands of bindings, and a binding may name
 * thousands of subjects, so the link lets either be removed without searching the other's list. */
struct membership {
    struct list link; /* Links the membership into subject.members. */
    struct subject *subject;
    struct binding *binding;
};

struct binding {
    struct key key;  /* The key is "/ns/name". */
    struct key role; /* The key of the bound role, which may not exist. */
    struct object *object;
    struct membership *members;
    size_t count;
};

/* The bindings that name one subject, either in one namespace or cluster-wide. */
struct subject {
    /* The key is "User/ns/name" or "Group/ns/name". A service account counts as a user. */
    struct key key;
    /* The subject's memberships, in the order in which the bindings were added. */
    struct list members;
};

struct rbac {
    struct map roles, bindings, subjects;
    struct buf basic_doc;
    /* The rule that applies to every authenticated user, regardless of roles. */
    struct rbac_rule basic;
};

static inline void key_write(struct buf *out, struct str kind, struct str ns, struct str name)
{
    buf_clear(out);
    buf_append(out, kind.p, kind.n);
    buf_putc(out, '/');
    if (ns.n) buf_append(out, ns.p, ns.n);
    buf_putc(out, '/');
    if (name.n) buf_append(out, name.p, name.n);
}

static inline void *key_find(const struct map *m, const struct buf *text)
{
    return map_get(m, text->data, text->len);
}
