/* Removes the values of Secrets from a master's response. Masters also hide them on request (HIDE_SECRETS_HEADER), but
 * older ones ignore that request, and none hides the copies in annotations and other objects. It does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Appends a copy of the response as msgpack. It hides the values and annotations of Secrets, of Secret manifests that
 * other objects embed, and of the ConfigMaps in which Helm stores releases. Keys and authors stay visible. It also
 * omits managedFields and kubectl's last-applied-configuration annotation. */
void mcp_conceal(struct mp response, struct buf *out);
