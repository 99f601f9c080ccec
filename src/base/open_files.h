/* Manages the limit on this process's open files. Each connection uses a file descriptor, and clients must not use up
 * the descriptors that the process needs for its own files. */
#pragma once

/* Raises the soft limit on open files to the hard limit, and returns that limit. */
unsigned open_files_raise(void);
/* Returns how many file descriptors may be used for connections. */
unsigned open_files_for_connections(void);
/* Returns whether a connection that received this descriptor may stay open. The kernel assigns the lowest free number
 * to a new file, so the descriptor shows how many files are open. */
bool open_files_allow_connection(int fd);
