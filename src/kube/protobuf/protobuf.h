/* Decodes and encodes Kubernetes protobuf bodies, which consist of the magic bytes "k8s\0" followed by a
 * runtime.Unknown envelope that holds the object. Requests are decoded into the same documents as JSON requests, and
 * responses are encoded from documents. Both directions use the field numbers in the schema. The input is untrusted, so
 * its depth and size are bounded and every length is checked. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Decodes a body and appends the object as msgpack, including apiVersion and kind. If `type` is NULL, the apiVersion
 * and kind in the envelope determine the type. On failure, `out` is unchanged. */
MUST_CHECK int protobuf_decode(struct str bytes, const struct type *type, struct buf *out,
                               struct error *err);
/* Encodes a document in its envelope and appends it. The document must have apiVersion and kind, and may be an object,
 * a list, or the metadata-only form of either. Returns false if there is no protobuf message for it, as is the case for
 * custom resources and Tables. */
bool protobuf_encode(struct mp doc, struct buf *out);
/* Appends the watch event {type, object} as a frame, which is a 4-byte length followed by the message. Returns false if
 * there is no protobuf message for the object. */
bool protobuf_encode_event(struct mp event, struct buf *out);
