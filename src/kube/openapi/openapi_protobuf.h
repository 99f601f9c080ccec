/* Encodes an OpenAPI 2 document as gnostic's protobuf messages, which kubectl reads instead of JSON. This header is
 * internal to src/kube/openapi. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends the document as gnostic's message Document. Keys that have no protobuf field are omitted. */
void openapi_put_protobuf(struct mp document, struct buf *out);
