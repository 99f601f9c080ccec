/* Shared by watch_clients.c, which opens the watches, and checks/watches.c, which checks their
 * events. */
#pragma once

#include "clients/api_client.h"

struct watcher {
    struct api_client client;
    unsigned number;
    const struct kind *kind;
    const char *path;
    istr ns;
    char *name;  /* NULL: any */
    uint64_t at; /* all events up to this revision were received; 0: none */
    struct http_call *call;
    int http;
    bool initial, slow, paused, moves;
    char *held;               /* the event that LIE_WATCH_SWAPS delays */
    struct buf line, objects; /* objects: received for sendInitialEvents so far */
    uint32_t object_count;
};

bool watcher_wants(const struct watcher *w, const struct fact *f);
/* Checks one line of the stream. */
void watcher_receive_line(struct watcher *w, const char *json, size_t n);
