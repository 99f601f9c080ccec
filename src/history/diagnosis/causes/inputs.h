/* The state of a comparison of pods, which inputs.c and admitted.c share. */
#pragma once

#include "history/diagnosis/causes/analysis.h"
#include "history/diagnosis/window/environment.h"

struct pod_inputs {
    struct mp pod; /* The failing pod, or the template of another workload. */
    struct str ns;
    uint64_t started;                      /* The revision by which its container had started. */
    const struct object *good, *failing;   /* The two pods with their statuses, or NULL. */
    struct variable_difference *variables; /* How their environments differ. */
    struct str text;                       /* What pod_put_text gives for `pod`. */
    bool is_initializing; /* An init container fails, so the others have not run yet. */
    bool is_script;       /* It runs a shell script, so its text shows what it reads. */
    /* The paths at which the pods differ, and those that the template explains. */
    struct buf differing, explained;
};

/* The context of the comparison is a struct pod_inputs. */
examine_fn examine_pod_field;
/* Takes a field in which the failing pod differs from the last pod that worked. If the template does not explain the
 * difference, adds the changes to admission control that may have caused it as suspects. `ctx` is a comparison as for
 * examine_pod_field. */
void see_admitted_field(void *ctx, const struct difference *d);
