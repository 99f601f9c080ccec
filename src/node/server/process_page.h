/* Serves the paths with which `logship upgrade` and `logship support-bundle` reach one process. A master and a node
 * agent share this code, and each authorizes the client first.
 *
 *   GET  /logship/process           The running version, the installed one, and the options.
 *   GET  /logship/process/log       The newest log lines of this run.
 *   GET  /logship/process/journal   The newest lines of Logship's systemd units on a node's machine.
 *   GET  /logship/process/machine   The machine's size and mounts, and the names and sizes of a master's files.
 *   POST /logship/process/restart?instance=ID&version=NAME[&dryRun=All]
 *
 * The last one restarts the process with the installed program, after that program has accepted the process's options.
 * The parameters repeat the response to a GET, so a repeated or late request restarts nothing. The response is 409 if
 * the restart is refused, with the reason "Busy" if it may be possible later. */
#pragma once

#include "net/http_server/http_server.h"
#include "node/host/own_process.h"

#include <uv.h>

struct process_call;

struct process_host {
    uv_loop_t *loop;
    const char *name;
    bool is_ready, reads_journal;
    /* The client is in the group system:masters, without impersonation. All but the first two paths need that. */
    bool serves_administrator;
    /* Makes the host's own checks, and begins the restart unless call->is_dry_run. It then calls process_call_finish
     * on the thread of `loop`, at once or later. If it is NULL, the process cannot be restarted. */
    void (*restart)(struct process_call *call);
    void *ctx;
};

struct process_call {
    struct process_host host;
    struct installed_program installed;
    bool is_dry_run;
    struct error err; /* The host's `restart` sets this to refuse. */

    /* Only process_page.c uses the remaining fields. */
    uv_work_t work;
    struct http_exchange *x; /* This is NULL once the client has disconnected. */
    enum { PROCESS_DESCRIBE, PROCESS_JOURNAL, PROCESS_MACHINE, PROCESS_RESTART } verb;
    char version[VERSION_TEXT];
    struct buf text;
};

/* `path` is the request's path from PROCESS_PATH on. */
void process_page_serve(struct http_exchange *x, struct str path, const struct process_host *host);
/* Responds, and frees the call. */
void process_call_finish(struct process_call *call);
