/* A compiled CustomResourceDefinition (CRD).
 *
 * A definition holds for a custom kind what kinds.tsv and types.tsv hold for the built-in ones:
 * names, verbs, subresources, printer columns, and for each version a type tree and a structural
 * schema. It is compiled from one revision of the CRD object and never changes, so any thread may
 * read it. Code that keeps it longer than a call takes a reference. A changed CRD is compiled into
 * a new definition.
 *
 * A custom kind has several `struct kind`. The log, worlds and actors know only its identity, which
 * kind_by_key() returns for "plural.group". Each version of a definition has a complete one of its
 * own, with the key and index of the identity. Two different pointers can thus mean the same kind:
 * compare kinds by index where one of them may come from a definition. */
#ifndef LOGSHIP_KUBE_CRD_DEFINITION_H
#define LOGSHIP_KUBE_CRD_DEFINITION_H

#include "proto/object/object.h"

struct arena;
struct cel_rules;
struct jsonpath;
struct structural;

/* Where the scale subresource finds its values: dotted paths from the object's root
 * ("spec.replicas"). */
struct definition_scale {
    const char *spec_replicas, *status_replicas;
    const char *selector; /* leads to a label selector as text; NULL: there is none */
};

/* One version. `kind` has `served` as its only version, and served.kind points back, so that
 * generic code works with either as with those of a built-in kind. */
struct definition_version {
    struct kind kind;
    struct kind_version served; /* type: compiled from the schema, never NULL */
    struct definition *definition;
    bool is_served, is_storage, deprecated;
    const char *warning;   /* sent to clients of a deprecated version; NULL: the usual text */
    const char *list_kind; /* "CronTabList" */
    struct mp schema;      /* openAPIV3Schema, a slice of the CRD's body; MP_END: none */
    const struct structural *structural; /* the compiled schema; never NULL */
    const struct cel_rules *rules;       /* of the schema; NULL: none */
    /* Why some of them cannot be checked, or NULL: an older build stored any text. */
    const char *bad_rules;
    bool has_scale;
    struct definition_scale scale;
    /* Fields that field selectors may name ("spec.color"), ended by NULL. */
    const char *const *selectable;
    const struct jsonpath *const *cells; /* one for each of kind.columns; NULL: an empty cell */
};

struct definition {
    atomic_uint refs;
    bool shared;
    struct digest key; /* of a shared one: the digest of the CRD object */
    const struct kind *identity;
    struct doc *body;     /* of the CRD; the schemas are slices of it */
    struct arena *memory; /* holds everything that the versions point to */
    struct uid uid;       /* of the CRD */
    uint64_t revision;    /* of the CRD object that was compiled */
    bool established;     /* its objects are served */
    bool terminating;     /* the CRD is being deleted: no new objects are accepted */
    struct mp webhook;    /* spec.conversion.webhook; MP_END: versions differ only in their names */
    /* New objects are stored in the first; the other is the oldest of status.storedVersions. */
    const struct definition_version *storage, *first_stored;
    unsigned version_count;
    /* In Kubernetes' order of preference; versions that are not served are included. */
    struct definition_version versions[];
};

/* E_INVALID: validation would have refused this CRD. */
int definition_compile(const struct object *crd, struct definition **out, struct error *err);
/* The same, but whoever asks for the same version of a CRD gets the same definition: threads and
 * replays of earlier states share its schemas and rules. */
int definition_share(const struct object *crd, struct definition **out, struct error *err);
struct definition *definition_ref(struct definition *d);
void definition_unref(struct definition *d); /* NULL is fine */

/* The version of this name ("v1beta1"), served or not; or NULL. */
const struct definition_version *definition_version(const struct definition *d, struct str version);
/* Orders names as Kubernetes prefers versions: v2, v1, v1beta2, v1beta1, v1alpha1, then all others
 * by name. */
int definition_version_compare(const char *a, const char *b);

/* The version that this kind belongs to. The kind must be custom and come from a definition; an
 * identity has no version. */
static inline const struct definition_version *definition_of(const struct kind *k)
{
    return (const struct definition_version *)k; /* kind is its first member */
}
static inline const char *const *definition_selectable(const struct kind *k)
{
    return k->custom ? definition_of(k)->selectable : NULL;
}

#endif
