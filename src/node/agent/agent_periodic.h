/* The work that the agent's timer starts, apart from that for the network, volumes and devices. */
#pragma once

#include "node/agent/agent.h"

/* Starts a job that detects exited containers and lost sandboxes, and checks the runtime's health, if either is due
 * (agent_poll.c). */
void agent_poll(struct agent *a);
void agent_poll_close(struct agent *a);
/* Starts a housekeeping job, unless one is already running (agent_housekeeping.c). */
void agent_housekeeping(struct agent *a);
/* Renews the certificate of the node's server, or reports in the Node's status that an operator must renew it
 * (agent_certificate.c). */
void agent_certificate_check(struct agent *a);
/* Removes the leftovers of unknown pods (agent_orphans.c). It is called periodically, and acts only after the masters
 * have sent all pods on the current connection. */
void agent_remove_orphans(struct agent *a);
/* Starts measuring the pods' disk usage if that is due (agent_disks.c). It is called periodically. */
void agent_measure_disks(struct agent *a);
/* Updates the Node's conditions about lasting failures (agent_failures.c). It is called periodically. */
void agent_report_failures(struct agent *a);
/* Reports it in the Node's status if another program has been installed (agent_process.c). */
void agent_watch_program(struct agent *a);
