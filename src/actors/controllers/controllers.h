/* The controllers: each compares what users want with what there is, and sends commands about the
 * difference. controllers.c lists them. The rest of this page is for authors of a new one.
 *
 * Which one to copy
 *   deployment/ is the model. A reconciler (common/reconciler.h) has the queue, the retries and the
 *   change of leaders; an index (common/dependents.h) knows which objects belong to which owner. For
 *   each owner that may need work the controller reads the state, lets a pure function decide, and
 *   sends commands about the difference. If there is none, it writes the status.
 *   Smaller ones leave parts out: ttl_after_finished.c handles one object at a time and has no
 *   state; volume_protection.c has an index of its own kind.
 *   endpoints/ and quota.c pause between two writes of an object (work_queue.pause_ms).
 * A controller is one file, or a folder if it needs more than three. It is named in
 * common/controller.h and in controllers.c.
 *
 * Those that are no reconcilers
 *   A reconciler's queue holds names of objects, and an object waits for the answers to all its
 *   commands. Three controllers need something else, and have `start` and `stop` of their own:
 *   replicaset/         A set has thousands of pods. It goes on creating and deleting them, and
 *                       writing its status, while earlier commands are in flight.
 *   garbage_collector/  Its queue holds uids of owners, which mostly exist no more, and it waits for
 *                       the commands about each dependent, which may have several owners.
 *   event_expiry.c      It has one ring of all Events in the order of their writes, and looks at its
 *                       head only. A queue of names would search all that wait for those that are due.
 *
 * How it learns of changes
 *   Controllers exist on the leader only: a master starts them when it takes the lead, with an index
 *   built from the world, and stops them when it has lost it. `changed` is called for every change of
 *   every object, in order, with the versions before and after. It must be quick: it adds names to
 *   the work queue or updates an index, and sends nothing. A new leader does not know what is
 *   unfinished: `add_all` adds every object that may need work. `restored` builds the index anew: at
 *   the start, and after the world was replaced. Pods are too many for that: a controller that keeps
 *   any sets `takes_pods` and gets them after it through `changed`, without a version before.
 *
 * How it acts
 *   On the leader only, in its turn. It reads the world (actors/objects/world/world.h) and never writes it:
 *   it sends commands (common/commands.h), which may be refused. It does not remember what it
 *   tried: after the answer it compares again, and sends again what is still different. If an
 *   object must not have changed since it was read, use command_on_version.
 *   A run of the simulation must be repeatable from its seed. So no command may depend on the order
 *   of a hash table (base/map.h), and time and random numbers come from the host. Each turn is
 *   bounded (controller_budget).
 *
 * When an index of its own is worth it
 *   By default a controller looks objects up when it needs them: world_get for one, world_first and
 *   world_next for a kind in a namespace. It keeps an index only if a frequent change (of pods,
 *   nodes or endpoint slices) would make it pass over all pods of a namespace each time. An index
 *   costs memory, and a new leader has to build it first. What one version of an object added to it must
 *   be removed when the next version comes. common/selector_index.h finds the selectors that
 *   may match a pod.
 *
 * How it is tested
 *   Each controller has a test in tests/unit/actors/controllers, which runs all controllers in virtual
 *   time (tests/unit/actors/fixture.h): it creates objects, lets time pass and checks the result;
 *   fixture_close replays the log and compares. The build finds new tests; `scripts/test actors/replicaset`
 *   runs one. The simulation (tests/sim) runs the controllers under faults.
 *
 * Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_CONTROLLERS_H
#define LOGSHIP_ACTORS_CONTROLLERS_CONTROLLERS_H

#include "actors/controllers/common/controller.h"

struct controllers;
/* times NULL: the defaults.
 *
 * selection: which controllers run, in the syntax of kube-controller-manager's --controllers: "*" is
 * all, "NAME" one, "-NAME" not this one, separated by commas. NULL: all. So somebody else's controller
 * can do a kind's work. Those that a cluster cannot be without run unless "-NAME" takes them away
 * (struct controller). */
struct controllers *controllers_new(struct system *s, const struct controller_times *times,
                                    const char *selection);
void controllers_start(struct controllers *c);
/* Call it only when all commands have been answered: see system_is_idle, or after system_free. */
void controllers_stop(struct controllers *c);
void controllers_free(struct controllers *c); /* stops them, too; before the world is freed */
/* "-scheduler" is in the selection: somebody else places the pods. */
bool controllers_leave_scheduling(const struct controllers *c);
/* Returns whether this --controllers list runs the controller that creates default service accounts. */
bool controllers_create_accounts(const char *selection);
/* The first name in the selection that is no controller's, or {0}. Then the names that there are are
 * appended to `known`. */
struct str controllers_unknown(const char *selection, struct buf *known);

/* Appends the figures of their work queues, under Kubernetes' names (base/metric_text.h). */
void controllers_put_metrics(const struct controllers *c, struct buf *out);

/* A heartbeat of a node's agent. */
void controllers_node_heartbeat(struct controllers *c, istr node, uint64_t now_ms);
/* Counts the ready nodes that this leader has not heard of yet, and appends the first names. */
size_t controllers_awaited_nodes(const struct controllers *c, struct buf *names);
/* Masters that do not answer: bit k for the master at system_options.api_addresses[k]. Pods are no
 * longer led to them. */
void controllers_set_masters_gone(struct controllers *c, uint32_t gone);
/* The issuer's keys or certificates have changed, or system_options.api_addresses. */
void controllers_look_again(struct controllers *c);

#endif
