/* Reads the paths of changed fields, as kube/apply/difference.h writes them. These functions do no I/O. */
#pragma once

#include "base/str.h"

/* Removes the first key from a path, with the subscripts of lists before it. Returns false if there is none. */
bool path_next_key(struct str *rest, struct str *key);
/* Returns the place, from 1 on, of the first of these fields that the path leads through, or 0. `fields` may be NULL,
 * and "|" separates them. A field is one or more whole keys, as "containers.env" is in "spec.containers[name=a].env".
 * A key with dots, such as that of a label, is known by its part before the first dot. */
unsigned path_find(struct str path, const char *fields);
static inline bool path_has(struct str path, const char *fields)
{
    return path_find(path, fields);
}
/* Returns the name of the container that the path leads into, or an empty string. */
struct str path_container(struct str path);
/* Returns the name of the variable in a path, or else its last key. */
struct str key_of_path(struct str path);
/* Returns whether a list of paths, one per line, has this path, or one above or below it. */
bool paths_overlap(struct str paths, struct str path);
