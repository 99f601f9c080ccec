#include "node/pod/pod_probe.h"

#include "base/mem.h"
#include "node/host/seconds.h"

#include <string.h>

enum { ERROR_RETRY_MS = 1000 };

const char *const probe_fields[PROBE_KINDS] = {"startupProbe", "livenessProbe", "readinessProbe"};
const char *const probe_titles[PROBE_KINDS] = {"Startup", "Liveness", "Readiness"};

static unsigned field_at_least_one(struct mp probe, const char *name, unsigned otherwise)
{
    int64_t value = mp_i64(mp_get(probe, name), otherwise);
    return value < 1 ? 1 : value > 1000000 ? 1000000 : (unsigned)value;
}

void container_probes_init(struct container_probes *p, struct mp container)
{
    *p = (struct container_probes){0};
    for (int i = 0; i < PROBE_KINDS; i++) {
        struct mp spec = mp_get(container, probe_fields[i]);
        if (spec.type != MP_MAP) continue;
        int64_t delay = mp_i64(mp_get(spec, "initialDelaySeconds"), 0);
        p->probes[i] = (struct probe){
            .present = true,
            .period_ms = 1000 * field_at_least_one(spec, "periodSeconds", 10),
            .delay_ms = seconds_to_ms(delay),
            .success = field_at_least_one(spec, "successThreshold", 1),
            .failure = field_at_least_one(spec, "failureThreshold", 3),
            .grace_s = mp_i64(mp_get(spec, "terminationGracePeriodSeconds"), -1),
        };
    }
    container_probes_begin(p, 0);
}

void container_probes_begin(struct container_probes *p, uint64_t now_ms)
{
    for (int i = 0; i < PROBE_KINDS; i++) {
        struct probe *probe = &p->probes[i];
        probe->due_ms = now_ms + probe->delay_ms;
        probe->streak = 0;
        probe->running = probe->held = false;
        probe->good = !probe->present || i == PROBE_LIVENESS;
    }
}

void container_probes_resume(struct container_probes *p, bool started, bool ready)
{
    if (started) p->probes[PROBE_STARTUP].good = true;
    if (ready) p->probes[PROBE_READINESS].good = true;
}

bool container_has_started(const struct container_probes *p)
{
    return p->probes[PROBE_STARTUP].good;
}

bool container_is_ready(const struct container_probes *p)
{
    return container_has_started(p) && p->probes[PROBE_READINESS].good;
}

static bool probe_is_wanted(const struct container_probes *p, int kind, bool stopping)
{
    const struct probe *probe = &p->probes[kind];
    if (!probe->present || probe->running || probe->held) return false;
    if (kind == PROBE_STARTUP) return !probe->good && !stopping;
    return container_has_started(p) && (kind == PROBE_READINESS || !stopping);
}

enum probe_kind container_probes_next(struct container_probes *p, bool stopping, uint64_t now_ms,
                                      uint64_t *wake_ms)
{
    for (int i = 0; i < PROBE_KINDS; i++) {
        struct probe *probe = &p->probes[i];
        if (!probe_is_wanted(p, i, stopping)) continue;
        if (probe->due_ms <= now_ms) {
            probe->running = true;
            return (enum probe_kind)i;
        }
        if (*wake_ms == 0 || probe->due_ms < *wake_ms) *wake_ms = probe->due_ms;
    }
    return PROBE_KINDS;
}

bool container_probes_done(struct container_probes *p, enum probe_kind kind,
                           enum probe_result result, uint64_t now_ms)
{
    struct probe *probe = &p->probes[kind];
    /* The probe was started in an earlier run of the container. */
    if (!probe->running) return false;
    probe->running = false;
    /* Counting from the due time keeps the period steady if the probe was quick. */
    uint64_t next = probe->due_ms + probe->period_ms;
    probe->due_ms = next > now_ms ? next : now_ms + 1;
    if (result == PROBE_ERROR) {
        probe->due_ms = now_ms + ERROR_RETRY_MS;
        return false;
    }
    bool good = result == PROBE_GOOD;
    probe->streak = probe->streak && probe->last_good == good ? probe->streak + 1 : 1;
    probe->last_good = good;
    if (probe->streak < (good ? probe->success : probe->failure)) return false;
    bool was_good = probe->good;
    probe->good = good;
    if (kind == PROBE_READINESS) return false;
    if (kind == PROBE_STARTUP && good) {
        /* The other probes start now, unless their initial delay has not passed yet. */
        for (int i = PROBE_LIVENESS; i < PROBE_KINDS; i++) {
            if (p->probes[i].due_ms < now_ms) p->probes[i].due_ms = now_ms;
        }
        return false;
    }
    return probe->held = !good && (was_good || kind == PROBE_STARTUP);
}

char *probe_event_message(enum probe_kind kind, enum probe_result result, const char *output)
{
    static const char *const outcomes[] = {[PROBE_BAD] = "failed",
                                           [PROBE_ERROR] = "errored and resulted in unknown state",
                                           [PROBE_WARNING] = "warning"};
    return mem_printf("%s probe %s: %s", probe_titles[kind], outcomes[result],
                      output ? output : "");
}
