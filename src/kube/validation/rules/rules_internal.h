/* Checks that several files of rules share. Private to rules_*.c.
 *
 * Each check_fn is called for the objects that name it in rules.tsv; tools/schemagen.py declares
 * them. */
#ifndef LOGSHIP_KUBE_VALIDATION_RULES_RULES_INTERNAL_H
#define LOGSHIP_KUBE_VALIDATION_RULES_RULES_INTERNAL_H

#include "kube/admission/policy/expression.h"
#include "kube/validation/checker.h"

/* rules_selector.c: the items of matchExpressions. of_nodes: Gt and Lt are allowed, too. */
void check_requirements(struct checker *c, struct mp list, bool of_nodes);
/* rules_device_names.c */
name_fn name_check_device_pool, name_check_device_attribute, name_check_extended_resource,
    name_check_interface_address;

/* rules_service_addresses.c: clusterIP, clusterIPs, ipFamilies and ipFamilyPolicy */
void check_service_addresses(struct checker *c, const struct check_scope *at);

/* rules_annotations.c, rules_pod_parts.c, rules_quota.c */
void check_pod_specific_annotations(struct checker *c, const char *where,
                                    struct mp pod);                  /* or template */
void check_pod_dns(struct checker *c, const struct check_scope *at); /* at: the spec of the pod */
bool resource_is_extended(struct str name);                          /* such as example.com/gpu */
bool resource_is_counted(struct str name);   /* its amounts cannot be fractions */
bool resource_is_exclusive(struct str name); /* it cannot be overcommitted */
void check_container_resources(struct checker *c, struct mp resources);
void check_resource_name(struct checker *c, const char *sub, struct str name);
void check_container_resource(struct checker *c, const char *sub, struct str name);

/* rules_container.c: whether the path is that of an init container. */
bool container_is_init(const struct checker *c);

/* rules_pod_host.c: calls `visit` for every container of a pod's spec; `where`: "containers[0]". */
typedef void container_visit(struct checker *c, const char *where, struct mp container, void *ctx);
void check_each_container(struct checker *c, struct mp spec, container_visit *visit, void *ctx);

/* rules_ephemeral.c: now, old: pod specs */
void check_ephemeral_update(struct checker *c, struct mp now, struct mp old);

/* rules_pod_update.c: whether only the named fields differ; the list ends with NULL. */
bool pod_same_except(struct mp now, struct mp old, const char *const *mutable_fields);
bool pod_same_containers(struct mp now, struct mp old, const char *may_change); /* lists of them */
bool pod_same_but_node_affinity(struct mp now, struct mp old); /* the affinity of two pod specs */
bool pod_keeps_tolerations(struct mp now, struct mp old);      /* two lists of them */
/* rules_pod_resize.c: checks the spec that a write to pods/resize leaves. */
void check_pod_resize(struct checker *c, struct mp spec, struct mp old_pod);
/* rules_pod_gates.c: now, old: pod specs */
void check_gates_update(struct checker *c, struct mp now, struct mp old);

/* rules_job.c: a domain and a path, such as "example.com/controller". */
void check_domain_path(struct checker *c, const char *sub, struct mp value);
/* rules_job_policy.c: whether `text` is a valid list of indexes, such as "1,3-5". */
bool check_index_list(struct checker *c, const char *field, struct mp text, int64_t completions);

/* rules_volume.c */
void check_driver_name(struct checker *c, const char *sub, struct mp name);

/* rules_admission.c: an expression of a webhook or policy, which must give a value of the type `wanted`, as
 * messages show it ("": any). */
void check_expression(struct checker *c, const char *sub, struct mp text,
                      const struct expression_terms *terms, const char *wanted);
/* Reports why an expression does not compile. */
void check_compiled(struct checker *c, const char *sub, struct mp text, const char *wrong);
bool expression_is_blank(struct mp text);

#define ISCSI_TOO_LONG                                                                             \
    "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if "           \
    "iscsi.initiatorName is specified."

#endif
