/* Time zones of the IANA database: how far a zone's clocks are from UTC at any time.
 *
 * glibc knows time zones only through the process's environment, which threads share. So this parses
 * the database's compiled files itself (RFC 8536). A zone never changes after it was read. */
#ifndef LOGSHIP_PROTO_SCALAR_TIME_ZONE_H
#define LOGSHIP_PROTO_SCALAR_TIME_ZONE_H

#include "base/buf.h"
#include "base/error.h"

struct time_zone; /* NULL: UTC */

/* Where the files come from. A program sets it before it starts threads: see base/zone_files.h. */
extern int (*time_zone_database)(struct str name, struct buf *out);

/* The zone of this name, such as "Europe/Berlin", from that database. E_NOTFOUND: there is none. Any
 * thread. */
int time_zone_load(struct str name, struct time_zone **out, struct error *err);
void time_zone_free(struct time_zone *z);
/* The content of a zone's file. Pure. */
int time_zone_parse(struct str bytes, struct time_zone **out, struct error *err);

/* Seconds to add to UTC. */
int32_t time_zone_offset(const struct time_zone *z, int64_t unix_s);
/* The Unix time at which the zone's clocks show `local_s`, counted like Unix time. If they show it
 * twice or never because the clocks are changed, it is the time that Go's time.Date gives. */
int64_t time_zone_to_unix(const struct time_zone *z, int64_t local_s);

#endif
