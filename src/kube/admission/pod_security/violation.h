/* What a check of a pod finds, and texts for it. Private to this folder. */
#ifndef LOGSHIP_KUBE_ADMISSION_POD_SECURITY_VIOLATION_H
#define LOGSHIP_KUBE_ADMISSION_POD_SECURITY_VIOLATION_H

#include "base/arena.h"
#include "kube/admission/pod_security/pod_security.h"

struct pod_check {
    struct mp metadata, spec;
    unsigned version;
    const char *reason; /* out: "hostPort" */
    struct buf detail;  /* out: "container \"c\" uses hostPort 80" */
};

/* True: the pod is not allowed; reason and detail say why. */
typedef bool violation_fn(struct pod_check *c);

violation_fn breaks_apparmor, breaks_capabilities, breaks_namespaces, breaks_host_paths,
    breaks_host_ports, breaks_probe_hosts, breaks_privileged, breaks_proc_mount, breaks_selinux,
    breaks_seccomp, breaks_sysctls, breaks_host_process;
violation_fn breaks_escalation, breaks_strict_capabilities, breaks_strict_proc_mount,
    breaks_volume_types, breaks_non_root, breaks_root_user, breaks_strict_seccomp;

/* Init containers, containers and ephemeral ones:
 *     for (struct each_container it = each_container(spec); each_container_next(&it);) ... it.value */
struct each_container {
    struct mp spec, value;
    unsigned list;
    struct mp_iter items;
};
struct each_container each_container(struct mp spec);
bool each_container_next(struct each_container *it);

/* Texts as they were found, for a message. */
struct texts {
    struct str *items;
    size_t count, cap;
    struct arena *memory; /* of copies, or NULL */
};
#define texts_auto __attribute__((cleanup(texts_free)))
void texts_free(struct texts *t);
void texts_add(struct texts *t, struct str text);
void texts_add_copy(struct texts *t, struct str text);
void texts_sort(struct texts *t);                        /* and drops what is repeated */
void texts_put(const struct texts *t, struct buf *out);  /* "a", "b" */
void texts_join(const struct texts *t, struct buf *out); /* a, b */
static inline const char *plural(size_t count, const char *one, const char *many)
{
    return count == 1 ? one : many;
}
/* container "a", or containers "a", "b" */
void texts_put_containers(const struct texts *names, struct buf *out);
/* pod and container "a": those whose security context says what it must not */
void texts_put_setters(bool pod, const struct texts *names, struct buf *out);

#endif
