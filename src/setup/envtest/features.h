/* Interprets the options with which kube-apiserver turns features on and off. Each is honored or refused, because a
 * test must not pass without the behavior that it asks for. This code does no I/O. */
#pragma once

#include "terminal/options.h"

/* Each option may be repeated, and each value is a comma-separated list. */
struct envtest_feature_options {
    struct option_list authorization_modes, enabled_plugins, disabled_plugins, gates,
        runtime_config;
};
struct envtest_features {
    bool has_rbac, allows_all;
    unsigned disabled_plugins; /* A set of enum admission_switch. */
};

MUST_CHECK int envtest_features_read(const struct envtest_feature_options *o,
                                     struct envtest_features *out, struct error *err);
