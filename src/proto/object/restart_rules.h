/* Decides from a pod's spec what follows when a container exits. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

enum restart_policy { RESTART_ALWAYS, RESTART_ON_FAILURE, RESTART_NEVER };
/* Returns the container's own restartPolicy, or else that of the pod's spec. */
enum restart_policy restart_policy_of(struct mp container, struct mp spec);

enum exit_action { ON_EXIT_STAY, ON_EXIT_RESTART, ON_EXIT_RESTART_ALL };
/* Returns the action of the first of the restartPolicyRules that matches. Without a match, the policy decides. */
enum exit_action restart_action(enum restart_policy policy, struct mp rules, int64_t exit_code);
/* Returns whether any container has a rule with the action RestartAllContainers. */
bool restart_all_is_possible(struct mp spec);
