/* The object that a review is about, in the versions that webhooks want to see, and back into the form that
 * is stored. Pure. */
#ifndef LOGSHIP_API_WEBHOOKS_SUBJECT_H
#define LOGSHIP_API_WEBHOOKS_SUBJECT_H

#include "actors/command/review.h"
#include "proto/crd/definition.h"

struct seal_keys;

struct subject {
    const struct review *review;
    const struct seal_keys *seal_key;            /* for Secrets; NULL: they stay sealed */
    struct definition *definition;               /* of a custom kind, or NULL */
    const struct kind *kind;                     /* with its versions */
    const struct kind_version **versions, *used; /* served; the one that the client used */
    size_t version_count;
    struct buf now, old; /* whole documents in the stored form; empty: there is none */
    bool changed;
    /* If a webhook converts its kind, `now` and `old` are in the version that was shown last, as these objects are.
     * `latest` has the last change, in the version in which it was made. */
    bool converts;
    const struct kind_version *shown;
    struct object *shown_old, *shown_next, *latest;
};
int subject_open(struct subject *s, const struct review *r, const struct seal_keys *seal_key,
                 struct error *err);
void subject_close(struct subject *s);

/* Takes the object before and the latest one (or NULL) in this version. */
void subject_show(struct subject *s, const struct kind_version *v, struct object *old,
                  struct object *next);

/* What the request is about: "pods" or "deployments/scale", for rules. */
struct rule_request subject_rule_request(const struct subject *s);
/* The labels of the object, or of the one before. */
struct mp subject_labels(const struct subject *s, bool old);

/* Appends `object`, `oldObject` or `options`' object as this version has it, or nil. */
void subject_put(const struct subject *s, const struct kind_version *v, bool old, struct buf *out);
/* False: the request stores no object of its kind, such as a deletion or a connection. */
bool subject_may_change(const struct subject *s);
/* Takes an object in the form of this version in place of the present one. */
int subject_take(struct subject *s, const struct kind_version *v, struct mp next,
                 struct error *err);
/* Applies a JSON patch to the object as this version has it. */
int subject_patch(struct subject *s, const struct kind_version *v, struct mp operations,
                  struct error *err);
/* Validates what came of the patches, and gives it to the answer. E_INVALID: r->result refuses it. */
int subject_store(struct subject *s, struct review *r, struct error *err);

#endif
