/* Field ownership (managedFields) in requests: the name of the writer, and the parameters. */
#ifndef LOGSHIP_API_WRITE_OWNERSHIP_H
#define LOGSHIP_API_WRITE_OWNERSHIP_H

#include "api/server/request.h"
#include "kube/apply/managed.h"

/* ?fieldManager must be a valid name. An apply needs it, and only an apply may have ?force. False:
 * answered. */
bool ownership_check(struct request *r, bool applies);
/* The request's writer: ?fieldManager, or the first word of its User-Agent. Refers to the
 * exchange. */
struct writer ownership_writer(struct request *r);
/* Appends the document with these managedFields; an empty buffer removes them. */
void ownership_put(struct mp doc, const struct buf *managed, struct buf *out);
/* Replaces `managed` by the managedFields of the admitted document. As in Kubernetes, invalid ones are dropped with a
 * warning, and those from before stay. */
void ownership_take_admitted(struct request *r, struct mp doc, struct buf *managed);

#endif
