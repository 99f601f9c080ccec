/* Handles the JSON-RPC 2.0 messages of the Model Context Protocol. The server keeps no state between messages, so it
 * serves both the revisions that start with `initialize` and those in which every request names its version. This code
 * does no I/O itself. */
#pragma once

#include "client/mcp/tools.h"

enum { MCP_MESSAGE_MAX = 1 << 20 };

/* Handles one line of input. Appends the response as one line, or nothing if the message needs no response. */
void mcp_handle_line(struct mcp_backend *b, struct str line, struct buf *out);
