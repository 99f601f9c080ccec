/* Tells people what this node does not serve: in the log, in an Event about each object, and in a text
 * for a condition of the Node, which `logship status` shows. */
#ifndef LOGSHIP_NODE_NETWORK_REPORT_REPORTER_H
#define LOGSHIP_NODE_NETWORK_REPORT_REPORTER_H

#include "node/network/report/notices.h"

#include <uv.h>

struct reporter;
struct node_api;

enum report_source { REPORT_PROXY, REPORT_POLICIES, REPORT_SOURCES };

/* All on the loop's thread. `api` must outlive the reporter; with NULL no Events are recorded. */
struct reporter *reporter_open(uv_loop_t *loop, istr node, struct node_api *api);
void reporter_close(
    struct reporter *r); /* The memory is freed when the loop has closed the handles. */

/* Replaces the notices of a source. Only new ones are logged. `r` may be NULL. */
void reporter_set(struct reporter *r, enum report_source source, const struct notices *notices);

/* Appends the text for the Node's condition, or nothing if all is served. For any thread. */
void reporter_put_summary(struct reporter *r, struct buf *out);

#endif
