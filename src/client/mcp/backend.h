/* The MCP backend that queries a real cluster, with the user's kubeconfig. */
#pragma once

#include "client/mcp/tools.h"
#include "client/session.h"

/* It sends no request yet, so the server starts while the cluster is down. The session must outlive the backend. */
struct mcp_backend *mcp_backend_new(struct session *session);
void mcp_backend_free(struct mcp_backend *b);
