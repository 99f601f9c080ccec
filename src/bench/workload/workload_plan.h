/* Turns a workload into the list of steps to run, with all parameters and defaults filled in. This code does no I/O. */
#pragma once

#include "bench/workload/workload_file.h"
#include "proto/record/record.h"

enum step_opcode {
    STEP_CREATE_NODES,
    STEP_CREATE_NAMESPACES,
    STEP_CREATE_PODS,
    STEP_CREATE_ANY,
    STEP_UPDATE_ANY,
    STEP_DELETE_PODS,
    STEP_CHURN,
    STEP_BARRIER,
    STEP_SLEEP,
    STEP_START_METRICS,
    STEP_STOP_METRICS,
    STEP_OPERATIONS,
    STEP_IDLE,
    STEP_CREATE_DRIVER,
    STEP_CREATE_CLAIMS,
    STEP_ALLOCATE_CLAIMS,
    STEP_CREATE_POD_SETS, /* A plan has a createPods step for each set instead. */
};

/* The progress of a pod that a barrier waits for or a measurement counts. */
enum pod_stage { STAGE_SCHEDULED, STAGE_ATTEMPTED, STAGE_SERVING };

/* What the clients of a measureOperations step repeat. */
enum step_operation {
    OPERATION_UNKNOWN,
    OPERATION_PATCH,
    OPERATION_UPDATE,
    OPERATION_LIST,
    OPERATION_ROLLOUT,
    OPERATION_SCHEDULE,
    OPERATION_SCALE
};

/* One step. docs/reference/workload-files.md says which fields each opcode has. */
struct plan_step {
    enum step_opcode opcode;
    const char *opcode_name;
    size_t number; /* The position in the workloadTemplate, counted from 1. */
    size_t index;  /* The position in the plan, from which default names are derived. */
    uint64_t count, multiplier, per_s, interval_ms, duration_ns, signature_batch;
    const char *ns;
    const char *name; /* The name of a measurement or a driver, or the prefix of namespaces. */
    const char *node_pattern; /* The nodes on each of which a driver has `count` devices. */
    const char *template_path, *volume_path, *claim_path;
    struct mp template_paths, template_params, namespaces, selector, subresources;
    bool collects, skips_wait, steady, recreates, runs_pods, is_parallel;
    enum pod_stage stage;
    /* The fields of measureOperations. `samples` operations run at the rate `per_s`, and `count` at full speed. */
    enum step_operation operation;
    const char *operation_name, *field;
    uint64_t clients, watchers, warm_up, samples, sync_delay_ns;
    bool counts_flushes;
    /* The node prepare strategies. A label without values gets a different value on each node. */
    const char *label_key;
    struct mp label_values, allocatable, csi_allocatable, migrated_plugins;
    /* These fields are only read to derive others. */
    const char *mode, *stage_name;
    struct mp label_strategy, unique_strategy, allocatable_strategy, pods_step;
};

struct plan_threshold {
    double value; /* 0 means that there is no threshold. */
    /* The percentile of the throughput samples that is compared, or 0 for the average. */
    unsigned percentile;
    bool is_maximum;
};

struct workload_plan {
    const struct workload *workload;
    struct plan_step *steps;
    size_t step_count;
    struct plan_threshold threshold;
    bool counts_flushes; /* All of its measurements count flushes. */
    /* A list of sentences, one for each setting of the workload that a client cannot apply to a cluster. */
    struct mp unapplied;
};

struct plan_options {
    struct mp params;  /* A map of parameters that replace those of the file. */
    const char *topic; /* Selects a threshold if the workload has one for each topic. */
};

/* Plans the workload in the arena. Returns E_UNSUPPORTED for an opcode or field that is not implemented. */
int workload_plan(struct arena *arena, const struct workload *w, const struct plan_options *options,
                  struct workload_plan *out, struct error *err);
/* Adds a sentence to a list of unapplied settings, or of notes about a run. */
void workload_note(struct record_list *list, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
