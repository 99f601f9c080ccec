/* The individual Pod Security checks, and helpers that build their messages. This header is private to this
 * directory. */
#pragma once

#include "base/arena.h"
#include "kube/admission/pod_security/pod_security.h"

struct pod_check {
    struct mp metadata, spec;
    unsigned version;
    /* The short name of the violation, such as "hostPort". The check sets it. */
    const char *reason;
    /* The details that the check writes, such as 'container "c" uses hostPort 80'. */
    struct buf detail;
};

/* Returns true if the pod violates the check. c->reason and c->detail then describe the violation. */
typedef bool violation_fn(struct pod_check *c);

violation_fn breaks_apparmor, breaks_capabilities, breaks_namespaces, breaks_host_paths,
    breaks_host_ports, breaks_probe_hosts, breaks_privileged, breaks_proc_mount, breaks_selinux,
    breaks_seccomp, breaks_sysctls, breaks_host_process;
violation_fn breaks_escalation, breaks_strict_capabilities, breaks_strict_proc_mount,
    breaks_volume_types, breaks_non_root, breaks_root_user, breaks_strict_seccomp;

/* A list of strings that are collected for a message, in the order in which they were found. */
struct texts {
    struct str *items;
    size_t count, cap;
    /* The arena for the copies that texts_add_copy makes, or NULL if there are none. */
    struct arena *memory;
};
#define texts_auto __attribute__((cleanup(texts_free)))
void texts_free(struct texts *t);
void texts_add(struct texts *t, struct str text);
void texts_add_copy(struct texts *t, struct str text);
void texts_sort(struct texts *t); /* Sorts the strings and removes duplicates. */
/* Appends the strings quoted and comma-separated: "a", "b". */
void texts_put(const struct texts *t, struct buf *out);
/* Appends the strings comma-separated, without quotes. */
void texts_join(const struct texts *t, struct buf *out);
static inline const char *plural(size_t count, const char *one, const char *many)
{
    return count == 1 ? one : many;
}
/* Appends 'container "a"' or 'containers "a", "b"'. */
void texts_put_containers(const struct texts *names, struct buf *out);
/* Appends the owners of the security contexts that set a forbidden value, as in 'pod and container "a"'. */
void texts_put_setters(bool pod, const struct texts *names, struct buf *out);
