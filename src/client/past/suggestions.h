/* Makes the commands that the output suggests name their cluster. A revision means something else in every cluster, so
 * an undo that is copied from the output must not go to the current context instead. This module does no I/O. */
#pragma once

#include "client/access.h"

struct record_list;

/* These set the clusters for the rest of the process, and copy the options. The first has the history, and `ns` is the
 * value of -n or NULL. The second takes the writes if the first is a recording. */
void suggestions_set_cluster(const struct access_options *access, const char *ns);
void suggestions_set_destination(const struct access_options *access);

/* Adds the words that select the cluster with the history. They never include a token. */
void suggestions_add_cluster(struct record_list *words);
/* Adds the words that choose the cluster to which a command on a recording writes. Either choice may be NULL. */
void suggestions_add_source(const char *kubeconfig, const char *context, struct record_list *words);
/* Appends the words of suggestions_add_cluster, each after a space. */
void suggestions_put_cluster(struct buf *out);
/* Does the same, after -n if the user has given it. */
void suggestions_put_place(struct buf *out);
/* Appends a command from a master, which knows neither the name of this program nor how the user reaches the cluster.
 * A command of an unknown program stays as it is. The result may contain control characters. */
void suggestions_put_command(struct str command, struct buf *out);
