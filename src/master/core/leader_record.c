#include "master/core/core_internal.h"

#include "actors/controllers/common/recorder.h"

/* The Event refers to the kube-system namespace. A brand-new cluster does not have that namespace yet, but it has no
 * previous leader either, so nothing is recorded. Every release of Logship can read an ordinary Event. */
void leader_record(struct core *core, uint64_t term)
{
    const struct object *about = world_get(core->world, kind_namespace, NULL, STR("kube-system"));
    uint64_t heard_ms = quorum_status(core->quorum).heard_ms, now_ms = core_now_ms(core);
    if (!about || core->options.is_recording) return;
    if (!core->recorder)
        core->recorder = recorder_new(core->system, "masters", istr_of("system:apiserver"));
    if (heard_ms && now_ms > heard_ms)
        recorder_event(core->recorder, about, "Normal", "LeaderElected",
                       "%s leads in term %llu; the last leader was silent for %.1f s",
                       core->options.name, (unsigned long long)term,
                       (double)(now_ms - heard_ms) / 1000);
    else
        recorder_event(core->recorder, about, "Normal", "LeaderElected", "%s leads in term %llu",
                       core->options.name, (unsigned long long)term);
}
