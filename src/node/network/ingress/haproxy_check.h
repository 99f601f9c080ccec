/* Asks HAProxy whether it would load a configuration. The files are written into a directory of their own,
 * so those of the running process are always a set that it has accepted. Blocking. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_HAPROXY_CHECK_H
#define LOGSHIP_NODE_NETWORK_INGRESS_HAPROXY_CHECK_H

#include "base/buf.h"
#include "base/error.h"

#define HAPROXY_CONFIG_FILE "haproxy.cfg"

/* A configuration, and the maps and lists that it names. */
struct proxy_files {
    struct proxy_file {
        char name[40];
        struct buf bytes;
    } * items;
    unsigned count, cap;
};
void proxy_files_add(struct proxy_files *files, const char *name, struct str bytes);
void proxy_files_free(struct proxy_files *files);
bool proxy_files_are_in(const struct proxy_files *files, const char *dir);
int proxy_files_write(const struct proxy_files *files, const char *dir, struct error *err);

/* The path of the program, for mem_free; NULL: it is not installed, and `err` says so. */
char *haproxy_find(struct error *err);
/* `dir` is the proxy's directory. E_INVALID: HAProxy refuses the files, and `err` has its own reason. */
int haproxy_check(const char *dir, const struct proxy_files *files, struct error *err);
/* Runs HAProxy with these arguments, the first being its path. E_INVALID as above. */
int haproxy_run(const char *const *argv, const char *dir, struct error *err);

#endif
