/* What a survey (fast_replay.h) has to know of the events of one entry. Decoding costs more than the survey's own work, and
 * needs nothing but the entry, so any thread can do it. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_ENTRY_SUMMARY_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_ENTRY_SUMMARY_H

#include "actors/objects/fold/fold.h"

struct event_summary {
    const struct kind *kind;
    const char *ns, *name; /* in the entry's bytes; ns is NULL for a kind without namespaces */
    uint32_t ns_len, name_len;
    uint64_t hash; /* of namespace and name */
    struct request_id request;
    uint8_t type;              /* enum event_type */
    uint8_t changes, replaces; /* as in struct fold_effect */
};

struct entry_summary {
    struct entry_head head;
    struct event_summary *events; /* head.event_count of them */
};

/* The bytes must stay until the result is freed. Errors are those of entry_read; documents are not checked. */
int entry_summary_read(struct entry_summary **out, struct str entry, struct error *err);
void entry_summary_free(struct entry_summary *s);

#endif
