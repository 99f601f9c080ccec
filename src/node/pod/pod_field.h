/* Resolves the references that a container can make: to the fields and resources of its pod (the downward API), and to
 * the ConfigMaps and Secrets that the pod uses. It does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

struct volumes;

struct node_amounts {
    int64_t cpu_milli, memory, storage;
};

/* The lists status.hostIPs and status.podIPs, separated by commas. The pod's status and its containers both get them
 * from here, so that they cannot disagree. */
struct pod_addresses {
    char host[128], pod[240];
};
/* `other_host_ip` may be NULL. `ip` and `more_ips`, which is separated by spaces, are the sandbox's addresses. */
struct pod_addresses pod_addresses_of(struct mp spec, const char *host_ip,
                                      const char *other_host_ip, const char *ip,
                                      const char *more_ips);

/* Everything about a pod that is needed to resolve its references. */
struct pod_context {
    /* The pod object, and the ConfigMaps and Secrets that it uses, as sent in struct node_message. */
    struct mp body, needs;
    /* An array of the Services in the pod's namespace, plus default/kubernetes. It is MP_END if they have not been read
     * yet. */
    struct mp services;
    struct str ns, name, uid;
    const char *node, *host_ip;
    /* The pod's address, which is the node's if the pod uses hostNetwork. */
    const char *pod_ip;
    /* The lists of struct pod_addresses. Each is NULL if host_ip or pod_ip is the only address. */
    const char *host_ips, *pod_ips;
    /* The node's allocatable resources. A reference such as limits.cpu resolves to these if the container has no
     * limit. */
    struct node_amounts allocatable;
    /* Appends a file of one of the pod's `volumes`, or returns E_NOTFOUND if it is missing. It may be NULL. */
    int (*read_file)(const struct volumes *v, struct str volume, struct str path, struct buf *out,
                     struct error *err);
    const struct volumes *volumes;
};

struct node_message_need pod_need_find(struct mp needs, const char *kind, struct str name);
/* Returns the data of a ConfigMap (kind "configmaps") or a Secret (kind "secrets"), or MP_END if the object does not
 * exist. */
struct mp pod_need_data(struct mp needs, const char *kind, struct str name);
/* Appends the value of a key in a ConfigMap or Secret. Secret data and binaryData are decoded from base64. Returns
 * false if the key does not exist. */
bool pod_need_value(struct mp needs, const char *kind, struct str name, struct str key,
                    struct buf *out);

/* Appends a field of the pod for the downward API, such as metadata.name, metadata.labels['x'], spec.nodeName or
 * status.podIP. Returns false if the path is not supported. */
bool pod_field(const struct pod_context *p, struct str path, struct buf *out);
/* Appends the value of the resourceFieldRef `ref`, such as limits.cpu, for the downward API. The amount is divided by
 * the divisor and rounded up. If `ref` names no container, the resources of `container` are used; if `container` is
 * MP_END, `ref` must name one. Returns E_NOTFOUND for an unknown container and E_INVALID for an unsupported
 * resource. */
int pod_resource(const struct pod_context *p, struct mp container, struct mp ref, struct buf *out,
                 struct error *err);
