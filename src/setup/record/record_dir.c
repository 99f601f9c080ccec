#include "setup/record/record_dir.h"

#include "base/files.h"
#include "base/mem.h"
#include "proto/node/join_token.h"
#include "setup/local/ports.h"
#include "setup/record/record_kubeconfig.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

/* The kubeconfig and the master's certificate name 127.0.0.1, so the API must be reachable there. */
static int record_dir_parse_listen(const char *listen, uint64_t *port, struct error *err)
{
    const char *colon = strrchr(listen, ':');
    if (colon && str_to_u64(str_of(colon + 1), port) && *port <= UINT16_MAX &&
        (address_is_wildcard(listen) || str_is(address_host(listen), "127.0.0.1")))
        return 0;
    return error_set(err, E_INVALID,
                     "--listen must be 127.0.0.1:PORT, 0.0.0.0:PORT or [::]:PORT, not %s", listen);
}

/* A new directory is created only if there is something to record, and never over the files of something else. */
static int record_dir_create(const struct record_args *args, struct error *err)
{
    static const char *const written[] = {"cluster",  "kubeconfig", "pki",
                                          "seal.key", "tokens.csv", "m1"};
    if (args->source.is_offline)
        return error_set(err, E_NOTFOUND, "%s has no recording; name its directory with --dir",
                         args->dir);
    for (size_t i = 0; i < COUNT_OF(written); i++)
        if (files_exists(istr_printf("%s/%s", args->dir, written[i])))
            return error_set(err, E_EXISTS,
                             "%s is not a recording, and already has '%s'; use another --dir",
                             args->dir, written[i]);
    int rc = source_check(&args->source.access, err);
    return rc ? rc : files_make_dirs(args->dir, err);
}

/* The descriptor stays open until the process ends. */
static int record_dir_lock(const char *dir, const char *marker, struct error *err)
{
    int fd = open(marker, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return files_errno(err, "open", marker);
    if (!flock(fd, LOCK_EX | LOCK_NB)) return 0;
    close(fd);
    return error_set(err, E_LOCKED, "another recorder is using %s; stop it, or use another --dir",
                     dir);
}

int record_dir_open(struct record_args *args, struct cluster_dir *d, struct error *err)
{
    static const struct ip loopback = {.size = 4, .bytes = {127, 0, 0, 1}};
    istr marker = istr_printf("%s/" CLUSTER_RECORDING, args->dir);
    const char *listen = args->listen ? args->listen : "127.0.0.1:0";
    uint64_t port = 0, free_port = ports_find_free((unsigned)getpid());
    int rc = record_dir_parse_listen(listen, &port, err);
    if (!rc && !files_exists(marker)) rc = record_dir_create(args, err);
    if (!rc) rc = record_dir_lock(args->dir, marker, err);
    const struct cluster_settings wanted = {
        .masters = 1, .api_port = port ? port : free_port, .runtime = "sim"};
    if (!rc) rc = cluster_dir_open(d, args->dir, &wanted, err);
    if (rc) return rc;
    if (!port)
        port = ports_is_bound(loopback, (unsigned)d->settings.api_port) ? free_port
                                                                        : d->settings.api_port;
    mem_auto char *address = address_join(address_host(listen), (unsigned)port);
    args->listen = istr_of(address);
    bool has_new_port = port != d->settings.api_port;
    d->settings.api_port = port;
    rc = record_kubeconfig_update(d, &args->source, has_new_port, err);
    return rc || !has_new_port ? rc : cluster_dir_save(d, err);
}
