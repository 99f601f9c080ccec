#include "setup/machine/option_changes.h"

#include "base/files.h"
#include "base/mem.h"
#include "master/audit/audit_path.h"
#include "node/host/paths.h"
#include "node/node.h"

#include <sys/stat.h>

/* `from` and `to` differ. Each is NULL if the option is absent, or if an edit in place has left its value unknown. */
struct option_change {
    const char *from, *to, *dir;
};

static bool is_directory(const char *path)
{
    struct stat st;
    return !stat(path, &st) && S_ISDIR(st.st_mode);
}

static int change_node_dir(const struct option_change *c, struct error *err)
{
    if (c->from ? path_is_same(c->from, c->to)
                : files_exists(istr_printf("%s/" NODE_LOCK_FILE, c->to)))
        return 0;
    return error_set(err, E_INVALID,
                     "the node would abandon its pods and persistent volumes in %s. To use another "
                     "disk, mount it there with a copy of the data, or drain the node and run "
                     "'logship reset' and 'logship join --data-dir DIR'",
                     c->from ? c->from : "its present directory");
}

static int change_runtime(const struct option_change *c, struct error *err)
{
    if ((c->from && c->to && path_is_same(c->from, c->to)) || !node_has_pods(c->dir)) return 0;
    return error_set(err, E_INVALID,
                     "the node has pods, whose containers would go on using their volumes in the "
                     "present runtime, out of the agent's reach. First drain the node and remove "
                     "its remaining pods, or run 'logship reset' and 'logship join'");
}

static int change_driver(const struct option_change *c, struct error *err)
{
    return str_is(str_of(c->to), "sim") ? change_runtime(c, err) : 0;
}

static int change_input_dir(const struct option_change *c, struct error *err)
{
    if (!c->to || is_directory(c->to)) return 0;
    return error_set(err, E_INVALID, "%s is not a directory. Correct the path, or create it",
                     c->to);
}

static int change_output_dir(const struct option_change *c, struct error *err)
{
    return c->to ? path_check_dir(c->to, err) : 0;
}

/* A master manages its key files, and overwrites what does not fit. If the present file is gone, it has been moved. */
static int change_key_file(const struct option_change *c, struct error *err)
{
    buf_auto struct buf from = BUF_INIT, to = BUF_INIT;
    if (!c->from || !c->to) return 0;
    int rc = files_read_all(c->to, &to, err);
    if (rc) return rc;
    rc = files_read_all(c->from, &from, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    if (str_eq(buf_str(&from), buf_str(&to))) return 0;
    return error_set(err, E_INVALID,
                     "%s differs from %s, on which the cluster's data and credentials depend. To "
                     "move the file, copy it there first. To change keys, use 'logship keys'",
                     c->to, c->from);
}

/* A master keeps the administrator's key beside each kubeconfig that it has written. */
static int change_kubeconfig(const struct option_change *c, struct error *err)
{
    if (!c->to) return 0;
    if (files_exists(c->to) && !files_exists(istr_printf("%s.pem", c->to)))
        return error_set(err, E_INVALID, "the master would overwrite %s. Name a new file", c->to);
    const char *slash = strrchr(c->to, '/');
    mem_auto char *dir = mem_strndup(c->to, slash ? (size_t)(slash + 1 - c->to) : 0);
    return change_input_dir(&(struct option_change){.to = dir}, err);
}

static int change_audit_log(const struct option_change *c, struct error *err)
{
    return c->to && *c->to == '/' && !str_starts(str_of(c->to), "/dev/")
               ? audit_path_check(c->to, c->dir, err)
               : 0;
}

static const struct change_rule {
    const char *verb, *option;
    int (*check)(const struct option_change *c, struct error *err);
    bool is_place; /* The service cannot do without the option. */
} change_rules[] = {
    {.verb = "node", .option = "--dir", .check = change_node_dir, .is_place = true},
    {.verb = "node", .option = "--cri", .check = change_runtime},
    {.verb = "node", .option = "--driver", .check = change_driver},
    {.verb = "node", .option = "--images", .check = change_input_dir},
    {.verb = "node", .option = "--pod-manifest-path", .check = change_input_dir},
    {.verb = "node", .option = "--pod-logs-dir", .check = change_output_dir},
    {.verb = "master", .option = "--seal-key", .check = change_key_file, .is_place = true},
    {.verb = "master", .option = "--account-key", .check = change_key_file, .is_place = true},
    {.verb = "master", .option = "--ca", .check = change_key_file, .is_place = true},
    {.verb = "master", .option = "--ca-key", .check = change_key_file, .is_place = true},
    {.verb = "master", .option = "--cert", .check = change_key_file, .is_place = true},
    {.verb = "master", .option = "--key", .check = change_key_file, .is_place = true},
    {.verb = "master",
     .option = "--admin-kubeconfig",
     .check = change_kubeconfig,
     .is_place = true},
    {.verb = "master", .option = "--audit-log-path", .check = change_audit_log},
};

int option_changes_check(const struct service *s, const struct options_file *next,
                         struct error *err)
{
    for (const struct change_rule *r = change_rules; r < change_rules + COUNT_OF(change_rules);
         r++) {
        const struct option_change c = {.from = options_file_get(&s->present, r->option),
                                        .to = options_file_get(next, r->option),
                                        .dir = options_file_get(next, "--dir")};
        if (strcmp(r->verb, s->verb) != 0 || str_eq(str_of(c.from), str_of(c.to)) ||
            !r->check(&c, err))
            continue;
        error_wrap(err, E_INVALID, "%s", r->option);
        config_locate_error(s->config, s->verb, err);
        return E_INVALID;
    }
    return 0;
}

void option_changes_keep_places(const struct service *s, struct options_file *next)
{
    for (const struct change_rule *r = change_rules; r < change_rules + COUNT_OF(change_rules);
         r++) {
        const char *present = options_file_get(&s->present, r->option);
        if (r->is_place && present && (r->check == change_node_dir || files_exists(present)) &&
            strcmp(r->verb, s->verb) == 0 && !options_file_get(next, r->option))
            options_file_set(next, r->option, present);
    }
}
