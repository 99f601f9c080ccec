/* Finds out from the CNI configuration which plugin creates the first interface of pods. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

struct cni_plugin {
    bool is_configured;
    /* The plugin's type if its traffic is known to bypass the node's netfilter, or NULL. This is a string constant. */
    const char *bypass;
};

/* Examines the JSON of a network or of a list of plugins. If Multus leaves the first interface to another file, that
 * file's name is appended to `delegate_file`, without its directory. */
struct cni_plugin cni_plugin_parse(struct str json, struct buf *delegate_file);
/* Examines the file in `dir` that containerd uses. */
struct cni_plugin cni_plugin_find(const char *dir);
