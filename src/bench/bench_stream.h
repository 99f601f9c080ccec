/* Helpers for connecting to the cluster under test and splitting its watch streams into lines. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

struct bench_target;
struct http_client;
struct uv_loop_s;

struct http_client *bench_connect(struct uv_loop_s *loop, const struct bench_target *t);

/* Adds received bytes to `kept`, and calls `each` for every line that is now complete. An incomplete last line stays in
 * `kept` until the rest of it arrives. */
void bench_lines(struct buf *kept, const void *bytes, size_t n,
                 void (*each)(void *ctx, struct str line), void *ctx);
