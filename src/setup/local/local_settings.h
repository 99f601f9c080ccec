/* Keeps the options of `logship up` and the settings that a local cluster stores in its log consistent, so that
 * whichever was given last is in effect. */
#pragma once

#include "setup/local/cluster_dir.h"
#include "setup/settings/settings_apply.h"

/* What one run of `logship up` is told about settings. */
struct local_settings {
    const char *path; /* The value of --settings, or NULL. */
    bool yes;

    struct settings_manifest file;
    struct settings options;
    bool is_new_cluster; /* No earlier run has finished starting the cluster. */
    uint64_t changed;    /* The settings whose saved options this run has changed. */
};

/* Reads and validates the file and the options, and adds to *passed and *service_range what masters need for their
 * start. It changes nothing in `dir`. */
MUST_CHECK int local_settings_read(struct local_settings *s, const char *dir,
                                   struct passed_options *passed, const char **service_range,
                                   struct error *err);
/* Saves the options for later starts. */
int local_settings_save(struct local_settings *s, struct cluster_dir *d,
                        const struct passed_options *passed, bool masters_run, struct error *err);
/* Applies the file, and those options that an earlier file would otherwise keep from taking effect. */
int local_settings_apply(struct local_settings *s, struct cluster_dir *d, struct error *err);
/* Tells the local cluster to which the kubeconfig belongs, if there is one, that a file has been applied. */
MUST_CHECK int local_settings_note_applied(const struct access_options *access,
                                           const struct settings_manifest *f, struct error *err);
/* Replaces the saved options in d->settings with the applied settings that supersede them, for a fork to inherit. The
 * cluster need not run. If the masters' copies of the settings cannot be read, the options stay. */
void local_settings_into_options(struct cluster_dir *d);
