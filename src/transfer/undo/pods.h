/* Finds and replaces the pods that keep a value which an undo reverts (stale_pod.h). */
#pragma once

#include "base/map.h"
#include "client/past/past_cli.h"
#include "proto/record/record.h"
#include "transfer/undo/stale_pod.h"

#include <stdio.h>

struct undo_pod {
    const struct undo_step *step; /* The step that reverts the value. */
    const char *ns, *name, *uid, *reason;
    struct pod_workload workload;
    const char *controller_uid;
    bool ready, replaced;
    const char *error; /* Why the pod could not be replaced, or NULL. */
};

struct undo_pods {
    struct undo_pod *items; /* The pods, sorted by namespace and name. */
    size_t count, cap;
    bool incomplete; /* Whether some pods could not be checked. */
    /* Maps the UID of each controller of a listed pod to what is known about it. */
    struct map controllers;
    struct arena *memory;
};

/* Replaces the contents of `pods`, which must be zeroed or hold an earlier result. Call it before the steps are carried
 * out, because afterwards a pod that started with the good value looks the same. */
MUST_CHECK int undo_pods_find(struct undo_pods *pods, struct past_cli *p,
                              const struct undo_steps *s, struct error *err);
void undo_pods_free(struct undo_pods *pods);
/* Returns the number of pods that have a controller, and are ready or are not. */
size_t undo_pods_count(const struct undo_pods *pods, bool ready);

/* Deletes the pods that have a controller and are not ready, since they serve nobody. Progress is printed to `log`,
 * which may be NULL. */
void undo_pods_replace_unready(struct undo_pods *pods, struct past_cli *p, FILE *log);
/* Evicts the other pods that have a controller, one at a time, each when all pods of its controller are ready. It gives
 * up on a controller if one such wait takes longer than `timeout_s`. */
void undo_pods_replace_ready(struct undo_pods *pods, struct past_cli *p, int64_t timeout_s,
                             FILE *log);

/* Appends the list of the pods for the preview. The flags say which of them are going to be replaced. */
void undo_pods_put_preview(const struct undo_pods *pods, bool unready, bool ready, struct buf *out);
/* Appends the commands that replace the pods that are left. */
void undo_pods_put_advice(const struct undo_pods *pods, struct buf *out);
void undo_pods_put_report(const struct undo_pods *pods, struct record_list *out);
