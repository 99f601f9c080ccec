#include "setup/master/master_check.h"

#include "base/file_calls.h"
#include "base/mem.h"
#include "node/host/listeners.h"
#include "node/host/paths.h"
#include "proto/node/join_token.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* Inside the sandbox, only the file broker could tell, and it would create the file. */
static int check_audit_log(const char *path, struct error *err)
{
    struct stat st;
    if (!path || *path != '/' || file_is_brokered(path)) return 0;
    if (stat(path, &st)) {
        mem_auto char *dir = mem_strndup(path, (size_t)(strrchr(path, '/') + 1 - path));
        return path_check_dir(dir, err) ? error_wrap(err, E_IO, "--audit-log-path") : 0;
    }
    if (!S_ISDIR(st.st_mode) && !faccessat(AT_FDCWD, path, W_OK, AT_EACCESS)) return 0;
    return error_set(err, E_IO, "--audit-log-path: cannot open %s: %s", path,
                     strerror(S_ISDIR(st.st_mode) ? EISDIR : errno));
}

/* Returns whether two listeners would need the same port. listeners_try cannot find that conflict, because it closes
 * each socket before the next one is opened. */
static bool addresses_collide(const char *a, const char *b)
{
    const char *port = strrchr(a, ':');
    return strcmp(port, ":0") != 0 && strcmp(port, strrchr(b, ':')) == 0 &&
           (str_eq(address_host(a), address_host(b)) || address_is_wildcard(a) ||
            address_is_wildcard(b));
}

static int check_addresses(const struct master_options *o, struct error *err)
{
    const char *peer =
        o->core.servers[quorum_slot_of(o->core.id, o->core.server_count) - 1].address;
    mem_auto char *lock = mem_printf("%s/lock", o->dir),
                  *behind_nat = o->advertised_address
                                    ? address_with_host(peer, address_host(o->node_address))
                                    : NULL;
    const struct {
        const char *option, *address;
    } listeners[] = {{.option = "--peer", .address = behind_nat ? behind_nat : peer},
                     {.option = "--api", .address = o->api.address},
                     {.option = "--node", .address = o->node_address}};
    for (size_t i = 0; i < COUNT_OF(listeners); i++) {
        int rc = listeners_try(listeners[i].address, lock, err);
        if (rc) return error_wrap(err, rc, "%s", listeners[i].option);
        for (size_t k = 0; k < i; k++)
            if (addresses_collide(listeners[k].address, listeners[i].address))
                return error_set(err, E_INVALID, "%s and %s cannot both listen at %s",
                                 listeners[k].option, listeners[i].option, listeners[i].address);
    }
    return 0;
}

int master_check_start(const struct master_options *o, struct error *err)
{
    int rc = path_check_dir(o->dir, err);
    if (rc) return error_wrap(err, rc, "--dir");
    rc = master_check_files(o, err);
    if (!rc) rc = check_audit_log(o->given.of[SETTING_AUDIT_LOG_PATH], err);
    return rc ? rc : check_addresses(o, err);
}
