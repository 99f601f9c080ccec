/* Reads the findings that a team has accepted. docs/use/plan.md describes the file. This code does no I/O. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/codec/yaml_place.h"

/* The name has no extension, because `kubectl apply -f DIRECTORY` would take a YAML file for a manifest. */
#define ACCEPTED_FILE ".logship-accepted"
enum { ACCEPTED_BYTES_MAX = 256 << 10, ACCEPTED_IDS_MAX = 1000 };

/* One identifier of an entry. */
struct acceptance {
    struct str id, reason, until;
    bool covers_harm; /* Otherwise it no longer applies once the warning has become harm. */
    bool has_expired;
    struct yaml_place place;
    unsigned entry; /* The entry's position in its file, counted from 0. */
    struct acceptance *next;
};

struct accepted {
    struct arena *memory; /* The caller sets this. It holds the entries. */
    struct acceptance *first, *last;
    size_t count;
    const char *file; /* The file to which a user should add entries, or NULL. */
};

/* Adds the entries of a file. An entry expires when the day of its `until` has ended in UTC. */
MUST_CHECK int accepted_parse(struct accepted *a, const char *file, struct str text, int64_t now_s,
                              struct error *err);
/* Returns whether the entry applies to a consequence, regardless of its date. In its identifier, "*" stands for any
 * text. */
bool acceptance_matches(const struct acceptance *a, struct str id, bool is_harm);
size_t acceptance_line(const struct acceptance *a);
/* Appends the line that accepts these identifiers, which are an array, once it has been given a reason. */
void accepted_put_entry(struct mp harm, struct mp warnings, struct buf *out);
