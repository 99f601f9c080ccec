/* The MCP backend that queries a real cluster, with the user's kubeconfig. */
#pragma once

#include "client/access.h"
#include "client/mcp/tools.h"

/* Reads the kubeconfig and the credentials. It does not connect yet, so it succeeds while the cluster is down. */
MUST_CHECK int mcp_backend_open(const struct access_options *access, struct mcp_backend **out,
                                struct error *err);
void mcp_backend_close(struct mcp_backend *b);
