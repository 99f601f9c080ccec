/* Finds and deletes the files that `logship init` and `join` and their services have created. Files are recognized by
 * name, so everything that a user has put next to them is kept. No deletion follows a symbolic link or enters a mount
 * below the config directory or the directory of the master or the node. The functions block. */
#pragma once

#include "setup/machine/machine.h"

/* All paths are interned strings. */
struct reset_files {
    const char *node_dir; /* The node's directory, or NULL if the machine has none. */
    /* The directories with the data of masters, including former ones. */
    struct option_list master_dirs;
    /* The trees to delete, in an order that lets an interrupted reset be repeated: data, keys, options. */
    struct option_list doomed;
    struct option_list emptied; /* The directories to remove afterwards if they are empty. */
    struct option_list kept;    /* The entries of those directories that are not Logship's. */
    struct option_list volumes; /* The local persistent volumes among the doomed files. */
};
void reset_files_find(const struct machine *m, struct reset_files *out);
void reset_files_free(struct reset_files *f);
/* Deletes the files. A tree that contains a mount is deleted around it, and the mount point is added to f->kept. */
int reset_files_delete(struct reset_files *f, struct error *err);
/* Returns the directory in which the options place the data of the master or the node, or NULL if they name none. */
const char *reset_files_data_dir(const struct machine *m);
/* Returns whether a master creates an entry with this name in its data directory. */
bool reset_files_is_masters(const char *name);
