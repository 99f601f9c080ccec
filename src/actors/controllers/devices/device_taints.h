/* The state of the controller that evicts for device taints. device_taints.c evicts, and rule_reports.c writes the
 * status of DeviceTaintRules. This header is private to the two. */
#pragma once

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/sorted_index.h"
#include "kube/devices/taint_rules.h"

#define NEVER_S INT64_MAX
/* No change of a claim announces a binding, a jump of the clock, or that an outdated slice is the newest again. */
enum { TAINT_RECHECK_S = 10 };

struct device_taints {
    struct reconciler reconciler;
    struct recorder *recorder;
    struct sorted_index pools; /* All slices, by their pool. */
    /* The slices, by each of their devices that has a NoExecute taint. */
    struct sorted_index tainted;
    struct sorted_index holders; /* The claims, by each of their devices. */
    struct taint_rules rules;    /* The rules with the effect NoExecute. */
    struct map reports;          /* Maps the UID of a rule to its struct rule_report. */
    struct buf key;
};

/* Returns for how many seconds a NoExecute taint is tolerated, or NEVER_S. The shortest of the matching tolerations
 * counts, unless one of them has no limit. */
int64_t taint_tolerated_s(struct mp taint, struct mp tolerations);
bool slice_is_outdated(struct device_taints *t, const struct object *slice);
/* Returns the pod in an item of the claim's status.reservedFor if it has yet to be evicted, and NULL otherwise. */
const struct object *evictable_pod(struct world *w, const struct object *claim, struct mp consumer);

void rule_report_changed(struct device_taints *t, const struct change *change);
/* Has the rule's pods counted again, at most every TAINT_RECHECK_S. */
void rule_report_outdate(struct device_taints *t, const struct object *rule);
void rule_report_count_eviction(struct device_taints *t, const struct object *rule);
void rule_report_reconcile(struct device_taints *t, struct work_item *item);
void rule_reports_clear(struct device_taints *t);
