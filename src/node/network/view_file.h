/* Saves the node's view of the cluster network to a file and loads it again, so that a node that starts while the
 * masters are down still has its last known state. */
#pragma once

#include "node/network/view/view.h"

/* Fills a new view from the file. A damaged file is treated like a missing one, and the masters then send a full
 * sync. */
void view_file_read(const char *path, struct view *v);
/* Fills a new view from the contents of a view file. `path` is used only in the log message about damaged contents. */
void view_file_parse(struct str bytes, const char *path, struct view *v);
/* Appends the view in its file format. Appends nothing if the view has never been synced from the masters. */
void view_file_put(const struct view *v, struct buf *out);
