/* Restricts the addresses that masters and nodes connect to on behalf of clients. */
#pragma once

/* Returns whether requests may be proxied to a pod or endpoint with this IP address. As in Kubernetes, this excludes
 * the machine itself and addresses that are meaningful only on it, such as link-local ones, because some of those serve
 * any local program without authentication. */
bool reach_allows(const char *ip);
