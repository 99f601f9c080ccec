/* Decides when a container's probes run and what their results mean. It does no I/O: the caller runs the probes and
 * passes in the time.
 *
 * A result takes effect once it has occurred as many times in a row as the probe's success or failure threshold
 * requires. Until then, a container with probes counts as alive, but neither started nor ready. */
#pragma once

#include "proto/codec/mp.h"

enum probe_kind { PROBE_STARTUP, PROBE_LIVENESS, PROBE_READINESS, PROBE_KINDS };
enum probe_result {
    PROBE_GOOD,
    PROBE_BAD, /* The container is unhealthy, or did not respond in time. */
    /* The probe could not be run or was canceled, for example because the port is unknown or the runtime is down. This
     * says nothing about the container's health. */
    PROBE_ERROR,
    /* An HTTP probe ended at a redirect. Apart from its Event, the caller treats this as PROBE_GOOD. */
    PROBE_WARNING
};
enum { PROBE_RESULTS = PROBE_ERROR + 1 };

struct probe {
    bool present, running;
    unsigned period_ms, delay_ms;
    unsigned success, failure; /* The probe's successThreshold and failureThreshold. */
    /* The grace period for stopping the container when this probe fails, or -1 to use the pod's. */
    int64_t grace_s;
    /* The remaining fields describe the current run of the container, and are reset when it starts. */
    uint64_t due_ms;
    unsigned streak; /* The number of consecutive identical results. */
    bool last_good;
    bool good; /* The result that is in effect, after applying the thresholds. */
    /* The container is being stopped because this probe failed, so the probe is suspended until the restart. */
    bool held;
};

struct container_probes {
    struct probe probes[PROBE_KINDS];
};

/* For each kind of probe, the name of its field in the spec ("startupProbe") and its name in Events ("Startup"). */
extern const char *const probe_fields[PROBE_KINDS];
extern const char *const probe_titles[PROBE_KINDS];

/* Returns the message of the Event about a result other than PROBE_GOOD. The caller frees it with mem_free. */
char *probe_event_message(enum probe_kind kind, enum probe_result result, const char *output);

/* Reads the probe settings from the container's spec. */
void container_probes_init(struct container_probes *p, struct mp container);
/* Resets the probes and schedules their first runs. Call it when the container has started. */
void container_probes_begin(struct container_probes *p, uint64_t now_ms);
/* Restores the results of the probes when a newly started node agent takes over a running container. */
void container_probes_resume(struct container_probes *p, bool started, bool ready);
/* Returns the probe that is due and marks it as running, or returns PROBE_KINDS if none is due. It lowers *wake_ms to
 * the time of the next probe if that is earlier; 0 means never. If `stopping` is set, the pod is terminating and only
 * the readiness probe still runs. */
enum probe_kind container_probes_next(struct container_probes *p, bool stopping, uint64_t now_ms,
                                      uint64_t *wake_ms);
/* Records the result of a probe. Returns true if the container must be stopped because of it. */
bool container_probes_done(struct container_probes *p, enum probe_kind kind,
                           enum probe_result result, uint64_t now_ms);

bool container_has_started(const struct container_probes *p);
/* Returns whether the container has passed its startup and readiness probes. The result is meaningful only while the
 * container is running. */
bool container_is_ready(const struct container_probes *p);
