/* Declarations shared by the files that carry out an upgrade:
 *
 *   upgrade_members.c   asks the masters and nodes for their versions and their health
 *   stored_record.c     reads and writes the record of the upgrade
 *   upgrade_steps.c     restarts them, and waits until the cluster is healthy
 *   upgrade_run.c       checks, prints the plan, and takes the steps in order
 *   upgrade_confirm.c   confirms the upgrade */
#pragma once

#include "setup/upgrade/upgrade.h"
#include "setup/upgrade/upgrade_plan.h"

enum { UPGRADE_POLL_MS = 200 };

struct upgrade_node {
    struct cluster_process process;
    struct upgrade_member member;
    bool was_ready; /* The Node's condition Ready was true before its restart. */
};

struct upgrade {
    const struct upgrade_options *o;
    struct cluster_processes cluster;
    struct upgrade_member *masters; /* There is one for each of cluster.masters. */
    struct upgrade_record stored;
    struct upgrade_plan plan;
    struct buf baseline; /* The status whose problems are accepted, as msgpack. It may be empty. */
    /* The nodes that must restart, the numbers of those that cannot, and of those that run no agent of Logship. */
    struct upgrade_node *nodes;
    size_t node_count, nodes_left_out, foreign_nodes;
    /* With --ignore-check nodes, the names of the nodes that are down and will not be restarted, as a msgpack list. */
    struct buf down_nodes;
};

/* Prints a line at once, even into a pipe. */
void upgrade_say(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Prints the first few lines as warnings, and the number of the others. */
void upgrade_warn(struct str lines);
/* Returns the newest log format that all masters support. */
uint64_t upgrade_supported_format(const struct upgrade *u);

/* Lists the masters and reads the record. upgrade_close must follow, even after an error. */
MUST_CHECK int upgrade_open(struct upgrade *u, const struct upgrade_options *o, struct error *err);
void upgrade_close(struct upgrade *u);
/* Fetches the status and asks every master. Returns E_BUSY unless all answer, and all except `spared` are ready.
 * `spared` may be NULL. */
MUST_CHECK int upgrade_read_masters(struct upgrade *u, const struct upgrade_member *spared,
                                    struct error *err);
void upgrade_read_node(struct upgrade *u, struct upgrade_member *m);
/* Fills in u->nodes. Each node that cannot run the target is described in `obstacles` with one line. Returns E_BUSY if
 * one of them is probably just restarting. */
MUST_CHECK int upgrade_list_nodes(struct upgrade *u, struct buf *obstacles, struct error *err);
/* Appends a line for each node whose agent is known not to run the version with this name yet. */
MUST_CHECK int upgrade_list_older_nodes(struct upgrade *u, const char *version, struct buf *lines,
                                        struct error *err);
/* Asks the process to restart with the target. Returns E_CONFLICT for a refusal that will last, and otherwise 0 or
 * E_BUSY. */
MUST_CHECK int upgrade_ask_restart(struct upgrade *u, struct upgrade_member *m, bool is_dry_run,
                                   struct error *err);

/* Reads the record, and then the cluster's status again, so that the status is not older than the record. */
MUST_CHECK int upgrade_read_record(struct upgrade *u, struct upgrade_record *out,
                                   struct error *err);
MUST_CHECK int stored_record_read(struct session *s, struct upgrade_record *out, struct error *err);
/* Creates the record, or updates it if `exists` is set. */
MUST_CHECK int stored_record_write(struct session *s, const struct upgrade_record *r, bool exists,
                                   struct error *err);
MUST_CHECK int stored_record_delete(struct session *s, struct error *err);

/* Returns the master that a rollback restarts although it is not ready, or NULL. */
const struct upgrade_member *upgrade_find_spared(const struct upgrade *u);
/* Waits until the cluster has been healthy for `pause_ms`. */
MUST_CHECK int upgrade_await_health(struct upgrade *u, uint64_t pause_ms, struct error *err);
/* These functions restart processes, and wait until they run the target in a healthy cluster. */
MUST_CHECK int upgrade_restart_master(struct upgrade *u, struct upgrade_member *m,
                                      struct error *err);
MUST_CHECK int upgrade_restart_nodes(struct upgrade *u, struct upgrade_node *nodes, size_t count,
                                     struct error *err);
