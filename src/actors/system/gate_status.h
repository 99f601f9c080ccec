/* What a master knows about itself, the other masters and the nodes: the facts behind /logship/status,
 * /metrics and /readyz. The gate's `status` fills them on the core's thread. */
#ifndef LOGSHIP_ACTORS_SYSTEM_GATE_STATUS_H
#define LOGSHIP_ACTORS_SYSTEM_GATE_STATUS_H

#include "base/digest.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What is wrong with a master: sentences for the operator. */
enum { GATE_CONCERNS_MAX = 26, GATE_CONCERN_TEXT = 480, GATE_TOLD_TEXT = 2048 };

enum { GATE_MEMBERS_MAX = 9 };
struct gate_member {
    char name[16];
    bool up; /* this master, or connected to it */
    /* Since it was heard last, or since this master has been looking for it; 0: this master. */
    uint64_t silent_ms;
    char why_down[160]; /* how the last attempt to connect to it ended, or "" */
    /* What it said last of itself; "" and 0: nothing yet. */
    char build[64];
    uint64_t format;
    uint64_t revision;      /* of its data */
    int64_t clock_ahead_ms; /* of this master's wall clock; 0 also if it is not connected */
    uint64_t erased;    /* the revision of the last erasure that it has carried out on its files */
    bool erases_shared; /* see struct facts */
    unsigned audit;     /* its --audit (proto/log/audit_words.h) */
    bool not_serving;   /* it does not serve clients now */
    uint64_t disk_free_bytes, disk_bytes; /* where its data are */
    uint64_t disk_full_s; /* until that disk is full, as it fills now; 0: not foreseen */
    int64_t certificate_s, authority_s; /* when these expire (struct facts) */
    char concerns[GATE_TOLD_TEXT];      /* what is wrong with it: a line for each */
};

/* What the check of this master's disk for damage has found. */
enum { GATE_SCRUB_FINDINGS = 4 };
struct gate_scrub {
    uint64_t rounds, segments, keyframes; /* complete rounds; files that the last one checked */
    unsigned damaged;
    char text[GATE_SCRUB_FINDINGS][160]; /* the first findings */
};

/* The nodes, and the first of those with a problem, by name. */
enum { GATE_NODES_MAX = 5 };
struct gate_node {
    char name[254];
    char condition[64]; /* that says so: "Ready" if it is not ready, else such as "DiskPressure" */
    char since[32];     /* a time, or "" */
    char message[200];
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
    uint64_t log_format;   /* which all masters know */
    uint64_t last_erasure; /* its revision; 0: there was none */
    struct digest digest;  /* of the state at `revision` */
    bool leads, low_space;
    int64_t now_s;                                /* Unix time by the masters' clocks */
    uint64_t disk_free_bytes, disk_bytes;         /* where its data are; 0: not known */
    struct gate_member members[GATE_MEMBERS_MAX]; /* all masters, as this one sees them */
    unsigned member_count;
    struct gate_nodes nodes;
    struct gate_scrub scrub;
    /* Why this master does not serve, or what else is wrong with it. */
    char concerns[GATE_CONCERNS_MAX][GATE_CONCERN_TEXT];
    unsigned concern_count;
};

#endif
