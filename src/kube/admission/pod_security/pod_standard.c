/* Which check belongs to which level, since which version. */
#include "kube/admission/pod_security/violation.h"

#include "base/mem.h"

enum { NEVER = POD_VERSION_LATEST + 1 };

/* In the order of the messages. */
static const struct {
    violation_fn *breaks;
    enum pod_level level;
    unsigned since;
    /* From this version on, a stricter check takes its place at the level restricted. */
    unsigned replaced;
    unsigned spares_windows; /* since this version */
} checks[] = {
    {breaks_apparmor, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_capabilities, POD_BASELINE, 0, 22, NEVER},
    {breaks_namespaces, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_host_paths, POD_BASELINE, 0, 0, NEVER},
    {breaks_host_ports, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_probe_hosts, POD_BASELINE, 34, NEVER, NEVER},
    {breaks_privileged, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_proc_mount, POD_BASELINE, 0, 35, NEVER},
    {breaks_selinux, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_seccomp, POD_BASELINE, 0, 19, NEVER},
    {breaks_sysctls, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_host_process, POD_BASELINE, 0, NEVER, NEVER},
    {breaks_escalation, POD_RESTRICTED, 8, NEVER, 25},
    {breaks_strict_capabilities, POD_RESTRICTED, 22, NEVER, 25},
    {breaks_strict_proc_mount, POD_RESTRICTED, 35, NEVER, NEVER},
    {breaks_volume_types, POD_RESTRICTED, 0, NEVER, NEVER},
    {breaks_non_root, POD_RESTRICTED, 0, NEVER, NEVER},
    {breaks_root_user, POD_RESTRICTED, 23, NEVER, NEVER},
    {breaks_strict_seccomp, POD_RESTRICTED, 19, NEVER, 25},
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
