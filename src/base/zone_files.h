/* Reads the system's time zone database (tzdata). A call blocks while it reads one small file, and any thread may make
 * it. */
#pragma once

#include "base/buf.h"

/* Appends the file of the named time zone to `out`. The caller must ensure that the name does not lead outside the
 * database directory. Returns E_NOTFOUND if the zone does not exist, and E_IO if the database is not installed. */
MUST_CHECK int zone_files_read(struct str name, struct buf *out);
