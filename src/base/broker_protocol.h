/* The protocol between a confined master (file_calls.h) and its file broker (master/broker/broker.h). Each call has a
 * connection of its own on a Unix stream socket. After an upgrade of the package, the two may differ in version. */
#pragma once

#include "base/buf.h"

#include <errno.h>
#include <stdint.h>
#include <sys/stat.h>

enum {
    BROKER_VERSION = 1,
    BROKER_BODY_MAX = 128 << 20,
    /* The errno of a call that the broker's rules forbid, and that of a call that got no reply. */
    BROKER_REFUSED = EKEYREJECTED,
    BROKER_UNREACHABLE = ECOMM,
};

enum broker_call {
    BROKER_STAT, /* The reply has `status`. */
    BROKER_READ, /* The reply has a descriptor. */
    BROKER_APPEND, /* The reply has a descriptor for appending and reading. A missing file is created. */
    BROKER_REPLACE, /* The body is the new content. */
    BROKER_ROTATE, /* The body is the path to which the file is renamed. An empty file takes its place. */
    BROKER_REMOVE,
    BROKER_MAKE_DIR,
    BROKER_REMOVE_DIR,
    BROKER_SYNC_DIR,
    BROKER_OPEN_DIR, /* This only checks that the directory can be listed. */
    BROKER_LIST,     /* The reply's body has the names, each followed by a NUL. */
    BROKER_SPACE,    /* The reply has `free_bytes` and `total_bytes`. */
    BROKER_CALL_COUNT,
};

/* The path and the body follow. */
struct broker_request {
    uint32_t version, call, mode, is_durable, path_bytes, body_bytes;
};

/* The body follows. For BROKER_REFUSED, it is the reason. */
struct broker_reply {
    int32_t error;
    uint32_t body_bytes;
    uint64_t free_bytes, total_bytes;
    struct stat status;
};

/* These functions block, and return false if the connection ends early. */
bool broker_send(int socket, const void *bytes, size_t n);
bool broker_receive(int socket, void *bytes, size_t n);
/* Appends n bytes and a NUL that is not counted. */
bool broker_receive_body(int socket, size_t n, struct buf *out);
/* A reply carries the descriptor `fd`, unless that is -1. */
bool broker_send_reply(int socket, const struct broker_reply *reply, int fd);
bool broker_receive_reply(int socket, struct broker_reply *reply, int *fd);
