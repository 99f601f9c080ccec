/* Gives a file or directory a second path while containers use it. The entry is moved and leaves a symbolic link
 * behind, or is bind-mounted if it cannot be moved. The functions block. */
#pragma once

#include "base/error.h"

/* Renames `from` to `to` and makes `from` a symbolic link to `target`, in one atomic step. Open files and the mounts of
 * containers are not affected. It fails if `to` exists or is on another mount. */
int relocate_move(const char *from, const char *to, const char *target, struct error *err);
/* Undoes relocate_move. A path that is not a link to an existing entry is ignored. */
int relocate_move_back(const char *path, struct error *err);
/* Returns the target of the symbolic link at `path`, or a copy of `path` if it is not a link. The caller frees the
 * result with mem_free. */
char *relocate_resolve(const char *path);
/* Removes the link at `path` if its target has been deleted, so that the entry can be created again. */
void relocate_drop_broken_link(const char *path);

/* Bind-mounts `from`, without the mounts below it, at `to`. Anything that was at `to` is deleted. */
int relocate_bind(const char *from, const char *to, struct error *err);
/* Makes `to` show the same entry as `from`, unless it already does. If `may_move` is set, moving is preferred, because
 * a container sees a later mount only if it has asked for mount propagation. Anything else at `to` is deleted. */
int relocate_expose(const char *from, const char *to, bool may_move, struct error *err);
