/* Describes the runtime's effective settings for /configz. */
#pragma once

#include "node/runtime/runtime.h"

/* Appends a msgpack map with the fields of a KubeletConfiguration that the runtime decides. */
void runtime_put_settings(const struct runtime *r, struct buf *out);
