/* Protobuf bodies of Kubernetes: the magic "k8s\0", then an Unknown envelope with the object in it.
 * Requests are decoded to the same documents as JSON, answers are encoded, both by the field
 * numbers in the schema. Input is not trusted: depth and size are bounded, and every length is
 * checked. */
#ifndef LOGSHIP_KUBE_PROTOBUF_PROTOBUF_H
#define LOGSHIP_KUBE_PROTOBUF_PROTOBUF_H

#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Appends the object as msgpack, with apiVersion and kind. If `type` is NULL, the envelope's
 * apiVersion and kind say which one it is. On failure out is unchanged. */
int protobuf_decode(struct str bytes, const struct type *type, struct buf *out, struct error *err);
/* Appends the envelope with the document, which must have apiVersion and kind: an object, a list,
 * or their metadata alone. False: protobuf has no message for it, as for custom kinds and
 * tables. */
bool protobuf_encode(struct mp doc, struct buf *out);
/* Appends the watch event {type, object} as a frame: the length in four bytes, then the message. */
bool protobuf_encode_event(struct mp event, struct buf *out);

#endif
