/* Writes the kubeconfig of a recording, with a note of where the source's is. Undo and restore follow that note. */
#pragma once

#include "recorder/source/source.h"
#include "setup/local/cluster_dir.h"

/* The file stays as it is unless the port or the note has changed. An offline recorder keeps the earlier note. */
MUST_CHECK int record_kubeconfig_update(const struct cluster_dir *d,
                                        const struct source_options *source, bool has_new_port,
                                        struct error *err);
