/* The object that a review is about, in the versions that webhooks and policies want to see, and with what they have
 * changed. Pure. */
#ifndef LOGSHIP_API_WEBHOOKS_SUBJECT_H
#define LOGSHIP_API_WEBHOOKS_SUBJECT_H

#include "actors/objects/command/review.h"
#include "kube/crd/definition.h"

struct seal_keys;

/* The kind of a subresource that has objects of its own, such as Scale. */
struct subresource_kind {
    const char *subresource, *group, *api_version, *kind;
    const char *type; /* its name in the schema; NULL: it is the options of a connection */
};

struct subject {
    const struct review *review;
    const struct seal_keys *seal_key;            /* for Secrets; NULL: they stay sealed */
    struct definition *definition;               /* of a custom kind, or NULL */
    const struct kind *kind;                     /* with its versions */
    const struct subresource_kind *own_kind;     /* NULL: the request has an object of `kind` */
    const struct kind_version **versions, *used; /* served; the one that the client used */
    size_t version_count;
    struct buf now, old; /* whole documents in the stored form; empty: there is none */
    bool changed;
    /* If a webhook converts its kind, `now` and `old` are in the version that was shown last. `latest` has the last
     * change, in the version in which it was made. */
    bool converts;
    const struct kind_version *shown;
    struct object *latest;
};
/* `may_convert` says whether conversion webhooks are called. */
int subject_open(struct subject *s, const struct review *r, const struct seal_keys *seal_key,
                 bool may_convert, struct error *err);
void subject_close(struct subject *s);

/* Takes the object before and the latest one (or NULL) in this version. */
void subject_show(struct subject *s, const struct kind_version *v, struct object *old,
                  struct object *next);

/* Returns the version in which these rules want to see the request, or NULL if they do not match it. */
const struct kind_version *subject_match_rules(const struct subject *s, struct mp rules,
                                               bool exact);
/* The name that webhooks and policies are told, which is empty until it is generated. */
struct str subject_name(const struct subject *s);
/* The labels of the object, or of the one before. */
struct mp subject_labels(const struct subject *s, bool old);
/* The type of the request's object in this version; NULL for the options of a connection. */
const struct type *subject_type(const struct subject *s, const struct kind_version *v);
/* Appends `object` or `oldObject` as this version has it, or nil. */
void subject_put(const struct subject *s, const struct kind_version *v, bool old, struct buf *out);

/* subject_change.c. Takes an object in the form of this version in place of the present one. */
int subject_take(struct subject *s, const struct kind_version *v, struct mp next,
                 struct error *err);
/* Applies a JSON patch to the object as this version has it. */
int subject_patch(struct subject *s, const struct kind_version *v, struct mp operations,
                  struct error *err);
/* Gives the review what came of the changes. The object of a command is validated, since no API request follows that
 * would do it: with E_INVALID, r->result refuses it. */
int subject_store(struct subject *s, struct review *r, struct error *err);

/* For both files: makes `latest` from `now`. */
int subject_keep_latest(struct subject *s, const struct kind_version *v, struct error *err);

#endif
