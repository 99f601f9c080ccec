/* What a survey (survey.h) has to know of the events of one entry. Decoding costs more than the survey's own work, and
 * needs nothing but the entry, so any thread can do it. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_SIGHTINGS_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_SIGHTINGS_H

#include "actors/objects/fold/fold.h"

struct sighting {
    const struct kind *kind;
    const char *ns, *name; /* in the entry's bytes; ns is NULL for a kind without namespaces */
    uint32_t ns_len, name_len;
    uint64_t hash; /* of namespace and name */
    struct request_id request;
    uint8_t type;              /* enum event_type */
    uint8_t changes, replaces; /* as in struct fold_effect */
};

struct sightings {
    struct entry_head head;
    struct sighting *events; /* head.event_count of them */
};

/* The bytes must stay until the result is freed. Errors are those of entry_read; documents are not checked. */
int sightings_read(struct sightings **out, struct str entry, struct error *err);
void sightings_free(struct sightings *s);

#endif
