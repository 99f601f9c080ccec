/* Reads the objects and workloads in a window. The searches for symptoms and for causes both use these functions. */
#pragma once

#include "history/diagnosis/window/paths.h"
#include "history/diagnosis/window/recorded.h"
#include "history/diagnosis/window/words.h"
#include "kube/apply/difference.h"
#include "proto/object/containers.h"
#include "proto/schema/kind_info.h"

#define ACCOUNT_PREFIX "system:serviceaccount:"

/* These read the member of a value at a dotted path. */
static inline struct str value_str(struct mp value, const char *path)
{
    return mp_str(mp_path(value, path));
}
static inline int64_t value_int(struct mp value, const char *path, int64_t otherwise)
{
    return mp_i64(mp_path(value, path), otherwise);
}

static inline struct mp object_root(const struct object *o)
{
    return doc_root(o ? o->body : NULL);
}
static inline struct mp object_field(const struct object *o, const char *path)
{
    return mp_path(object_root(o), path);
}
static inline const struct object *unless_deleted(const struct object *o)
{
    return o && !o->deleted_s ? o : NULL;
}
/* Returns the status, which a custom resource may keep in its body. */
struct mp object_status_root(const struct object *o);
int64_t object_observed_generation(const struct object *o, int64_t otherwise);
/* Returns the body. A Secret's body is decrypted, and its values must never appear in a response. */
struct mp object_contents(struct window *w, const struct object *o);
/* Calls `fn` for each difference between two versions, apart from the status and bookkeeping metadata. */
void object_each_difference(struct window *w, const struct object *before,
                            const struct object *after, difference_fn *fn, void *ctx);
/* Appends the path of the difference and a newline to `buf`, which is a struct buf. Pass it to object_each_difference
 * to list the changed paths. */
void put_difference_path(void *buf, const struct difference *d);
/* Returns whether the change creates or deletes the object, or changes one of these fields (path_has). If `fields`
 * is NULL, any field counts. */
bool change_touches(struct window *w, const struct object_change *c, const char *fields);
/* Returns a name such as "Deployment", or the key of a custom resource whose definition is unknown. */
struct str window_kind_name(struct window *w, const struct kind *kind);
/* Returns whether the text has the name of the kind or of its resource, in any of their usual spellings. */
bool text_mentions_kind(struct window *w, struct str text, const struct kind *kind);
/* Returns a name such as "Deployment web". */
const char *timeline_title(struct window *w, const struct timeline *t);

static inline bool kind_is_workload(const struct kind *kind)
{
    return kind_has(kind, KIND_WORKLOAD);
}
static inline bool kind_has_pods(const struct kind *kind)
{
    return kind == kind_pod || kind_is_workload(kind);
}
/* Returns whether the list, which spaces separate, has the resource of a built-in kind, or the group of any kind. The
 * word "workloads" stands for pods and workloads. The list may be NULL. */
bool kind_is_among(const struct kind *kind, const char *list);
/* Returns a workload's pod template, or the body of a pod. */
struct mp object_pod_template(const struct object *o);
struct mp timeline_template(struct window *w, struct timeline *t, uint64_t revision);
/* Returns a template whose images, commands, variables and annotations may be those of another version. */
struct mp timeline_pod_shape(struct window *w, struct timeline *t, uint64_t revision);
int64_t object_wanted_pods(const struct object *o);
bool pod_has_readiness_probe(const struct object *pod);
struct str pod_account(struct mp pod);
/* Returns the node that the pod is bound to, or NULL. */
struct timeline *pod_node(struct window *w, const struct object *pod);
/* Returns whether the labels of a node, and the taints that users gave it, allow a pod or template to be there. Only
 * a new pod is kept away by a cordon or a NoSchedule taint. The node may be NULL. */
bool pod_fits_node(struct mp pod, const struct object *node, bool is_new);
bool service_selects(const struct object *service, struct mp pod);
bool service_has_port(const struct object *service, int64_t port);
bool selector_selects(struct mp label_selector, struct mp object);

/* Links the workloads of a namespace and their pods (struct timeline), and returns the head of the list. */
struct timeline *window_index_namespace(struct window *w, struct str ns);
/* Runs the statement for each top-level workload in the namespace, and for each pod without one, that wants pods at
 * the revision. `pod` is set as by timeline_pod_shape. */
#define window_each_workload(t, pod, w, ns, revision)                                              \
    for (struct timeline *t = NULL; (t = window_next_workload((w), (ns), (revision), t, &(pod)));)
struct timeline *window_next_workload(struct window *w, struct str ns, uint64_t revision,
                                      struct timeline *previous, struct mp *pod);

/* Returns those of these workloads that the Service selects, as a list that lives as long as the window. */
struct server {
    struct timeline *workload;
    struct mp pod;
    size_t count; /* The length of the list from here on. */
    struct server *next;
};
const struct server *window_servers(struct window *w, struct timeline *service, uint64_t revision);
#define window_each_server(s, w, service, revision)                                                \
    for (const struct server *s = window_servers((w), (service), (revision)); s; s = s->next)

/* A small set of timelines. Additions beyond its capacity are ignored. */
enum { TIMELINES_MAX = 24 };
struct timelines {
    struct timeline *items[TIMELINES_MAX];
    unsigned count;
};
bool timelines_have(const struct timelines *set, const struct timeline *t);
void timelines_add(struct timelines *set, struct timeline *t);

/* Adds the ConfigMaps and Secrets that a pod refers to. */
void pod_add_configs(struct window *w, struct mp pod, struct str ns, struct timelines *out);
/* Appends the commands, arguments, probes and variables of a pod's containers, and the keys of ConfigMaps that they
 * read. If `with_secrets` is set, those of Secrets follow. */
void pod_put_text(struct window *w, struct mp pod, struct str ns, uint64_t revision,
                  bool with_secrets, struct buf *out);
/* Appends the same text without Secrets, but with "NAME=" before the value of each variable and key. */
void pod_put_settings(struct window *w, struct mp pod, struct str ns, uint64_t revision,
                      struct buf *out);
/* How a pod receives a key: `at_start` of a container, or `live` in a mounted file. `mentioned` means that the pod's
 * text refers to the variable or file. */
struct key_use {
    bool at_start, live, mentioned, as_file;
};
/* `t` is a ConfigMap or Secret, and an empty key stands for all of it. `only_init` leaves out the main containers. */
struct key_use pod_key_use(struct mp pod, bool only_init, struct str text, const struct timeline *t,
                           struct str key);
/* Adds the Services whose DNS names or addresses occur in the text. Other namespaces are loaded only if `loads`. */
void text_add_services(struct window *w, struct str text, struct str ns, bool loads,
                       struct timelines *out);
void workload_add_services(struct window *w, struct timeline *t, uint64_t revision, bool loads,
                           struct timelines *out);
/* Adds the objects that the value refers to by name, such as with `secretName` or with `kind` and `name`. */
void value_add_references(struct window *w, struct mp value, struct str ns, struct timelines *out);
