/* Small facts about objects and texts, which both the search for troubles and that for causes need. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_SCENE_FACTS_H
#define LOGSHIP_HISTORY_DIAGNOSIS_SCENE_FACTS_H

#include "history/diagnosis/scene/scene.h"
#include "kube/apply/difference.h"

bool text_has(struct str text, const char *part);
bool text_has_any(struct str text, const char *words); /* which spaces separate */
/* Does the name stand in the text, and not as a part of a longer one? */
bool text_names(struct str text, struct str name);
/* Does any text in this value name it? */
bool value_names(struct mp value, struct str name);

static inline struct mp object_field(const struct object *o, const char *path)
{
    return doc_path(o ? o->body : NULL, path);
}
void object_each_difference(const struct object *before, const struct object *after,
                            difference_fn *fn, void *ctx);
/* The body of a ConfigMap, or of a Secret after it was decrypted. Its values must not get into an answer. */
struct mp object_contents(struct scene *s, const struct object *o);

bool kind_is_workload(const struct kind *kind); /* it makes pods */
/* What pods a workload makes, with `metadata` and `spec`; of a pod, itself. */
struct mp object_pod_template(const struct object *o);
int64_t object_wanted_pods(const struct object *o); /* 0 for NULL */
struct str pod_account(struct mp pod);
bool pod_uses(struct mp pod, struct str pod_name, const struct kind *kind, struct str name);
/* Do its containers or their ConfigMaps name this Service? */
bool pod_names_service(struct scene *s, struct mp pod, struct str ns, struct str service,
                       uint64_t revision);
bool service_selects(const struct object *service, struct mp labels);
bool labels_match(struct mp label_selector, struct mp labels);
bool node_is_ready(const struct object *node);
bool node_accepts(const struct object *node, struct mp pod); /* if it has room */

/* A pod, or a template, of each workload and of each pod without one. */
enum { SAMPLES_MAX = 64 };
struct sample {
    struct history *workload;
    struct mp pod;
};
size_t scene_samples(struct scene *s, struct str ns, uint64_t revision,
                     struct sample out[SAMPLES_MAX]);

#endif
