/* The parts of admission that a master can run without, as the bits of admission_options.disabled_plugins. Only the
 * API server for envtest disables any. */
#pragma once

enum admission_switch {
    ADMIT_LIMIT_RANGER = 1 << 0,
    ADMIT_SERVICE_ACCOUNT = 1 << 1,
    ADMIT_TAINT_NODES = 1 << 2,
    ADMIT_PRIORITY = 1 << 3,
    ADMIT_TOLERATIONS = 1 << 4,
    ADMIT_STORAGE_CLASS = 1 << 5,
    ADMIT_STORAGE_PROTECTION = 1 << 6,
    ADMIT_CLAIM_RESIZE = 1 << 7,
    ADMIT_RUNTIME_CLASS = 1 << 8,
    ADMIT_INGRESS_CLASS = 1 << 9,
    ADMIT_MUTATING_POLICY = 1 << 10,
    ADMIT_MUTATING_WEBHOOK = 1 << 11,
    ADMIT_VALIDATING_POLICY = 1 << 12,
    ADMIT_VALIDATING_WEBHOOK = 1 << 13,
    ADMIT_RESOURCE_QUOTA = 1 << 14,
    ADMIT_NAMESPACE_LIFECYCLE = 1 << 15,
    /* The remaining rules rely on a controller, so they are disabled where that controller does not run. With the
     * first, a namespace cannot be finalized while it has content. */
    ADMIT_ONLY_EMPTY_NAMESPACE = 1 << 16,
    ADMIT_QUOTA_AT_ONCE = 1 << 17, /* A ResourceQuota applies before it has a status. */
    ADMIT_READY_NODE = 1 << 18,    /* A new Node that is ready gets no taint. */
};
