/* Turns a master's response into the result of an MCP tool. It does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

/* Assistants reject larger results, or lose the rest of their context to them. */
enum { MCP_RESULT_MAX = 48 * 1024 };

/* Appends the response as at most MCP_RESULT_MAX bytes of JSON, without the values of Secrets (conceal.h). If it does
 * not fit, long strings and lists are shortened, and a member `truncated` says so. */
int mcp_result_put(struct mp response, struct buf *json, struct error *err);
