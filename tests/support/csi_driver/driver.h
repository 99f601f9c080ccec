/* A CSI driver for tests, with faults on demand (main.c says how it is used). Its volumes are directories and
 * loop devices in a store that the drivers of several nodes share.
 *
 * It reads and writes protobuf by field numbers and shares no definition with the agent, so a wrong number in
 * either shows. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/str.h"

enum status {
    DONE = 0,
    INVALID_ARGUMENT = 3,
    NOT_FOUND = 5,
    ALREADY_EXISTS = 6,
    RESOURCE_EXHAUSTED = 8,
    FAILED_PRECONDITION = 9,
    ABORTED = 10,
    OUT_OF_RANGE = 11,
    UNIMPLEMENTED = 12,
    INTERNAL = 13
};

struct settings {
    const char *store, *state, *node, *root;
    const char *name, *type, *version, *abilities, *zone, *limit, *attaches;
    char *endpoint;
};
extern struct settings settings;

struct call {
    struct str request;
    struct buf answer;
    struct arena *arena;
};

/* --- wire.c --- */

/* The index-th field with this number; p NULL: there is none. */
struct str field_at(struct str message, unsigned number, unsigned index);
static inline struct str field(struct str message, unsigned number)
{
    return field_at(message, number, 0);
}
uint64_t field_number(struct str message, unsigned number);
char *field_text(struct call *c, unsigned number);
struct str map_value(struct str message, unsigned number, const char *key);
void put_number(struct buf *b, unsigned number, uint64_t value);
void put_bytes(struct buf *b, unsigned number, struct str bytes);
void put_message(struct buf *b, unsigned number, struct buf *message); /* frees the message */
void put_entry(struct buf *b, unsigned number, const char *key, const char *value);

/* --- store.c --- */

char *text_of(struct call *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
char *id_of(struct call *c, const char *prefix, struct str name);
/* STORE/KIND/ID/file. Kinds: volumes, snapshots. */
char *stored(struct call *c, const char *kind, const char *id, const char *file);
bool is_stored(struct call *c, const char *kind, const char *id);
char *load(struct call *c, const char *path); /* "" if there is no such file */
void save(const char *path, const char *text);
size_t count_files(const char *pattern);
bool run(const char *const *argv, struct buf *output);
void note(const char *format, ...)
    __attribute__((format(printf, 1, 2))); /* a line in STATE/calls */
void put_topology(struct buf *b, unsigned number);

/* --- controller.c, node.c --- */

struct method {
    const char *name;
    enum status (*run)(struct call *c);
    /* How its request is written into STATE/calls: words NUMBER, a letter and a name. t: text, n: number, m: map,
     * a: access, s: size. Those that end with ! must be there. */
    const char *fields;
};
extern const struct method controller_methods[], node_methods[]; /* each ends with an empty one */
