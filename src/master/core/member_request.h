/* A membership change that an administrator has requested through any master. The leader makes the change. Any other
 * master forwards the request, and retries while there is no leader or the previous change is incomplete. All changes
 * are idempotent, so a lost response does no harm. Everything here runs on the core thread. */
#pragma once

#include "base/error.h"
#include "base/list.h"
#include "base/str.h"

#include <stdint.h>

struct core;

enum member_verb { MEMBER_REPLACE = 1, MEMBER_ADD, MEMBER_REMOVE, MEMBER_MOVE };

struct member_request {
    enum member_verb verb;
    uint64_t named; /* The ID of the master to change, or 0 if the request names none. */
    /* The address of the master to add, or the new address of the master to move. It is NULL for other changes. */
    char *address;
    void (*done)(struct member_request *r);
    /* The result. `status` is 0 if the change was committed, and `member` is the ID of the new or changed master. */
    int status;
    uint64_t member;
    struct error err;
    /* The remaining fields are private to member_request.c. */
    struct core *core;
    struct list link;
    uint64_t sequence, deadline_ms, retry_ms;
    bool asked; /* The request has been sent and is waiting for the leader's response. */
};

void member_request_start(struct core *core, struct member_request *r);
void member_requests_tick(struct core *core);
void member_request_receive(struct core *core, uint64_t from, struct str bytes);
