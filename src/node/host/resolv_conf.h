/* Finds the machine's resolv.conf, and splits its lines into words. Words are separated by whitespace, and lines may
 * end with CRLF. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#define RESOLV_CONF "/etc/resolv.conf"
/* In this file, systemd-resolved lists the servers to which it forwards. */
#define RESOLV_CONF_UPSTREAM "/run/systemd/resolve/resolv.conf"

/* Appends the resolv.conf on which those of pods are based. `given` is the value of --resolv-conf, or NULL. An empty
 * value selects no file, and it is an error if a given file cannot be read. `has_cluster_dns` says that the node runs a
 * DNS server, through which pods can use name servers on loopback. */
int resolv_conf_for_pods(const char *given, bool has_cluster_dns, struct buf *out,
                         struct error *err);

/* Removes the next word from *line and stores it in *word. Returns false if the line has no more words. */
bool resolv_conf_word(struct str *line, struct str *word);
