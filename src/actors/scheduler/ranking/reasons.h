/* Counts the reasons why nodes cannot take a pod, and formats them in Kubernetes' wording. */
#pragma once

#include "base/buf.h"

#include <stdint.h>

enum { REASONS_MAX = 32, REASON_TEXT = 400 };

/* The distinct reasons and the number of nodes for each. Once there are REASONS_MAX, a new reason replaces the rarest
 * one if it applies to more nodes, and is dropped otherwise. A zeroed struct is empty. */
struct reasons {
    char text[REASONS_MAX][REASON_TEXT];
    uint32_t count[REASONS_MAX];
    unsigned n;
};

/* Records a reason for one node. */
void reasons_add(struct reasons *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Records the same reason for several nodes. */
void reasons_add_nodes(struct reasons *r, uint32_t nodes, const char *text);
/* Appends a message such as "0/5 nodes are available: 2 node(s) were unschedulable, 3 Insufficient cpu." */
void reasons_put(const struct reasons *r, uint32_t nodes, struct buf *out);
