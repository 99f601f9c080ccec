/* Updates and patches: makes the next version of an object from the current one. */
#ifndef LOGSHIP_API_WRITE_MUTATE_H
#define LOGSHIP_API_WRITE_MUTATE_H

#include "api/write/owner_conversions.h"
#include "api/write/write.h"
#include "kube/admission/pod_security/pod_security.h"

enum mutation_how { MUTATE_REPLACE, MUTATE_JSON, MUTATE_MERGE, MUTATE_STRATEGIC, MUTATE_APPLY };

/* One attempt, on the version that was current then. */
struct attempt {
    struct object *sealed; /* that version */
    struct object *old;    /* with its secrets opened */
    struct buf old_doc;    /* in the stored form */
    struct buf
        request; /* what admission judges: the requested object in the stored form, or its Scale */
    struct buf given_owners; /* the managedFields that the client sent */
    struct buf next_doc;     /* in the stored form */
    struct buf managed;      /* the next managedFields; empty: none */
    bool clears_managed; /* the client sent an empty list of managedFields, which removes them */
    struct error err;
};

struct mutation {
    enum mutation_how how;
    enum write_target target;
    struct write_options options;
    struct buf input; /* the new document, the patch, or the configuration */
    bool has_version; /* the client named a resourceVersion, so a conflict is final */
    unsigned tries;
    struct attempt attempt;
    size_t headers; /* length of the answer's headers before the first attempt */
    /* The next version of an object that is being deleted, or NULL. If this removes the last
     * finalizer, it is the answer. Sealed. */
    struct object *final_version;
    /* A namespace: what it enforced before, and its new version while its pods are checked. */
    struct pod_standard enforced;
    struct object *tightened;
    struct object
        *stored; /* of a kind that a webhook converts: the current version as it is stored */
    struct owner_conversions *conversions; /* of such a kind, else NULL */
};

/* mutate_document.c: makes a->request. False: answered, or owner_conversions_wait. */
bool mutate_request(struct request *r, struct attempt *a);
/* Makes and validates next_doc from the request as the mutating phase has left it. False: answered. */
bool mutate_document(struct request *r, struct attempt *a, struct mp admitted);
/* Whether two whole documents are equal apart from their metadata. */
bool mutate_same_content(struct mp old, struct mp next);
/* resourceVersion and UID, if given, must be the current ones; false: answered. */
bool mutate_check_versions(struct request *r, const struct attempt *a, struct mp next);

/* Returns the request's writer, which can convert to the versions of the other managers. */
struct writer mutate_writer(struct request *r);

/* 409: Operation cannot be fulfilled on pods "x": ... */
void mutate_conflict(struct request *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* mutate_apply.c: appends the live object with the configuration applied, both in the form of the
 * route's version, and sets a->managed. False: answered, or owner_conversions_wait. */
bool mutate_applied(struct request *r, struct attempt *a, struct mp live, struct buf *out);
/* Creates the object from the configuration. */
void mutate_apply_new(struct request *r);

#endif
