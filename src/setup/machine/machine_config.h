/* Connects a machine's configuration file (terminal/config_file.h) with the options files of its services.
 *
 * The file is copied into the configuration directory, and each options file names the copy with --config. A version
 * that cannot read it therefore refuses to start, instead of running without those options. */
#pragma once

#include "setup/machine/machine.h"

/* Lets both services see the options of m->new_config, or else those of the files that they use. */
MUST_CHECK int machine_config_open(struct machine *m, struct error *err);
/* Gives m->new_config, if there is one, to the service. An option that the file has leaves `options`, where it would
 * win, until a later file lacks it. `given` is then added on top. `options` belongs to the service, or is a copy. */
void machine_config_merge(const struct machine *m, const struct service *s,
                          struct options_file *options, const struct option_list *given);
/* Fills an empty `out` with the options that the node has, after those of this command have been added. */
void machine_config_put_node_options(const struct machine *m, struct options_file *out);
/* Returns whether both services were last given the options that the configuration file at `path` has. */
bool machine_config_is_applied(const struct machine *m, const char *path);
/* Writes the copy of m->new_config, if there is one. Outside a trial, it also becomes the working configuration. */
int machine_config_save(const struct machine *m, struct error *err);
/* Warns about each section of m->new_config for a service that the machine will not run. */
void machine_config_warn_unused(const struct machine *m, bool has_master, bool has_node);

/* Parses `options` with the service's configuration file into the global options of the master or node, and checks
 * them. It prints what the service would print, and may be called only once for each service. */
MUST_CHECK int machine_config_check(const struct service *s, const struct options_file *options,
                                    struct error *err);
/* Checks the options of the node in the same way, unless the machine runs none. */
MUST_CHECK int machine_config_check_node(const struct machine *m, struct error *err);
