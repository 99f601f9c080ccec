/* Helpers that several files of validation rules share. This header is private to rules_*.c.
 *
 * A check_fn is called for each type or field for which proto/schema/rules.tsv names it. tools/schemagen.py generates
 * the declarations of those functions. */
#pragma once

#include "kube/admission/policy/expression.h"
#include "kube/validation/checker.h"

/* Checks the items of a matchExpressions list. If `of_nodes` is set, the operators Gt and Lt are also allowed. It is
 * defined in rules_selector.c. */
void check_requirements(struct checker *c, struct mp list, bool of_nodes);
/* Syntax checks for names in dynamic resource allocation (rules_device_names.c). Each returns an error message, or NULL
 * if the name is valid. */
name_fn name_check_device_pool, name_check_device_attribute, name_check_extended_resource,
    name_check_interface_address;

name_fn name_check_search_domain, name_check_declared_feature;

/* A podCertificate volume and its PodCertificateRequest share these rules (rules_pod_certificate.c). */
int64_t pod_certificate_longest_s(struct str signer);
void check_signer_annotations(struct checker *c, const char *sub, struct mp annotations);

/* Checks clusterIP, clusterIPs, ipFamilies and ipFamilyPolicy in the spec of a Service (rules_service_addresses.c). */
void check_service_addresses(struct checker *c, const struct check_scope *at);

/* Checks the mirror pod, seccomp and AppArmor annotations of `pod`, which may also be a pod template. `where` is the
 * field path of the annotations (rules_annotations.c). */
void check_pod_specific_annotations(struct checker *c, const char *where, struct mp pod);
/* Checks that a pod with dnsPolicy None lists a nameserver. `at` is the pod's spec (rules_pod_parts.c). */
void check_pod_dns(struct checker *c, const struct check_scope *at);
/* Returns whether the name is that of an extended resource, such as example.com/gpu. */
bool resource_is_extended(struct str name);
/* Returns whether quantities of the resource must be whole numbers. */
bool resource_is_counted(struct str name);
/* Returns whether the resource cannot be overcommitted, so that its request must equal its limit. */
bool resource_is_exclusive(struct str name);
void check_container_resources(struct checker *c, struct mp resources);
void check_resource_amounts(struct checker *c, struct mp resources);
void check_resource_name(struct checker *c, const char *sub, struct str name);
void check_container_resource(struct checker *c, const char *sub, struct str name);

/* Returns whether the checker's current field path is that of an init container (rules_container.c). */
bool container_is_init(const struct checker *c);

/* The callback that check_each_container (rules_pod_host.c) calls for every init, regular and ephemeral container in a
 * pod spec. `where` is the container's path, such as "containers[0]". */
typedef void container_visit(struct checker *c, const char *where, struct mp container, void *ctx);
void check_each_container(struct checker *c, struct mp spec, container_visit *visit, void *ctx);

/* Checks a write to the ephemeralcontainers subresource. `now` and `old` are the new and old pod specs
 * (rules_ephemeral.c). */
void check_ephemeral_update(struct checker *c, struct mp now, struct mp old);

/* Returns whether two maps are equal apart from the fields in `mutable_fields`, a NULL-terminated list
 * (rules_pod_update.c). */
bool pod_same_except(struct mp now, struct mp old, const char *const *mutable_fields);
/* Returns whether two lists of containers are equal apart from the container field `may_change`. */
bool pod_same_containers(struct mp now, struct mp old, const char *may_change);
/* Returns whether two pod specs have the same `affinity`, apart from nodeAffinity. */
bool pod_same_but_node_affinity(struct mp now, struct mp old);
/* Returns whether every toleration in the list `old` is still in the list `now`, ignoring tolerationSeconds. */
bool pod_keeps_tolerations(struct mp now, struct mp old);
/* Checks the pod spec that results from a write to pods/resize (rules_pod_resize.c). */
void check_pod_resize(struct checker *c, struct mp spec, struct mp old_pod);
/* Checks how an update changes the scheduling gates and, for a gated pod, the node selector and node affinity. `now`
 * and `old` are pod specs (rules_pod_gates.c). */
void check_gates_update(struct checker *c, struct mp now, struct mp old);

/* Checks that the value is a domain-prefixed path, such as "example.com/controller" (rules_job.c). */
void check_domain_path(struct checker *c, const char *sub, struct mp value);
/* Checks that `text` is a list of Job indexes, such as "1,3-5". Adds a cause and returns false if the list is invalid
 * (rules_job_policy.c). */
bool check_index_list(struct checker *c, const char *field, struct mp text, int64_t completions);

/* Checks that a volume or the spec of a PersistentVolume has exactly one source. `order` lists the sources, separated
 * by spaces, and all but the first one that is set are reported (rules_volume.c). */
void check_one_source(struct checker *c, struct mp object, const char *order);
/* Checks that `name` is a valid name for a CSI or device driver (rules_volume.c). */
void check_driver_name(struct checker *c, const char *sub, struct mp name);

/* Checks that a CEL expression of a webhook or admission policy compiles and has the result type `wanted`. The type is
 * spelled as in error messages, or is STRING_OR_NULL. An expression that the stored object already has is always
 * accepted (rules_admission.c). */
void check_expression(struct checker *c, const char *sub, struct mp text,
                      const struct expression_options *terms, const char *wanted);
/* Reports that the expression `text` does not compile. `wrong` is the compiler's error message. */
void check_compile_error(struct checker *c, const char *sub, struct mp text, const char *wrong);
bool expression_is_blank(struct mp text);

#define STRING_OR_NULL "one of [string null_type]"
#define ISCSI_TOO_LONG                                                                             \
    "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "           \
    "iscsi.initiatorName is specified."
