/* Removes files that hold copies of the log's values. */
#pragma once

/* Deletes and overwrites the file, if it exists. */
void store_discard(const char *path);
