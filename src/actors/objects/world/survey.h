/* Folds a long log quickly by leaving out what later events make needless: all events of objects that are gone, and
 * bodies and statuses that were replaced. The log is read twice: first the survey sees every entry, then the world
 * folds the few that are left. It ends in the same state as after a fold of all; the states between are none that the
 * cluster ever had. Pure.
 *
 * Only the documents of folded events are checked, and no callers: checksums and the hash chain protect the rest.
 *
 * Memory: some 200 bytes for each object that exists, and a bit for each event and entry. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_SURVEY_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_SURVEY_H

#include "actors/objects/world/picks.h"
#include "actors/objects/world/sightings.h"
#include "actors/objects/world/world.h"

struct survey;

/* The world has no subscribers, and nobody looks at it until survey_end. After an error it can only be freed. */
struct survey *survey_begin(struct world *w);
/* Each entry behind the world's, in order; frees it. */
int survey_see(struct survey *s, uint64_t index, struct sightings *entry, struct error *err);
void survey_choose(struct survey *s); /* after the last one */
/* The first entry from this index on that has to be folded; 0: none. Any thread, while the entries are folded. */
uint64_t survey_next_needed(const struct survey *s, uint64_t index);
/* What has to be folded of such an entry. Any thread, too. */
int survey_pick(const struct survey *s, struct picks **out, struct str entry, struct error *err);
void survey_fold(struct survey *s, struct picks *entry); /* each of these, in order; frees it */
void survey_end(struct survey *s);                       /* frees it */

#endif
