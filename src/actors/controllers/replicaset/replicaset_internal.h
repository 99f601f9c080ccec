/* Inside the controller of ReplicaSets and ReplicationControllers.
 *
 * replica_index.c counts the pods of each set as they change. A set with a change is put into the
 * queue; the controller's turn (replicaset.c) then adopts and releases pods (replica_claim.c),
 * creates and deletes them (replica_scale.c) and writes the set's status (replica_status.c). */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_REPLICASET_REPLICASET_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_REPLICASET_REPLICASET_INTERNAL_H

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/delay_queue.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/selector_index.h"
#include "kube/selector/selector.h"

/* A ReplicaSet or ReplicationController and the pods that name it as their controller. Without an
 * object only these pods are known: the set was deleted, and the garbage collector deletes them. */
struct replica_set {
    struct uid uid;
    struct replica_controller *controller;
    struct replica_namespace *ns;
    struct delay_queue_item queue_item;
    struct object *object;      /* the world's version */
    struct selector *selector;  /* NULL: it selects nothing */
    uint64_t selector_revision; /* at which the selector came, or a restart found it */
    struct selector_index_entry selector_entry;
    uint64_t cause; /* the revision of the last change */

    /* Its pods. */
    struct map pods;     /* uid -> struct object, the world's version */
    uint32_t active;     /* neither finished nor being deleted */
    uint32_t labeled;    /* active, with the labels of the template */
    uint32_t ready;      /* active and ready */
    uint32_t ending;     /* being deleted, and not finished yet */
    uint32_t unselected; /* that the selector does not match: to be released */
    bool may_adopt;      /* a pod without a controller may match */
    /* Pods of one template share their body and come one after the other: what was found for the
     * last body. */
    struct doc *last_body;
    bool last_selected, last_labeled;

    /* Creating and deleting pods. */
    uint32_t creating, deleting, claiming; /* commands in flight */
    uint32_t events_left;    /* Events that may be recorded for this burst of creates or deletes */
    uint64_t scale_cause;    /* the revision of the last change that required or forbade pods */
    uint64_t next_create_ms; /* no create before it: the last one failed */
    uint32_t failures;       /* creates in a row that failed */
    bool tried;              /* a create was answered since this master leads: `failure` is valid */
    char *failure;           /* why pods cannot be created, or NULL */
    struct replica_backoff {
        uint32_t refusals; /* attempts in a row in which admission has refused a command */
        uint64_t until_ms;
    } delete_backoff, claim_backoff;
    struct uid *victims; /* pods chosen to be deleted, in this order */
    size_t victim_count, victim_at;
    struct doc *template_of; /* the set's body from which pod_body was made */
    struct doc *pod_body;    /* of every new pod, before admission; interned */
    istr pod_node;           /* spec.nodeName of the template, or NULL */

    /* Writing the status. */
    bool status_in_flight;
    uint32_t status_refusals; /* in a row */
    uint64_t next_status_ms;  /* no status write before it */
};

struct replica_namespace {
    istr name;
    struct map orphans; /* uid -> struct object: active pods without a controller */
};

struct pod_command { /* in flight; a pod has one at most */
    struct uid pod;
    struct replica_set *set;
    bool deletes;
};

struct replica_controller {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    struct controller_times times;
    unsigned left; /* duties: bit 0: ReplicaSets, bit 1: ReplicationControllers are only counted */
    struct map sets;       /* uid -> struct replica_set */
    struct map namespaces; /* name -> struct replica_namespace */
    struct selector_index selectors;
    struct map commands; /* pod uid -> struct pod_command */
    struct delay_queue queue;
    uint64_t now_ms;
    struct recorder *recorders[2]; /* of ReplicaSets, of ReplicationControllers */
    istr users[2];
    /* What controls the pods with the last body that was examined (see replica_set.last_body). */
    struct doc *last_body;
    struct uid last_owner;
    bool last_controlled, last_ours;
};

static inline bool replica_is_rc(const struct replica_set *s)
{
    return s->object->id->kind == kind_rc;
}
static inline istr replica_user(const struct replica_set *s)
{
    return s->controller->users[replica_is_rc(s)];
}
static inline struct recorder *replica_recorder(const struct replica_set *s)
{
    return s->controller->recorders[replica_is_rc(s)];
}

/* replica_index.c */
void replica_index_clear(struct replica_controller *c);
void replica_index_changed(struct replica_controller *c, const struct object *before,
                           struct object *after, uint64_t revision);
void replica_set_release(
    struct replica_set *s); /* frees it if it has no object, pods or commands */

/* replica_claim.c */
void replica_claim_pods(struct replica_set *s);
bool replica_pod_is_busy(const struct replica_controller *c, const struct object *pod);
/* Sends an update or a delete of one of the set's pods. */
void replica_send(struct replica_set *s, const struct object *pod, struct command *command);

/* replica_scale.c */
unsigned replica_scale(struct replica_set *s, unsigned budget); /* returns how many were sent */
void replica_forget_victims(struct replica_set *s);

/* replica_status.c */
void replica_write_status(struct replica_set *s);
/* replica_claim.c. True: the set has to wait, and is queued for the end of that. */
bool replica_backs_off(struct replica_set *s, const struct replica_backoff *b);

#endif
