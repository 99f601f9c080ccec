/* What a master knows about itself, the other masters and the nodes: the facts behind /logship/status,
 * /metrics and /readyz. The gate's `status` fills them on the core's thread, and gate_status_free releases them. Texts
 * have no fixed size, because a message that is cut loses the remedy at its end. */
#ifndef LOGSHIP_ACTORS_SYSTEM_GATE_STATUS_H
#define LOGSHIP_ACTORS_SYSTEM_GATE_STATUS_H

#include "base/digest.h"
#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { GATE_MEMBERS_MAX = 9, GATE_ERROR_TEXT = sizeof((struct error *)0)->text };
struct gate_member {
    char name[16];
    const char *host;                  /* the name of its machine; "": it has not said it yet */
    const char *address, *api_address; /* at which it accepts other masters, and clients */
    bool is_learner;                   /* it does not vote yet */
    bool up;                           /* this master, or connected to it */
    /* Since it was heard last, or since this master has been looking for it; 0: this master. */
    uint64_t silent_ms;
    char why_down[GATE_ERROR_TEXT]; /* how the last attempt to connect to it ended, or "" */
    /* What it said last of itself; "" and 0: nothing yet. */
    char build[64];
    uint64_t format;
    uint64_t revision;      /* of its data */
    int64_t clock_ahead_ms; /* of this master's wall clock; 0 also if it is not connected */
    uint64_t erased;   /* the revision of the last erasure that it has carried out on its files */
    uint32_t features; /* The set of features that its version has (proto/log/features.h). */
    unsigned audit;    /* its --audit (proto/log/audit_words.h) */
    bool not_serving;  /* it does not serve clients now */
    uint64_t disk_free_bytes, disk_bytes; /* where its data are */
    uint64_t disk_full_s; /* until that disk is full, as it fills now; 0: not foreseen */
    int64_t certificate_s, authority_s; /* when these expire (struct peer_status) */
    struct str health_problems;         /* what is wrong with it: a line for each */
};

/* What the check of this master's disk for damage has found. */
enum { GATE_SCRUB_FINDINGS = 4 };
struct gate_scrub {
    uint64_t rounds, segments, keyframes; /* complete rounds; files that the last one checked */
    unsigned damaged;
    char text[GATE_SCRUB_FINDINGS][GATE_ERROR_TEXT]; /* the first findings */
};

/* The nodes, and the first of those with a problem, by name. */
enum { GATE_NODES_MAX = 5, GATE_CONDITIONS_MAX = 16 };
struct gate_condition {
    const char *type;  /* "Ready" if the node is not ready, else such as "DiskPressure" */
    const char *since; /* a time, or "" */
    const char *message;
    bool is_unknown; /* its agent has not reported it, or has stopped reporting */
};
struct gate_node {
    const char *name;
    struct gate_condition conditions[GATE_CONDITIONS_MAX]; /* those that name a problem */
    unsigned condition_count;
};
struct gate_nodes {
    size_t count, ready;
    size_t troubled; /* not ready, or short of something */
    struct gate_node first[GATE_NODES_MAX];
};

struct gate_status {
    char leader[64], self[64]; /* "m2" */
    const char *role;
    uint64_t term, revision, applied_index, commit_index, keyframe_index;
    uint64_t level;        /* The cluster level (proto/log/features.h). */
    uint64_t last_erasure; /* its revision; 0: there was none */
    struct digest digest;  /* of the state at `revision` */
    bool leads, low_space;
    int64_t now_s;                                /* Unix time by the masters' clocks */
    uint64_t disk_free_bytes, disk_bytes;         /* where its data are; 0: not known */
    struct gate_member members[GATE_MEMBERS_MAX]; /* all masters, as this one sees them */
    unsigned member_count;
    struct gate_nodes nodes;
    struct gate_scrub scrub;
    const char *not_serving_reason; /* NULL: this master serves clients */
    const char *data_dir;
    bool manages_keys; /* the cluster was set up by `logship init` */
    char **texts;      /* the copies that gate_status_keep has made */
    size_t text_count, text_cap;
};

/* Returns a copy of the text that lives as long as the status. */
const char *gate_status_keep(struct gate_status *s, struct str text);
void gate_status_free(struct gate_status *s);

#endif
