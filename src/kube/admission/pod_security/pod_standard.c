/* Assigns each Pod Security check to its level and Kubernetes versions, and runs the checks. */
#include "kube/admission/pod_security/violation.h"

#include "base/mem.h"

enum { NEVER = POD_VERSION_LATEST + 1 };

/* The checks, in the order in which their violations are reported. */
static const struct {
    violation_fn *breaks;
    enum pod_level level;
    unsigned since;
    /* From this minor version on, a stricter check replaces this one at the restricted level. */
    unsigned replaced;
    /* From this minor version on, Windows pods are exempt from the check. */
    unsigned spares_windows;
} checks[] = {
    {.breaks = breaks_apparmor,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_capabilities,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = 22,
     .spares_windows = NEVER},
    {.breaks = breaks_namespaces,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_host_paths,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = 0,
     .spares_windows = NEVER},
    {.breaks = breaks_host_ports,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_probe_hosts,
     .level = POD_BASELINE,
     .since = 34,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_privileged,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_proc_mount,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = 35,
     .spares_windows = NEVER},
    {.breaks = breaks_selinux,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_seccomp,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = 19,
     .spares_windows = NEVER},
    {.breaks = breaks_sysctls,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_host_process,
     .level = POD_BASELINE,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_escalation,
     .level = POD_RESTRICTED,
     .since = 8,
     .replaced = NEVER,
     .spares_windows = 25},
    {.breaks = breaks_strict_capabilities,
     .level = POD_RESTRICTED,
     .since = 22,
     .replaced = NEVER,
     .spares_windows = 25},
    {.breaks = breaks_strict_proc_mount,
     .level = POD_RESTRICTED,
     .since = 35,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_volume_types,
     .level = POD_RESTRICTED,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_non_root,
     .level = POD_RESTRICTED,
     .since = 0,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_root_user,
     .level = POD_RESTRICTED,
     .since = 23,
     .replaced = NEVER,
     .spares_windows = NEVER},
    {.breaks = breaks_strict_seccomp,
     .level = POD_RESTRICTED,
     .since = 19,
     .replaced = NEVER,
     .spares_windows = 25},
};

bool pod_standard_allows(const struct pod_standard *s, struct mp metadata, struct mp spec,
                         bool detailed, struct buf *out)
{
    struct pod_check c = {.metadata = metadata, .spec = spec, .version = s->version};
    bool windows = mp_is(mp_path(spec, "os.name"), "windows"), allowed = true;
    for (size_t i = 0; i < COUNT_OF(checks); i++) {
        bool replaced = s->level == POD_RESTRICTED && s->version >= checks[i].replaced;
        bool spared = windows && s->version >= checks[i].spares_windows;
        if (checks[i].level > s->level || s->version < checks[i].since || replaced || spared)
            continue;
        buf_clear(&c.detail);
        if (!checks[i].breaks(&c)) continue;
        buf_printf(out, "%s%s", allowed ? "" : ", ", c.reason);
        if (detailed) buf_printf(out, " (%s)", c.detail.data);
        allowed = false;
    }
    buf_free(&c.detail);
    return allowed;
}
