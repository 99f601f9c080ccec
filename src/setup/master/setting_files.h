/* Reads the files that options name for settings. */
#pragma once

#include "master/settings/settings.h"

/* Appends the content of the file, in the form that settings_parse takes. The audit webhook's kubeconfig is made
 * self-contained, for which the files that it names are read and its credential plugin is run. */
MUST_CHECK int setting_file_read(enum setting which, const char *path, struct buf *out,
                                 struct error *err);
