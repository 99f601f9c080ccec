/* The vitals of an event are the few numbers that tell whether its object was well. With them, a diagnosis finds the
 * problems among millions of revisions without reading the log (diagnosis/window/screening.h).
 *
 * They depend on their event alone, and hold no text. A change to their meaning needs a new VITALS_FORMAT. */
#pragma once

#include "history/index/chunk_file.h"

enum { VITALS_FORMAT = 6 };
enum { VITALS_SIZE_UNIT = 256, VITALS_UNKNOWN_COUNT = UINT16_MAX };

enum vitals_role {
    VITALS_IGNORED, /* No diagnosis reads the event, or the revision has none. */
    VITALS_POD,     /* `value` is 1 for the creation of one that needs devices or was erased. */
    VITALS_REPLICASET,
    VITALS_JOB,
    VITALS_ENDPOINTS, /* `value` counts the ready addresses. */
    VITALS_SERVICE,   /* `object` stands for its Endpoints. */
    VITALS_WORKLOAD,  /* `value` counts the replicas that a body wants. */
    VITALS_DAEMONSET,
    VITALS_DATA, /* This is a ConfigMap or Secret. */
    VITALS_WARNING, /* The hashes are those of the Event's subject. `value` is 1 if it cannot create pods. */
    VITALS_OTHER,
};

enum health {
    HEALTH_UNCHANGED,
    HEALTH_STARTING,
    HEALTH_WELL,
    HEALTH_DONE,
    HEALTH_FAILING, /* This is normal for a pod that is being deleted, unlike HEALTH_ALARM. */
    HEALTH_ALARM,
};

/* Names and documents appear as hashes. */
struct vitals {
    uint64_t object : 48, value : 16;
    uint64_t time_ms : 44, type : 4, role : 4, health : 3, by_user : 1, size : 8;
    /* A workload shares its family with its ReplicaSets, Jobs and pods, and with Endpoints that have only its pods. */
    uint32_t ns, family;
    /* The shape of a workload is its specification, apart from its replicas and from what its containers run.
     * That of a node is the resources and versions that it reports. */
    uint32_t shape, pod_spec;
    uint16_t author;
    uint16_t offset; /* The number of earlier revisions in the chunk. */
};

uint32_t vitals_namespace(struct str ns);
uint64_t vitals_object(const struct kind *kind, struct str ns, struct str name);
uint32_t vitals_family(struct str ns, struct str workload);
/* Appends a struct vitals for each revision in the range, or none if it fails. Damage fails with E_CORRUPT. Unless
 * `texts` is NULL, the same pass collects those. */
struct texts;
MUST_CHECK int vitals_compute(struct past_log *log, uint64_t from, uint64_t to, struct texts *texts,
                              struct buf *out);
/* Returns whether a pod with this body has resource claims or requests an extended resource. */
bool vitals_pod_needs_devices(const struct doc *body);

/* These kinds change often, and only mirror the state of other objects. */
bool kind_only_mirrors(const struct kind *kind);
/* Returns whether the user is a controller whose EndpointSlices say no more than the Endpoints do. */
bool user_derives_slices(struct str user);

/* Returns whether the text has a reason or a phase that conventionally means a failure. */
bool vitals_names_failure(struct str text);
/* Returns a condition or phase that reports a failure, or MP_END. With a `type`, only that condition counts. */
struct mp vitals_failure(struct mp status, struct str type);

/* --- keeping them, as a part of the index (vitals_store.c) --- */

struct vitals_store {
    const char *dir;
    /* vitals_work has dealt with the recent vitals up to `revision`, and with everything up to `complete`. */
    uint64_t revision, complete;
    uint64_t first_revision, epoch, paused_until_ms, restart_ms;
    uint64_t busy_since_revision, busy_since_ms, busy_until_ms, warm_until_ms;
    uint64_t seen_revision,
        seen_ms; /* The end of the log at the last call, and the time of that. */
};
struct vitals_store *past_index_vitals(struct past_index *x);
/* Returns the sections with the vitals of a namespace, or all of them if it is empty. */
struct chunk_sections vitals_sections(struct str ns);
/* Fills an empty `out` with the vitals of a chunk, up to the log's end, except the ignored ones. Those that are not
 * kept are computed. Returns false if that fails, or if the clock_now_ms time `end_ms` has passed. */
bool vitals_get(struct past_log *log, uint64_t chunk, uint64_t end_ms, struct chunk_file *out);
/* Computes some missing vitals of a log with an index, and returns whether there may be more to do. It clears
 * log->documents unless it will soon need them again. */
bool vitals_work(struct past_log *log);
