/* What tools such as restore, import, plan and forks need to know about a kind.
 *
 * These are columns of kinds.tsv and, for custom resources, of well_known_kinds.tsv. The tables spell the members
 * of these enums in lower case and without their prefix, and tools/schemagen.py takes the valid names from here. */
#pragma once

#include "proto/schema/schema.h"

enum kind_trait {
    /* From the column `made_by`: controllers or nodes make the objects, and users seldom do. */
    KIND_MADE_BY_CLUSTER = 1 << 0,
    /* From `needed_by`: the scheduler, admission or a controller that runs in every fork decides by the objects. */
    KIND_NEEDED_BY_FORKS = 1 << 1,
    /* From `needed_by`: forks need the objects, or a change to other objects can break them, as it can a route. */
    KIND_NEEDED_BY_PLANS = 1 << 2,

    /* A built-in controller runs pods from the object's template. A pod itself is not a workload. */
    KIND_WORKLOAD = 1 << 3,
    /* An object with a controller records one revision of that controller. */
    KIND_REVISION = 1 << 4,
    /* The objects carry values for pods, which can be large or confidential. */
    KIND_CONFIG = 1 << 5,
    /* Deleting an object can destroy data that creating it again does not bring back. */
    KIND_DATA = 1 << 6,
    /* The objects describe the state of one cluster, and mean nothing in another. */
    KIND_LOCAL = 1 << 7,
    /* The objects describe what a cluster's machines and drivers offer, so each cluster has its own version. */
    KIND_INFRASTRUCTURE = 1 << 8,
    /* An object stands for a machine, a disk or a load balancer, which its finalizers protect. */
    KIND_EXTERNAL = 1 << 9,
    /* The objects are admission policies or their bindings. */
    KIND_POLICY = 1 << 10,
    /* An object can refuse pods that do not name it. */
    KIND_REFUSES = 1 << 11,
    /* An object can change what pods that do not name it need or get. */
    KIND_SHAPES = 1 << 12,
    /* `kubectl apply --prune` covers the kind unless it is given a list. */
    KIND_PRUNED = 1 << 13,
    /* A ResourceQuota can count the objects by their resource name, without the prefix "count/". */
    KIND_COUNTED = 1 << 14,
};

/* The phases in which a restore creates objects. What an object needs or adopts comes before it. */
enum kind_order {
    ORDER_NAMESPACES,
    ORDER_DEFINITIONS,
    ORDER_CLASSES, /* This phase has the cluster-scoped objects that others name. */
    ORDER_ACCOUNTS,
    ORDER_ROLES,
    ORDER_BINDINGS,
    ORDER_LIMITS, /* These objects must apply to a pod from its start. */
    ORDER_QUOTAS,
    ORDER_CONFIG,
    ORDER_VOLUMES,
    ORDER_CLAIMS,
    ORDER_SERVICES,
    ORDER_ENDPOINTS,
    ORDER_PODS,
    ORDER_REPLICAS, /* These workloads may belong to one of the next phase. */
    ORDER_WORKLOADS,
    ORDER_JOBS,
    ORDER_OTHER,    /* Custom resources come after the workloads, which include their operators. */
    ORDER_CONTROLS, /* These objects would scale or refuse what the earlier phases create. */
    ORDER_WEBHOOKS, /* These objects direct the API server to a Service, which must be ready. */
};

struct kind_info {
    const char *key, *group,
        *kind;                /* These are NULL for a custom resource that is not well known. */
    const char *pod_template; /* The path of the pod template, or NULL if there is none. */
    unsigned traits;          /* A set of enum kind_trait. */
    enum kind_order order;
};

/* No lookup returns NULL. A kind that is in neither table has no traits, and the order ORDER_OTHER. */
const struct kind_info *kind_info(const struct kind *kind);
/* The key may also have another group that serves the kind, as in "events.events.k8s.io". */
const struct kind_info *kind_info_by_key(struct str key);
/* Finds the row for names such as ("apps", "ReplicaSet"). */
const struct kind_info *kind_info_by_name(struct str group, struct str kind);

/* These functions return whether the kind has any of the traits. */
static inline bool kind_has(const struct kind *kind, unsigned traits)
{
    return kind_info(kind)->traits & traits;
}
static inline bool kind_key_has(const char *key, unsigned traits)
{
    return kind_info_by_key(str_of(key))->traits & traits;
}

/* tools/schemagen.py generates this table, which is sorted by key. */
extern const struct kind_info schema_info[];
extern const unsigned schema_info_count;
