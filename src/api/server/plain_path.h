/* Describes the non-resource paths, such as health checks, OpenAPI and everything under /logship. Their table is in
 * api/plain_paths.c. */
#pragma once

#include "api/server/api_options.h"
#include "base/str.h"

struct api;

/* The history queries that the master's MASTER_QUESTION handler serves. */
enum master_question {
    QUESTION_UNKNOWN,
    QUESTION_ACTIVITY,
    QUESTION_BISECT,
    QUESTION_BLAME,
    QUESTION_CHANGES,
    QUESTION_DIFF,
    QUESTION_WHAT_BROKE,
    QUESTION_OUTAGES,
    QUESTION_RESTORE,
    QUESTION_UNDO,
    QUESTION_WHY,
    QUESTION_ACCESS,
    QUESTION_TRAIL,
    QUESTION_SEARCH,
    QUESTION_WHO_CAN,
    QUESTION_DEVICES,
    QUESTIONS
};

struct plain_path {
    /* A path that ends in a slash also matches everything below it. A NULL path ends the table. */
    const char *path;
    request_handler *serve;
    /* The master's handler to use instead of `serve`. If the instance lacks that handler, the path does not exist. */
    enum master_handler by_master;
    enum master_question question; /* The history query, if `by_master` is MASTER_QUESTION. */
    /* The parameters that the history query accepts, each with a space before and after it. */
    const char *params;
    bool open; /* Unauthenticated clients may use the path too. */
    /* An AuthenticationConfiguration can close this `open` path to unauthenticated clients. */
    bool closable;
    /* Unauthenticated clients may use the path if a role that is bound to them allows it. */
    bool grantable;
    /* The path itself needs no permission, because the handler shows only objects that the client may list. */
    bool checks_permissions;
    /* Unauthenticated clients of an `open` path may send a small request body. */
    bool takes_body;
    bool shows_objects; /* The path is rejected while this master is not serving its state. */
    /* The response is long-running and, unlike a watch, does not start with a list. */
    bool streams;
    /* The path manages a cluster or serves its nodes and peers, so a recording refuses it. */
    bool needs_cluster;
    bool has_past; /* The path is also served below /logship/at/MOMENT. */
    /* The path reads history, so its callers are recorded (api/auth/access_events.h). */
    bool reads_past;
    /* The handler honors r->confined, so `get` on namespaces/past gives access too (api/auth/history_access.h). */
    bool by_namespace;
    /* plain_path_refuse sends errors as {"message": ...} instead of a Status or plain text. */
    bool refuses_with_message;
};

/* Returns the handler for the path, or NULL if this instance has none. */
request_handler *plain_path_handler(const struct api *a, const struct plain_path *p);
/* Returns the first table entry that matches `path` and has a handler, or NULL. */
const struct plain_path *plain_path_find(const struct api *a, struct str path);
