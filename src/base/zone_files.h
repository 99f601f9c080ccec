/* The system's database of time zones (tzdata). Blocks for one small file; any thread. */
#ifndef LOGSHIP_BASE_ZONE_FILES_H
#define LOGSHIP_BASE_ZONE_FILES_H

#include "base/buf.h"

/* Appends the file of this name, which must not lead out of the database. E_NOTFOUND: there is no such
 * zone. E_IO: there is no database. */
int zone_files_read(struct str name, struct buf *out);

#endif
