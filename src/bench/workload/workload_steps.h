/* Reads the workloadTemplate of a test case, for workload_plan.c. */
#pragma once

#include "bench/workload/workload_fields.h"
#include "bench/workload/workload_plan.h"

/* Fills in the plan's steps. `default_pod` is the test case's defaultPodTemplatePath, or NULL. */
MUST_CHECK int workload_steps_read(struct settings_reader *r, struct mp steps,
                                   const char *default_pod, struct workload_plan *plan,
                                   struct error *err);
