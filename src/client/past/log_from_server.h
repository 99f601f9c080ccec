/* Prints the events that a master returns for GET /logship/log. */
#pragma once

#include "client/access.h"

struct log_server_query {
    struct access_options access;
    const char *since, *until, *kind, *name, *ns, *request;
    bool json, follow, lost;
};
int log_from_server(const struct log_server_query *q, struct error *err);
