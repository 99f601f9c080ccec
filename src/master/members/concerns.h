/* Why this master should not serve clients, or should leave leading to others. Each part of the
 * master has its own concern, so that none undoes another's. The log tells when one begins, changes
 * and ends; /readyz, /logship/status and refused requests show the text. Core's thread. */
#ifndef LOGSHIP_MASTER_MEMBERS_CONCERNS_H
#define LOGSHIP_MASTER_MEMBERS_CONCERNS_H

#include "base/buf.h"

#include <stdbool.h>

struct advice; /* api/server/advice.h */

enum concern {
    CONCERN_SEAL_KEY,
    CONCERN_ACCOUNT_KEY,
    CONCERN_STATE,             /* its state differs from the others' */
    CONCERN_CLOCK,             /* its clock differs from the others' */
    CONCERN_FOUNDING,          /* its directory is empty */
    CONCERN_DISK,              /* its disk is nearly full */
    CONCERN_DISK_GROWTH,       /* or will be soon */
    CONCERN_FILES_GONE,        /* its directory was removed or moved */
    CONCERN_BEHIND,            /* it lacks changes that the others have had for a while */
    CONCERN_DAMAGE,            /* files on its disk are damaged */
    CONCERN_CERTIFICATE,       /* its certificate expires soon */
    CONCERN_AUTHORITY,         /* or that of the authority that signed it */
    CONCERN_CERTIFICATE_FILES, /* renewed ones cannot be used */
    CONCERN_RENEWAL,           /* it cannot renew them itself */
    CONCERN_KEY_FILES,         /* a file with keys is gone */
    CONCERN_AUDIT_POLICY,      /* a changed audit policy cannot be used */
    CONCERN_AUDIT_EVENTS,      /* audit events wait, or are lost */
    CONCERN_ERASURE,           /* an erasure cannot be carried out on its files */
    CONCERN_KEEP_PAST,         /* the past is not dropped as --keep-past says */
    CONCERN_KEEP_PAST_DIFFERS, /* or masters differ in that option */
    CONCERN_KEEP_PAST_KIND,    /* or it has a wrong name for a custom kind */
    CONCERN_KEEP_PAST_ROOM,    /* or its size cuts the changes that are kept longer */
    CONCERN_LOST_PAST,         /* it lacks some that the others keep */
    CONCERN_KEEP_PAST_UNKNOWN, /* --keep-past names a custom resource that does not exist */
    CONCERN_MASTER_PORTS,      /* it cannot reach the ports of masters for clients or nodes */
    CONCERN_NODE_PORTS,        /* it leads, and cannot reach the servers of nodes */
    CONCERN_AWAITED_NODES,     /* it leads, and nodes have not connected to it yet */
    CONCERN_WEBHOOKS,          /* webhooks or aggregated APIs fail */
    CONCERN_COUNT
};

enum concern_effect {
    CONCERN_SERVES_NOT = 1, /* API requests for objects get 503 with the text */
    CONCERN_LEADS_NOT = 2,  /* while another master can (quorum_stand_back) */
    CONCERN_LEADS_NEVER = 4,
    CONCERN_PASSES = 8, /* usual at a start: no warning */
    CONCERN_NOTED = 16, /* only shown */
};

struct concerns {
    struct {
        unsigned effects; /* 0: there is no concern */
        char *text;       /* a line for each problem; NULL: there is no concern */
    } of[CONCERN_COUNT];
};

/* The format says what is wrong, and the advice what to do. It is NULL only if the operator has nothing to do here. */
void concern_raise(struct concerns *c, enum concern which, unsigned effects,
                   const struct advice *advice, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* For a concern that can have several problems at once, each written by advice_put_problem. Without lines it ends. */
void concern_set_lines(struct concerns *c, enum concern which, unsigned effects, struct str lines);
void concern_clear(struct concerns *c, enum concern which);
unsigned concerns_effects(const struct concerns *c); /* of all together */
/* Appends a line for each problem; those first because of which it does not serve. */
void concerns_put(const struct concerns *c, struct buf *out);
/* Why this master does not serve clients, or NULL. */
const char *concerns_not_serving_reason(const struct concerns *c);

#endif
