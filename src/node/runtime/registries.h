/* Parses a node's registries.yaml, which lists the mirrors, CAs and passwords of image registries, and translates it
 * for containerd. The format is a subset of that of k3s. This module does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

/* The first line of every hosts.toml that the agent generates. */
#define REGISTRIES_MARK "# Written by logship from registries.yaml. Changes are overwritten.\n"

enum { REGISTRY_MIRRORS_MAX = 16 };

/* A server that is asked for the images of a registry. Its strings point into the parsed file. */
struct registry_host {
    struct str scheme, host, path; /* The path is empty or starts with a slash. */
    struct mp auth, tls;           /* The settings from `configs`, or MP_END. */
    bool is_mirror;
};

/* The servers for one registry, in the order in which they are tried. */
struct registry_route {
    struct registry_host hosts[REGISTRY_MIRRORS_MAX + 1];
    unsigned count;
};

/* Parses and checks the text of the file, and appends it to `out` as msgpack. An error never quotes a password. */
MUST_CHECK int registries_parse(struct str text, struct buf *out, struct error *err);
/* Finds the servers for a registry such as "docker.io" in a parsed file, which may be MP_END. */
void registries_route(struct mp file, struct str registry, struct registry_route *out);
/* Appends containerd's hosts.toml for a route, or nothing if containerd's defaults suffice. It contains no password.
 * Relative file names are resolved against `dir`. */
void registries_put_hosts(const struct registry_route *route, const char *dir, struct buf *out);
