/* The thread that answers questions about the past, one after the other. It runs at a low priority: the
 * cluster comes first. */
#ifndef LOGSHIP_HISTORY_QUERY_PAST_THREAD_H
#define LOGSHIP_HISTORY_QUERY_PAST_THREAD_H

#include "base/error.h"

struct past_log;
struct past_thread;
struct store;

/* Runs until the process ends. In between it keeps the index of the log in `index_dir`. */
struct past_thread *past_thread_start(struct store *store, const char *index_dir);

struct past_task {
    struct past_task *next;
    void (*run)(struct past_task *t, struct past_log *log); /* on the thread; may free the task */
};
/* Any thread. E_BUSY: too many questions wait. */
int past_thread_post(struct past_thread *p, struct past_task *t);

#endif
