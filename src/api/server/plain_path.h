/* Paths that are no resources: health, OpenAPI, and all of /logship. api/plain_paths.c has their table. */
#ifndef LOGSHIP_API_SERVER_PLAIN_PATH_H
#define LOGSHIP_API_SERVER_PLAIN_PATH_H

#include "api/server/api_options.h"
#include "base/str.h"

struct api;

/* The questions about the past that one handler of the master answers. */
enum master_question {
    QUESTION_UNKNOWN,
    QUESTION_ACTIVITY,
    QUESTION_BISECT,
    QUESTION_BLAME,
    QUESTION_CHANGES,
    QUESTION_DIFF,
    QUESTION_WHAT_BROKE,
    QUESTION_OUTAGES,
    QUESTION_UNDO,
    QUESTION_WHY,
    QUESTION_ACCESS,
    QUESTION_TRAIL,
    QUESTION_SEARCH,
    QUESTIONS
};

struct plain_path {
    const char
        *path; /* one that ends in a slash stands for everything below it, too; NULL ends a table */
    request_handler *serve;
    enum master_handler
        by_master; /* instead of `serve`; without that handler the path does not exist */
    enum master_question question; /* for MASTER_QUESTION */
    const char *params;            /* of that question, each between spaces */
    bool open;                     /* also for clients that are not authenticated */
    bool
        checks_permissions; /* the handler shows what the client may list: no right on the path is needed */
    bool takes_body;           /* if it is open: a small one from them, too */
    bool shows_objects;        /* refused while this master does not serve its state */
    bool streams;              /* the answer goes on for long, and does not begin with a list */
    bool has_past;             /* also below /logship/at/MOMENT */
    bool reads_past;           /* who asks is recorded (api/auth/access_events.h) */
    bool refuses_with_message; /* see plain_path_refuse */
};

request_handler *plain_path_handler(const struct api *a,
                                    const struct plain_path *p); /* NULL: it has none */
const struct plain_path *plain_path_find(const struct api *a, struct str path); /* or NULL */

#endif
