/* Why this master should not serve clients, or should leave leading to others. Each part of the
 * master has its own concern, so that none undoes another's. The log tells when one begins, changes
 * and ends; /readyz, /logship/status and refused requests show the text. Core's thread. */
#ifndef LOGSHIP_MASTER_MEMBERS_HEALTH_H
#define LOGSHIP_MASTER_MEMBERS_HEALTH_H

#include "base/buf.h"

#include <stdbool.h>

struct advice; /* api/server/advice.h */

enum health_problem {
    HEALTH_SEAL_KEY,
    HEALTH_ACCOUNT_KEY,
    HEALTH_STATE,             /* its state differs from the others' */
    HEALTH_CLOCK,             /* its clock differs from the others' */
    HEALTH_FOUNDING,          /* its directory is empty */
    HEALTH_DISK,              /* its disk is nearly full */
    HEALTH_DISK_GROWTH,       /* or will be soon */
    HEALTH_FILES_GONE,        /* its directory was removed or moved */
    HEALTH_BEHIND,            /* it lacks changes that the others have had for a while */
    HEALTH_DAMAGE,            /* files on its disk are damaged */
    HEALTH_CERTIFICATE,       /* its certificate expires soon */
    HEALTH_CA,                /* or that of the authority that signed it */
    HEALTH_CERTIFICATE_FILES, /* renewed ones cannot be used */
    HEALTH_RENEWAL,           /* it cannot renew them itself */
    HEALTH_KEY_FILES,         /* a file with keys is gone */
    HEALTH_AUDIT_POLICY,      /* a changed audit policy cannot be used */
    HEALTH_AUDIT_EVENTS,      /* audit events wait, or are lost */
    HEALTH_ERASURE,           /* an erasure cannot be carried out on its files */
    HEALTH_KEEP_PAST,         /* the past is not dropped as --keep-past says */
    HEALTH_KEEP_PAST_DIFFERS, /* or masters differ in that option */
    HEALTH_KEEP_PAST_KIND,    /* or it has a wrong name for a custom kind */
    HEALTH_KEEP_PAST_SIZE,    /* or its size cuts the changes that are kept longer */
    HEALTH_LOST_PAST,         /* it lacks some that the others keep */
    HEALTH_KEEP_PAST_UNKNOWN, /* --keep-past names a custom resource that does not exist */
    HEALTH_MASTER_PORTS,      /* it cannot reach the ports of masters for clients or nodes */
    HEALTH_NODE_PORTS,        /* it leads, and cannot reach the servers of nodes */
    HEALTH_AWAITED_NODES,     /* it leads, and nodes have not connected to it yet */
    HEALTH_WEBHOOKS,          /* webhooks or aggregated APIs fail */
    HEALTH_COUNT
};

enum health_effect {
    HEALTH_NOT_SERVING = 1,   /* API requests for objects get 503 with the text */
    HEALTH_AVOID_LEADING = 2, /* while another master can (quorum_stand_back) */
    HEALTH_NEVER_LEADING = 4,
    HEALTH_TRANSIENT = 8, /* usual at a start: no warning */
    HEALTH_NOTICE = 16,   /* only shown */
};

struct health_problems {
    struct {
        unsigned effects; /* 0: there is no concern */
        char *text;       /* a line for each problem; NULL: there is no concern */
    } of[HEALTH_COUNT];
};

/* The format says what is wrong, and the advice what to do. It is NULL only if the operator has nothing to do here. */
void health_problem_set(struct health_problems *c, enum health_problem which, unsigned effects,
                        const struct advice *advice, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* For a concern that can have several problems at once, each written by advice_put_problem. Without lines it ends. */
void health_problem_set_lines(struct health_problems *c, enum health_problem which,
                              unsigned effects, struct str lines);
void health_problem_clear(struct health_problems *c, enum health_problem which);
unsigned health_effects(const struct health_problems *c); /* of all together */
/* Appends a line for each problem; those first because of which it does not serve. */
void health_problems_put(const struct health_problems *c, struct buf *out);
/* Why this master does not serve clients, or NULL. */
const char *health_not_serving_reason(const struct health_problems *c);

#endif
