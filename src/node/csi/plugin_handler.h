/* Receives the plugins of another type than CSI, which register through the same sockets (registry.c). */
#pragma once

#include "base/error.h"

#include <stddef.h>

/* What a plugin says about itself. */
struct plugin_description {
    const char *socket; /* The socket in plugins_registry, which identifies the plugin. */
    const char *name, *endpoint;
    char *const *versions;
    size_t version_count;
};

/* The callbacks run on any thread, one at a time, and must not call csi_* functions. */
struct plugin_handler {
    const char *type; /* The type of plugin, such as "DRAPlugin", or NULL for no handler. */
    /* `enter` validates the name and the endpoint. Otherwise they follow the rules for CSI drivers. */
    bool validates;
    /* Accepts the plugin, or returns E_INVALID with a reason that is sent to the plugin. */
    int (*enter)(void *ctx, const struct plugin_description *plugin, struct error *err);
    /* Reports that the socket of an accepted plugin was removed or replaced. It may be NULL. */
    void (*leave)(void *ctx, const char *name, const char *socket);
    void *ctx;
};

/* Returns whether something listens on the socket. A plugin that was killed leaves its socket file behind. */
bool plugin_socket_is_alive(const char *path);
