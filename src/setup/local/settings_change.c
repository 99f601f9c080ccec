#include "setup/local/settings_change.h"

#include "base/mem.h"
#include "base/printable.h"

#include <stdio.h>
#include <string.h>

static unsigned long long given_or(unsigned long long value, unsigned long long otherwise)
{
    return value == SETTING_NOT_GIVEN ? otherwise : value;
}

struct cluster_settings settings_new(const struct settings_given *given)
{
    struct cluster_settings s = {.masters = given_or(given->masters, 3),
                                 .nodes = given_or(given->nodes, 2),
                                 .sim_nodes = given_or(given->sim_nodes, 0),
                                 .api_port = given_or(given->api_port, 6443)};
    snprintf(s.runtime, sizeof s.runtime, "%s", given->runtime ? given->runtime : "oci");
    snprintf(s.service_range, sizeof s.service_range, "%s", str_not_null(given->service_range));
    return s;
}

static int check_masters(unsigned long long has, unsigned long long wanted, const char *dir,
                         struct error *err)
{
    if (has == wanted) return 0;
    mem_auto char *add = printable_command("logship master add --dir %s", dir);
    return error_set(err, E_CONFLICT,
                     "the cluster in %s has --masters %llu; leave the option out. '%s' adds a "
                     "master, and 'logship master remove' removes one",
                     dir, has, add);
}

/* The port is fixed at creation, because the masters identify each other by address. */
static int check_port(unsigned long long has, unsigned long long wanted, const char *dir,
                      struct error *err)
{
    if (has == wanted) return 0;
    return error_set(
        err, E_CONFLICT,
        "the cluster in %s was made with --api-port %llu, which cannot be changed to %llu; "
        "leave the option out, or make another cluster with another --dir",
        dir, has, wanted);
}

static int refuse_while_running(const char *option, const char *has, const char *wanted,
                                const char *dir, struct error *err)
{
    mem_auto char *down = printable_command("logship down --dir %s", dir);
    return error_set(err, E_CONFLICT,
                     "nodes of the cluster in %s run with --%s %s; to change it to %s, first stop "
                     "the cluster: %s",
                     dir, option, has, wanted, down);
}

static int check_number(const char *option, unsigned long long has, unsigned long long wanted,
                        bool in_use, const char *dir, struct error *err)
{
    if (!in_use || has == wanted) return 0;
    return refuse_while_running(option, istr_printf("%llu", has), istr_printf("%llu", wanted), dir,
                                err);
}

int settings_change(struct cluster_settings *s, const struct settings_given *given,
                    const struct settings_in_use *used, const char *dir, bool *changed,
                    struct error *err)
{
    struct cluster_settings next = *s;
    next.nodes = given_or(given->nodes, s->nodes);
    next.sim_nodes = given_or(given->sim_nodes, s->sim_nodes);
    if (given->runtime) snprintf(next.runtime, sizeof next.runtime, "%s", given->runtime);
    if (given->service_range)
        snprintf(next.service_range, sizeof next.service_range, "%s", given->service_range);
    int rc = check_masters(s->masters, given_or(given->masters, s->masters), dir, err);
    if (!rc) rc = check_port(s->api_port, given_or(given->api_port, s->api_port), dir, err);
    /* Nodes can be added at any time. */
    if (!rc)
        rc = check_number("nodes", s->nodes, next.nodes, next.nodes < used->last_node, dir, err);
    if (!rc)
        rc = check_number("sim-nodes", s->sim_nodes, next.sim_nodes, used->sim_nodes, dir, err);
    if (!rc && used->last_node && strcmp(s->runtime, next.runtime) != 0)
        rc = refuse_while_running("runtime", s->runtime, next.runtime, dir, err);
    if (rc) return rc;
    *changed = next.nodes != s->nodes || next.sim_nodes != s->sim_nodes ||
               strcmp(next.runtime, s->runtime) != 0 ||
               strcmp(next.service_range, s->service_range) != 0;
    *s = next;
    return 0;
}
