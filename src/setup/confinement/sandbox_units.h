/* Writes the texts of the units that complete logship-master.service. They are made at each start, so they fit the
 * options and the program's path, and also exist where only that one unit is linked. This code does no I/O. */
#pragma once

#include "base/buf.h"

#define SANDBOX_MASTER_UNIT "logship-master.service"
#define SANDBOX_BROKER_NAME "logship-file-broker"
#define SANDBOX_BROKER_DIR  "/run/" SANDBOX_BROKER_NAME /* The master's unit names it too. */
#define SANDBOX_UNIT_DIR    "/run/systemd/system"
#define SANDBOX_DROP_IN_DIR SANDBOX_UNIT_DIR "/" SANDBOX_MASTER_UNIT ".d"
#define SANDBOX_DROP_IN     SANDBOX_DROP_IN_DIR "/50-paths.conf"

void sandbox_put_broker_socket(struct buf *out, const char *broker_dir);
void sandbox_put_broker_service(struct buf *out, const char *broker_dir, const char *program,
                                const char *working_dir);

/* Returns whether the unit alone hides this absolute path from the master, or lets the master write to it. */
bool sandbox_hides(const char *path);
bool sandbox_may_write(const char *path);
/* These functions add a line to a drop-in. The first covers a directory that the master could not pass with an empty
 * one, and the second mounts `source` at `target`, also below such a cover. */
void sandbox_put_cover(struct buf *drop_in, const char *dir);
void sandbox_put_mount(struct buf *drop_in, const char *source, const char *target, bool may_write);
