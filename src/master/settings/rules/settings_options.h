/* Converts valid settings into the forms in which the parts of a master take them. This code does no I/O. */
#pragma once

#include "master/settings/rules/settings.h"
#include "proto/scalar/address.h"

struct authentication_config;

/* Compiles the AuthenticationConfiguration, or the one that the oidc settings stand for. *out is NULL if there is
 * neither. */
int settings_authentication(const struct settings *s, struct authentication_config **out,
                            struct error *err);
/* Returns the set of signature algorithms that logins may use (jws_algorithm_bit). */
unsigned settings_algorithms(const struct settings *s);
/* Returns the scope parameter of a login to the web UI. */
istr settings_web_ui_scope(const struct settings *s);
/* Stores the ranges for pods or for Services, and returns their number. */
unsigned settings_ranges(const struct settings *s, enum setting which, struct ip_range out[2]);
/* Returns whether an audit log at this path, relative to the data directory, stays clear of the master's own files. */
bool settings_log_fits_data_dir(const char *relative);
