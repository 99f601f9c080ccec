/* Manages the directories into which network plugins install themselves. A machine has only one set of them, so only
 * one of its nodes can use them. The functions block, and `node` is that node's directory. */
#pragma once

#include "base/digest.h"
#include "base/error.h"

#define STANDARD_CNI_CONF "/etc/cni/net.d"
#define STANDARD_CNI_BIN  "/opt/cni/bin"
/* The built-in network's file sorts after that of Multus, which wraps it, and before the leftovers of other plugins. */
#define STANDARD_CNI_OWN_FILE STANDARD_CNI_CONF "/01-logship.conflist"

/* Reserves the directories for this node. Returns E_EXISTS if another node has them. */
int standard_cni_claim(const char *node, struct error *err);
/* Ends this node's reservation, if it has one, and removes the built-in network's file. The files of plugins stay. */
void standard_cni_release(const char *node);
/* Creates the directories, and copies those programs from `source` that STANDARD_CNI_BIN lacks. Plugins rely on them,
 * and links would dangle in their containers. */
int standard_cni_prepare(const char *source, struct error *err);

/* Makes containerd read a configuration directory again. It does so when a file there is written or removed, but not
 * when one is moved or linked into it. */
int cni_conf_reload(const char *dir, struct error *err);
/* Calls cni_conf_reload if STANDARD_CNI_CONF has other files than `seen` remembers. */
void standard_cni_watch(struct digest *seen);
