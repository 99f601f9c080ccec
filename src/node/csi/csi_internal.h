/* Declarations that are shared by the files of the node's CSI support. A "use" is one volume in one pod, and a "record"
 * is the description of a use that is saved on disk.
 *
 *   csi.c           runs the thread that starts all work when it is due
 *   uses.c          tracks which pod uses which volume, and chooses the next job
 *   use_state.c     defines the states of a use, and the transitions between them
 *   reports.c       answers the agent's queries about uses
 *   registry.c      finds drivers by their sockets
 *   node_objects.c  publishes the drivers in the Node's labels and in the CSINode
 *   mount.c, unmount.c, housekeeping.c  implement the jobs, which call a driver for one volume on their own thread
 *   request.c       gathers the inputs of driver calls: API objects, Secrets and tokens
 *   call.c          performs a single call to a driver
 *   paths.c, root.c manage the files under ROOT (the kubelet directory), and ROOT itself */
#pragma once

#include "base/arena.h"
#include "base/list.h"
#include "base/mem.h"
#include "csi.pb-c.h"
#include "node/csi/csi.h"
#include "node/csi/use_state.h"
#include "proto/object/doc.h"

#include <pthread.h>

/* The node capabilities of a driver. The values are those of the CSI protocol. */
enum csi_ability {
    CSI_STAGES = 1,
    CSI_MEASURES = 2,
    CSI_EXPANDS = 3,
    CSI_COUNTS_WRITERS = 5,
    CSI_SETS_GROUP = 6
};

struct csi_driver {
    char name[64], endpoint[108], node_id[257];
    uint64_t version;   /* The CSI version, encoded so that a higher number is newer. */
    unsigned abilities; /* Bit k is set if the driver has the enum csi_ability with value k. */
    int64_t most_volumes;
};
static inline bool csi_driver_can(const struct csi_driver *d, enum csi_ability a)
{
    return d->abilities >> a & 1;
}

/* A plugin socket in ROOT/plugins_registry. */
struct csi_plugin {
    struct csi *csi;
    char *path;
    /* The socket's inode and modification time. A new socket at the same path counts as a different plugin. */
    uint64_t inode, made_ns;
    /* `seen` means that the current scan found the socket. `gone` means that the plugin has been removed from all maps,
     * and the thread that is working on it must free it. */
    bool seen, gone;
    bool busy, registered;
    /* The element of csi_options.other_plugins that has accepted the plugin, or NULL. */
    const struct plugin_handler *handler;
    uint64_t found_ms, due_ms;
    unsigned backoff_ms;
    struct error problem; /* The reason why the plugin is not registered. */
    struct csi_driver driver;
    struct doc *topology; /* The topology labels that the driver wants on the Node. */
};

struct csi_volume {
    char *key; /* The volume's name as it appears in status.volumesInUse. */
    char *driver;
    struct list uses;
    /* A job is running for the volume. Only that job may access `staged`, `bytes` and `refused_bytes`. */
    bool busy;
    /* The volume needs an attachment, which must be kept as long as the volume has any use. */
    bool attached;
    bool staged;   /* The volume is known for certain to be staged. */
    int64_t bytes; /* The volume's size as this node last saw it, or 0 if unknown. */
    /* The size of the last failed expansion. It is not tried again before infeasible_ms. */
    int64_t refused_bytes;
    /* The earliest time at which an expansion to refused_bytes is retried. */
    uint64_t infeasible_ms;
    uint64_t expand_ms; /* The time of the next check for an expansion. */
    struct csi_stats stats;
};

/* How far a volume may be mounted for one pod: not at all, only at its staging path, or also at the pod's path. */
enum csi_extent { CSI_UNMOUNTED, CSI_STAGED, CSI_PUBLISHED };

/* A "use": one volume in one pod, from the pod's request until the volume is unmounted. */
struct csi_use {
    struct list link; /* Links the use into volume->uses, which has the oldest use first. */
    struct csi_volume *volume;
    char *key; /* The key has the form "UID.NAME". */
    /* Everything that a later agent needs to know about the use; see csi_record_new. */
    struct doc *record;
    enum csi_use_state state; /* Only use_advance (uses.c) changes the state. */
    enum csi_extent extent;
    /* The number of times that the driver answered an unmount call with success or NotFound although the path stayed
     * mounted. After a few times, the node unmounts the path itself (unmount.c). */
    unsigned disowned;
    bool job_running;     /* A job points to this use, so the use must not be freed. */
    bool needs_group;     /* The agent applies the pod's fsGroup, because the driver does not. */
    bool republishes;     /* The CSIDriver sets requiresRepublish, or is assumed to. */
    bool result_returned; /* csi_mount has returned, so the pod knows what it is waiting for. */
    bool has_news;        /* The result of csi_mount has changed since the pod last checked. */
    /* The error of the last attempt. E_BUSY means that the use is only waiting, and nothing has failed. */
    struct error problem;
    uint64_t since_ms, due_ms;
    unsigned backoff_ms;
};

#define use_at(link_) container_of(link_, struct csi_use, link)

static inline const struct csi_use_state_info *csi_use_info(const struct csi_use *u)
{
    return &csi_use_states[u->state];
}

struct csi {
    struct csi_options options; /* A copy of the options, which owns its strings. */
    struct csi_times times;
    int stop; /* An eventfd that cancels all driver calls. */
    uint64_t opened_ms;
    pthread_t thread;
    /* Serializes writes to the Node and the CSINode. It must be taken before `lock`. */
    pthread_mutex_t writing;
    /* Protects all following fields, and all plugins, volumes and uses. */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool stopping;
    unsigned threads, waiters;
    struct map plugins; /* Maps a socket's path to its struct csi_plugin. */
    /* Maps a driver's name to the plugin that is registered under that name. */
    struct map drivers;
    struct map volumes, uses;
    struct map calls; /* Maps a driver's name to the number of its running jobs (uses.c). */
    bool announcing;
    /* The time at which to publish the drivers to the masters, or UINT64_MAX if nothing is scheduled. */
    uint64_t announce_ms;
    unsigned announce_backoff_ms;
};

/* --- csi.c; the caller holds the lock --- */

/* Calls `run` on a new thread. Returns false if no thread can be created; the main CSI thread then retries later. */
bool csi_spawn(struct csi *c, void (*run)(void *arg), void *arg);
/* Waits until the given time, or until c->changed is signaled. */
void csi_wait_until(struct csi *c, uint64_t at_ms);
/* Doubles *backoff_ms up to most_ms, starting at times.retry_ms, and returns the time of the next attempt. */
uint64_t csi_back_off(const struct csi *c, unsigned *backoff_ms, unsigned most_ms);
static inline void csi_due_by(uint64_t *next_ms, uint64_t at_ms)
{
    if (at_ms < *next_ms) *next_ms = at_ms;
}

/* --- registry.c, node_objects.c, uses.c; each *_start function lowers *next_ms to when it is next due --- */

void csi_registry_scan(struct csi *c); /* The caller must not hold the lock. */
void csi_registry_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
void csi_registry_free(struct csi *c);
/* Sets *why to E_BUSY with the reason why the driver is not registered, for use in a pod's Event. */
void csi_registry_explain(const struct csi *c, const char *driver, struct error *why);
/* Validates a plugin's untrusted description of itself, and copies it to *out. Returns E_UNSUPPORTED if the plugin is
 * not a CSI driver. The function does no I/O. */
int csi_driver_from_plugin(const Csi__PluginInfo *info, const char *socket, struct csi_driver *out,
                           struct error *err);
/* Validates a driver's NodeGetInfo response, and stores the node ID and volume limit in *d and the labels in
 * *topology. */
int csi_driver_from_node(const Csi__NodeInfo *info, struct csi_driver *d, struct doc **topology,
                         struct error *err);
/* Adds a driver's topology labels to the Node. Returns E_EXISTS if they conflict with existing labels or are forbidden.
 * The caller must not hold the lock. */
int csi_node_label(struct csi *c, struct mp topology, struct error *err);
void csi_announce_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
void csi_uses_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms);
/* Resets the back-off of every pod's volume that belongs to this driver, so that its job is retried immediately. */
void csi_uses_retry(struct csi *c, const char *driver);
void csi_uses_load(struct csi *c); /* Loads the uses that previous agents recorded. */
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
/* The gRPC status codes that matter for CSI calls, and CSI_NO_ANSWER for a call that got no status. */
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
    const void *request; /* The request message, or NULL for an empty one. */
    /* A sequence of msgpack strings that must be redacted from the error, or NULL. */
    const struct buf *secrets;
    int status; /* Receives the gRPC status, or CSI_NO_ANSWER. */
};
/* Calls a driver or its registrar. The caller frees *answer with csi_answer_free; `answer` may be NULL. Every failure
 * returns E_IO. */
int csi_call(const struct csi *c, struct csi_call *call, void *answer, struct error *err);
void csi_answer_free(void *answer);
/* Appends the text with each secret replaced by "***", including a secret that is cut off by the end of the text. */
void csi_redact(struct str text, const struct buf *secrets, struct buf *out);

/* --- paths.c --- */

struct doc *csi_record_new(const struct csi_mount_request *mount_request);
/* Returns whether the names in the record are valid, and therefore safe to use in paths. */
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
/* Returns the key "UID.NAME" of a use. The caller frees it with mem_free. */
char *csi_record_key(struct mp record);
struct csi_paths {
    /* The staging path and its vol_data.json. `staging` is NULL for an inline volume. */
    char *staging, *staging_data;
    char *target, *target_data;
    /* The pod's symlink and the bind mount of a block volume. Both are NULL for other volumes. */
    char *pod_link, *device;
};
void csi_paths_of(const struct csi *c, struct mp record, struct arena *a, struct csi_paths *out);
/* Writes the record to disk and syncs it. */
int csi_paths_record(const struct csi *c, struct mp record, struct error *err);
/* Creates the directories and files that drivers expect. */
int csi_paths_make(const struct csi *c, struct mp record, const struct csi_paths *p, bool stages,
                   struct error *err);
int csi_paths_map_device(const struct csi *c, const struct csi_paths *p, struct error *err);
void csi_paths_unmap_device(const struct csi *c, const struct csi_paths *p);
/* Returns how much of the use is mounted, according to the mount table. */
enum csi_extent csi_paths_extent(const struct csi *c, struct mp record);
/* The csi_paths_remove_* functions remove only the agent's own files and empty directories, never a volume's data. */
void csi_paths_remove_target(const struct csi *c, const struct csi_paths *p);
void csi_paths_remove_staging(const struct csi *c, const struct csi_paths *p);
void csi_paths_remove_record(const struct csi *c, struct mp record);
/* Creates the marker file that tells a later agent that the pod has released the volume. */
void csi_paths_mark_ending(const struct csi *c, struct mp record);
/* The callback that csi_records_each calls for each record on disk. It takes over the reference to `record`. `ending`
 * is true if the pod has released the volume. */
typedef void csi_record_fn(struct csi *c, struct doc *record, bool ending);
void csi_records_each(struct csi *c, csi_record_fn *fn);
/* Unmounts the volumes that the records name, and nothing else, because a kubelet may have mounts in the same ROOT. */
void csi_paths_unmount_all(const char *root);

/* --- jobs, which run without the lock --- */

struct csi_job {
    struct csi *csi;
    struct csi_use *use;
    struct csi_volume *volume;
    int (*run)(struct csi_job *j, struct error *err);
    struct csi_driver driver;
    struct mp record;
    struct arena *arena;
    struct csi_paths paths;
    bool last; /* No other pod can have the volume mounted, so an unmount also unstages it. */
    /* The CSIDriver (settings) and the PersistentVolume that csi_job_read has fetched. `source` is the `csi` field of
     * the PersistentVolume or of the pod's inline volume. */
    struct buf settings_object, volume_object;
    struct mp settings, volume_spec, source;
    struct buf secrets; /* The strings to redact from errors; see struct csi_call. */
    int status;         /* The gRPC status of the last call. */
    /* The results that are copied to the use, the volume and the driver when the job finishes. */
    bool recorded, needs_group, republishes;
    unsigned disowned;
    struct csi_stats stats;
    /* A bit mask of the capabilities that the driver turned out not to implement. */
    unsigned unable;
};

/* --- request.c --- */
/* Fetches the CSIDriver, and then calls csi_job_read_volume. */
MUST_CHECK int csi_job_read(struct csi_job *j, struct error *err);
/* Fetches the PersistentVolume, unless the volume is inline. */
MUST_CHECK int csi_job_read_volume(struct csi_job *j, struct error *err);
char *csi_job_text(const struct csi_job *j, struct str text);
Csi__Access *csi_job_access(const struct csi_job *j);
struct csi_entries {
    Csi__Entry **items;
    size_t count, cap;
};
struct csi_entries csi_entries_of(const struct csi_job *j, struct mp map);
/* Adds to *out the contents of the Secret that this field of the volume's source references, if it references one. */
int csi_job_secrets(struct csi_job *j, const char *field, struct csi_entries *out,
                    struct error *err);
/* Adds the pod information and the service account tokens that the CSIDriver requests. */
int csi_job_pod_context(struct csi_job *j, struct csi_entries *context, struct csi_entries *secrets,
                        struct error *err);
int csi_job_call(struct csi_job *j, enum csi_method method, const void *request, void *answer,
                 struct error *err);
void csi_event(const struct csi *c, struct mp record, bool warning, const char *reason,
               const char *text);
/* Records that the job's volume needs an attachment, so that it is listed in status.volumesInUse (uses.c). */
void csi_job_note_attached(struct csi_job *j);
/* Records that the driver is about to be called, so that the use counts as possibly mounted. */
void csi_job_note_mounting(struct csi_job *j);

/* Makes one attempt to attach, stage and publish the volume. For this and the other jobs, `err` must not be NULL. */
int csi_job_mount(struct csi_job *j, struct error *err);
int csi_job_republish(struct csi_job *j, struct error *err);
int csi_job_unmount(struct csi_job *j, struct error *err);
int csi_job_expand(struct csi_job *j, struct error *err);
/* Measures the volume's usage if the driver supports that, and publishes the volume again if the CSIDriver sets
 * requiresRepublish. A failure to publish is also reported in an Event. */
int csi_job_housekeeping(struct csi_job *j, struct error *err);
