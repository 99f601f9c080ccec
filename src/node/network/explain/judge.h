/* Evaluates whether the NetworkPolicies allow a connection, and names the deciding policy. */
#pragma once

#include "node/network/policies/groups.h"
#include "node/network/policies/spec.h"

/* VERDICT_OPEN means that no policy isolates the pod in this direction. */
enum verdict { VERDICT_OPEN, VERDICT_ALLOWED, VERDICT_DENIED };

struct judgement {
    enum verdict verdict;
    /* The namespace of the policy that allows the connection, or of one that isolates the pod if it is denied. */
    istr ns;
    const char *name; /* The name of the deciding policy. The view owns the string. */
};

struct judged_connection {
    struct ip from, to;
    uint8_t protocol;
    uint16_t port;
};

struct judge {
    struct view *view;
    struct groups groups;
};
void judge_init(struct judge *j, struct view *v);
void judge_free(struct judge *j); /* This must be called before the view is freed. */

/* Decides whether the pod may open the connection (EGRESS) or accept it (INGRESS). */
struct judgement judge_decide(struct judge *j, const struct view_pod *pod, enum policy_direction d,
                              const struct judged_connection *c);
