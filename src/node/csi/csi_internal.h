/* What the files of this folder share:
 *
 *   csi.c           the thread that starts all work when it is due
 *   uses.c          which pod uses which volume, and what is to be done next
 *   use_state.c     the states of a use, and the transitions between them
 *   reports.c       what the agent asks about these uses
 *   registry.c      finds drivers by their sockets
 *   node_objects.c  tells the masters of them: the Node's labels, the CSINode
 *   mount.c, unmount.c, housekeeping.c  the jobs: calls for one volume, on a thread of their own
 *   request.c       what goes into these calls: objects of the API, secrets, tokens
 *   call.c          one call of a driver
 *   paths.c, root.c the files below ROOT, and ROOT itself */
#ifndef LOGSHIP_NODE_CSI_CSI_INTERNAL_H
#define LOGSHIP_NODE_CSI_CSI_INTERNAL_H

#include "base/arena.h"
#include "base/list.h"
#include "base/mem.h"
#include "csi.pb-c.h"
#include "node/csi/csi.h"
#include "node/csi/use_state.h"
#include "proto/object/doc.h"

#include <pthread.h>

/* The numbers are the protocol's. */
enum csi_ability {
    CSI_STAGES = 1,
    CSI_MEASURES = 2,
    CSI_EXPANDS = 3,
    CSI_COUNTS_WRITERS = 5,
    CSI_SETS_GROUP = 6
};

struct csi_driver {
    char name[64], endpoint[108], node_id[257];
    uint64_t version;   /* of the protocol; the higher the newer */
    unsigned abilities; /* bit k: enum csi_ability k */
    int64_t most_volumes;
};
static inline bool csi_driver_can(const struct csi_driver *d, enum csi_ability a)
{
    return d->abilities >> a & 1;
}

/* A socket in the registry. */
struct csi_plugin {
    struct csi *csi;
    char *path;
    uint64_t inode, made_ns; /* another socket at the same path is another plugin */
    bool seen, gone;         /* gone: it is in no map, and its thread frees it */
    bool busy, registered;
    uint64_t found_ms, due_ms;
    unsigned backoff_ms;
    struct error problem; /* why it is not registered */
    struct csi_driver driver;
    struct doc *topology; /* labels for the node */
};

struct csi_volume {
    char *key; /* as in status.volumesInUse */
    char *driver;
    struct list uses;
    bool busy;              /* a job runs; only that touches `staged` and the sizes */
    bool attached;          /* it needs an attachment, which stays as long as any use does */
    bool staged;            /* for certain */
    int64_t bytes;          /* the size that this node has seen it have; 0: not known */
    int64_t refused_bytes;  /* it is not expanded to this size again ... */
    uint64_t infeasible_ms; /* ... before this time */
    uint64_t expand_ms;     /* the next look */
    struct csi_stats stats;
};

/* How much of a use may be in the mount table. */
enum csi_extent { CSI_UNMOUNTED, CSI_STAGED, CSI_PUBLISHED };

/* One volume in one pod. */
struct csi_use {
    struct list link; /* in its volume, oldest first */
    struct csi_volume *volume;
    char *key;                /* "UID.NAME" */
    struct doc *record;       /* all that a later agent needs; see csi_record_new */
    enum csi_use_state state; /* Only use_advance (uses.c) changes the state. */
    enum csi_extent extent;
    unsigned disowned; /* how often the driver has denied a mount that was there (unmount.c) */
    /* These attributes are independent of the state. */
    bool job_running;     /* A job points to this use, so the use must not be freed. */
    bool needs_group;     /* The agent applies the pod's fsGroup, because the driver does not. */
    bool republishes;     /* The CSIDriver sets requiresRepublish, or is assumed to. */
    bool result_returned; /* csi_mount has returned, so the pod knows what it is waiting for. */
    bool has_news;        /* The result of csi_mount has changed since the pod last checked. */
    struct error problem; /* of the last attempt; E_BUSY: it waits, and nothing has failed */
    uint64_t since_ms, due_ms;
    unsigned backoff_ms;
};

#define use_at(link_) container_of(link_, struct csi_use, link)

static inline const struct csi_use_state_info *csi_use_info(const struct csi_use *u)
{
    return &csi_use_states[u->state];
}

struct csi {
    struct csi_options options; /* owns its texts */
    struct csi_times times;
    int stop; /* an eventfd that ends all calls */
    uint64_t opened_ms;
    pthread_t thread;
    pthread_mutex_t writing; /* of the Node and the CSINode; taken before `lock` */
    pthread_mutex_t lock;    /* of all below, and of all plugins, volumes and uses */
    pthread_cond_t changed;
    bool stopping;
    unsigned threads, waiters;
    struct map plugins; /* by path */
    struct map drivers; /* name -> the plugin that is registered under it */
    struct map volumes, uses;
    struct map calls; /* name of a driver -> how many of its jobs run (uses.c) */
    bool announcing;
    uint64_t
        announce_ms; /* when the masters are to be told of the drivers; UINT64_MAX: they know */
    unsigned announce_backoff_ms;
};

/* --- csi.c; with the lock --- */

/* False: the machine has no thread to spare. The next turn tries again. */
bool csi_spawn(struct csi *c, void (*run)(void *arg), void *arg);
void csi_wait_until(struct csi *c, uint64_t at_ms); /* or until anything changes */
/* Doubles *backoff_ms, and returns the time of the next attempt. */
uint64_t csi_back_off(const struct csi *c, unsigned *backoff_ms, unsigned most_ms);
static inline void csi_due_by(uint64_t *next_ms, uint64_t at_ms)
{
    if (at_ms < *next_ms) *next_ms = at_ms;
}

/* --- registry.c, node_objects.c, uses.c; the `start` functions lower *next_ms to their next time --- */

void csi_registry_scan(struct csi *c); /* without the lock */
void csi_registry_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
void csi_registry_free(struct csi *c);
/* Why there is no such driver, for a pod's Event. */
void csi_registry_explain(const struct csi *c, const char *driver, struct error *why);
/* Reads what a plugin says of itself, which may be anything. Pure. E_UNSUPPORTED: no storage driver. */
int csi_driver_from_plugin(const Csi__PluginInfo *info, const char *socket, struct csi_driver *out,
                           struct error *err);
int csi_driver_from_node(const Csi__NodeInfo *info, struct csi_driver *d, struct doc **topology,
                         struct error *err);
/* Without the lock. E_EXISTS: the Node cannot have these labels. */
int csi_node_label(struct csi *c, struct mp topology, struct error *err);
void csi_announce_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
void csi_uses_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
void csi_uses_retry(struct csi *c, const char *driver); /* at once */
void csi_uses_load(struct csi *c);                      /* those of earlier agents */
void csi_uses_free(struct csi *c);

/* --- call.c --- */

enum csi_method {
    CSI_GET_INFO,
    CSI_NOTIFY,
    CSI_NODE_INFO,
    CSI_NODE_ABILITIES,
    CSI_STAGE,
    CSI_UNSTAGE,
    CSI_PUBLISH,
    CSI_UNPUBLISH,
    CSI_STATS,
    CSI_EXPAND
};
/* Of gRPC. */
enum csi_status {
    CSI_NO_ANSWER = -1,
    CSI_INVALID_ARGUMENT = 3,
    CSI_NOT_FOUND = 5,
    CSI_RESOURCE_EXHAUSTED = 8,
    CSI_FAILED_PRECONDITION = 9,
    CSI_ABORTED = 10,
    CSI_OUT_OF_RANGE = 11,
    CSI_UNIMPLEMENTED = 12,
    CSI_UNAVAILABLE = 14
};
struct csi_call {
    enum csi_method method;
    const char *endpoint;
    const void *request;       /* NULL: Nothing */
    const struct buf *secrets; /* msgpack strings that the error must not show, or NULL */
    int status;                /* the result */
};
/* *answer: csi_answer_free; answer may be NULL. Any error is E_IO. */
int csi_call(const struct csi *c, struct csi_call *call, void *answer, struct error *err);
void csi_answer_free(void *answer);
/* Appends the text with "***" for each of the secrets, also for one that the end of the text cuts. */
void csi_redact(struct str text, const struct buf *secrets, struct buf *out);

/* --- paths.c --- */

struct doc *csi_record_new(const struct csi_mount_request *mount_request);
/* Its names can be parts of paths. */
bool csi_record_is_valid(struct mp record);
static inline struct str csi_field(struct mp record, const char *name)
{
    struct str text = mp_str(mp_get(record, name));
    return text.n ? text : STR("");
}
static inline bool csi_use_is_of(const struct csi_use *u, struct str pod_uid)
{
    return str_eq(csi_field(doc_root(u->record), "uid"), pod_uid);
}
char *csi_record_key(struct mp record); /* mem_free */
struct csi_paths {
    char *staging, *staging_data; /* staging NULL: an inline volume */
    char *target, *target_data;
    char *pod_link, *device; /* of a block volume, else NULL */
};
void csi_paths_of(const struct csi *c, struct mp record, struct arena *a, struct csi_paths *out);
int csi_paths_record(const struct csi *c, struct mp record, struct error *err); /* durably */
/* Makes the directories and files that drivers expect. */
int csi_paths_make(const struct csi *c, struct mp record, const struct csi_paths *p, bool stages,
                   struct error *err);
int csi_paths_map_device(const struct csi *c, const struct csi_paths *p, struct error *err);
void csi_paths_unmap_device(const struct csi *c, const struct csi_paths *p);
enum csi_extent csi_paths_extent(const struct csi *c, struct mp record); /* by the mount table */
/* These remove only files of the agent and empty directories, never a volume's data. */
void csi_paths_remove_target(const struct csi *c, const struct csi_paths *p);
void csi_paths_remove_staging(const struct csi *c, const struct csi_paths *p);
void csi_paths_remove_record(const struct csi *c, struct mp record);
void csi_paths_mark_ending(const struct csi *c, struct mp record);
/* Calls `fn` for each record; it takes the reference. */
typedef void csi_record_fn(struct csi *c, struct doc *record, bool ending);
void csi_records_each(struct csi *c, csi_record_fn *fn);
/* Only what the records name: a kubelet may have mounts in the same ROOT. */
void csi_paths_unmount_all(const char *root);

/* --- jobs; without the lock --- */

struct csi_job {
    struct csi *csi;
    struct csi_use *use;
    struct csi_volume *volume;
    int (*run)(struct csi_job *j, struct error *err);
    struct csi_driver driver;
    struct mp record;
    struct arena *arena;
    struct csi_paths paths;
    bool last; /* no other pod may have the volume mounted */
    /* What csi_job_read has read; `source` is the field csi of the volume or the pod. */
    struct buf settings_object, volume_object;
    struct mp settings, volume_spec, source;
    struct buf secrets; /* see struct csi_call */
    int status;         /* of the last call */
    /* For the use, the volume and the driver, when the job is over. */
    bool recorded, needs_group, republishes;
    unsigned disowned;
    struct csi_stats stats;
    unsigned unable; /* abilities that the driver has turned out not to have */
};

/* request.c */
int csi_job_read(struct csi_job *j, struct error *err);        /* the CSIDriver, and ... */
int csi_job_read_volume(struct csi_job *j, struct error *err); /* ... the PersistentVolume */
char *csi_job_text(const struct csi_job *j, struct str text);
Csi__Access *csi_job_access(const struct csi_job *j);
struct csi_entries {
    Csi__Entry **items;
    size_t count, cap;
};
struct csi_entries csi_entries_of(const struct csi_job *j, struct mp map);
/* The content of the Secret that this field of the source names, if it names one. */
int csi_job_secrets(struct csi_job *j, const char *field, struct csi_entries *out,
                    struct error *err);
/* Adds what the CSIDriver wants to know of the pod. */
int csi_job_pod_context(struct csi_job *j, struct csi_entries *context, struct csi_entries *secrets,
                        struct error *err);
int csi_job_call(struct csi_job *j, enum csi_method method, const void *request, void *answer,
                 struct error *err);
void csi_event(const struct csi *c, struct mp record, bool warning, const char *reason,
               const char *text);
/* uses.c */
void csi_job_note_attached(struct csi_job *j);
void csi_job_note_mounting(struct csi_job *j);

/* err is never NULL. */
int csi_job_mount(struct csi_job *j, struct error *err);
int csi_job_republish(struct csi_job *j, struct error *err);
int csi_job_unmount(struct csi_job *j, struct error *err);
int csi_job_expand(struct csi_job *j, struct error *err);
int csi_job_housekeeping(struct csi_job *j, struct error *err); /* measures, and publishes again */

#endif
