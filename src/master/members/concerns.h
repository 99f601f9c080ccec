/* Why this master should not serve clients, or should leave leading to others. Each part of the
 * master has its own concern, so that none undoes another's. The log tells when one begins, changes
 * and ends; /readyz, /logship/status and refused requests show the text. Core's thread. */
#ifndef LOGSHIP_MASTER_MEMBERS_CONCERNS_H
#define LOGSHIP_MASTER_MEMBERS_CONCERNS_H

#include <stdbool.h>
#include <stddef.h>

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
    CONCERN_AUDIT,     /* a changed audit policy cannot be used, or events cannot be written */
    CONCERN_ERASURE,   /* an erasure cannot be carried out on its files */
    CONCERN_KEEP_PAST, /* the past is not dropped as --keep-past says */
    CONCERN_KEEP_PAST_DIFFERS, /* or masters differ in that option */
    CONCERN_KEEP_PAST_KIND,    /* or it has a wrong name for a custom kind */
    CONCERN_KEEP_PAST_ROOM,    /* or its size cuts the changes that are kept longer */
    CONCERN_LOST_PAST,         /* it lacks some that the others keep */
    CONCERN_COUNT
};

enum concern_effect {
    CONCERN_SERVES_NOT = 1, /* API requests for objects get 503 with the text */
    CONCERN_LEADS_NOT = 2,  /* while another master can (quorum_stand_back) */
    CONCERN_LEADS_NEVER = 4,
    CONCERN_PASSES = 8, /* usual at a start: no warning */
    CONCERN_NOTED = 16, /* only shown */
};

enum { CONCERN_TEXT = 480 };

struct concerns {
    struct {
        unsigned effects; /* 0: there is no concern */
        char text[CONCERN_TEXT];
    } of[CONCERN_COUNT];
};

/* The text is a sentence for the operator: what is wrong, and what to do. */
void concern_raise(struct concerns *c, enum concern which, unsigned effects, const char *format,
                   ...) __attribute__((format(printf, 4, 5)));
void concern_clear(struct concerns *c, enum concern which);
unsigned concerns_effects(const struct concerns *c); /* of all together */
/* Writes a line for each, as far as whole lines fit; those first because of which it does not serve. */
void concerns_put(const struct concerns *c, char *out, size_t size);
/* The k-th concern in that order, or NULL. */
const char *concerns_at(const struct concerns *c, unsigned k);

#endif
