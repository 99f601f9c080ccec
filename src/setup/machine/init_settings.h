/* Reads the file of `logship init --settings`, and compares it with the command's options. */
#pragma once

#include "setup/machine/machine.h"
#include "setup/settings/settings_manifest.h"

/* `given` holds the master's options from the command line. The file's MTU becomes m->mtu. */
MUST_CHECK int init_settings_read(struct machine *m, const char *path,
                                  const struct options_file *given, bool is_new_cluster,
                                  struct settings_manifest *out, struct error *err);
