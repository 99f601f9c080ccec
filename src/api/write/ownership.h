/* The request side of field ownership (managedFields): the field manager's name, and the related query parameters. */
#pragma once

#include "api/server/request.h"
#include "kube/apply/managed.h"

/* Validates ?fieldManager and ?force. An apply requires a field manager, and no other patch may have ?force. On an
 * error, it sends the response and returns false. */
bool ownership_check(struct request *r, bool applies);
/* Returns the request's field manager, whose name is ?fieldManager or else the User-Agent up to its first slash. The
 * result points into the HTTP exchange. */
struct writer ownership_writer(struct request *r);
/* Appends the document with these managedFields. An empty buffer removes them. */
void ownership_put(struct mp doc, const struct buf *managed, struct buf *out);
/* Replaces `managed` with the managedFields of the admitted document. As in Kubernetes, invalid ones are dropped with a
 * warning, and `managed` stays unchanged. */
void ownership_take_admitted(struct request *r, struct mp doc, struct buf *managed);
