#include "setup/procedures/members.h"

#include "base/mem.h"
#include "base/printable.h"
#include "base/progress_line.h"
#include "client/polling.h"
#include "setup/local/cluster_create.h"
#include "setup/local/cluster_start.h"
#include "setup/local/cluster_status.h"
#include "setup/local/cluster_stop.h"
#include "setup/machine/master_node.h"
#include "terminal/print.h"

#include <assert.h>

#define MEMBERS_AGENT "logship-master"

enum {
    CATCH_UP_MINUTES = 10,
    CATCH_UP_PAUSE_MS = 50,
    MEMBERS_PROBE_MS = 10 * 1000,
    REPLACE_RETRY_MS = 2 * 60 * 1000
};

int members_send_change(struct session *s, const char *change, const char *subject, const char *to,
                        unsigned long long *id, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf path = BUF_INIT;
    buf_puts(&path, MEMBERS_PATH);
    session_put_param(&path, change, subject);
    session_put_param(&path, "to", to);
    /* A master forwards a change to the leader and retries it, so another attempt would only delay the error. A
     * replacement is repeated, because older masters do not forward it, and the cluster may still be recovering. */
    bool repeats = !strcmp(change, "replace");
    const struct session_call call = {.method = "POST",
                                      .path = path.data,
                                      .is_idempotent = repeats,
                                      .retry_ms = repeats ? REPLACE_RETRY_MS : 0};
    int rc = session_fetch(s, &call, &a, err);
    *id = (unsigned long long)mp_i64(mp_get(mp_read_buf(&a.packed), "id"), 0);
    if (rc || *id) return rc;
    return error_set(err, E_INVALID, "the response of %s has no master ID", session_server(s));
}

/* Moves the session to a responding master other than `name`. Returns false if there is none. */
static bool members_avoid(struct session *s, const char *name)
{
    const struct session_call call = {
        .path = "/logship/status", .once = true, .silence_ms = MEMBERS_PROBE_MS};
    for (size_t i = 0; i < session_master_count(s); i++, session_next_master(s)) {
        session_answer_auto struct session_answer a = {0};
        if (session_fetch(s, &call, &a, NULL)) continue;
        struct mp status = mp_read_buf(&a.packed);
        /* Through the cluster's address, the next connection could reach any master. */
        struct str shared = mp_str(mp_path(status, "api.address"));
        if (shared.n && str_ends(str_of(session_server(s)), istr_get(shared))) continue;
        if (!mp_is(mp_get(status, "self"), name)) return true;
    }
    return false;
}

/* Opens a session with another master than `name` if possible, because a removed master exits before it can respond. */
static int members_connect(const struct access_options *access, const char *name,
                           struct session **out, struct error *err)
{
    int rc = session_open(access, MEMBERS_AGENT, out, err);
    /* With another CA than its own, the kubeconfig may describe another cluster than --server. */
    if (rc || members_avoid(*out, name) || !access->server || access->ca || access->insecure)
        return rc;
    struct access_options any = *access;
    struct session *other = NULL;
    any.server = NULL;
    bool is_better = !session_fetch(*out, SESSION_CALL(.path = MEMBERS_PATH), NULL, NULL) &&
                     !session_open(&any, MEMBERS_AGENT, &other, NULL) && members_avoid(other, name);
    session_close(is_better ? *out : other);
    if (is_better) *out = other;
    return 0;
}

/* --- Local clusters --- */

static unsigned local_free_place(const struct cluster_dir *d)
{
    for (unsigned k = 1; k <= d->settings.masters; k++)
        if (!cluster_has_master(d, k)) return k;
    return (unsigned)d->settings.masters + 1;
}

static unsigned local_place(const struct cluster_dir *d, unsigned long long id)
{
    for (unsigned k = 1; id && k <= d->settings.masters; k++)
        if (cluster_has_master(d, k) && cluster_master(d, k) == id) return k;
    return 0;
}

/* Adds the master to the cluster first, and then records it in the directory. If the command is interrupted in between,
 * the next run requests the same address and gets the same ID. */
static int local_admit(struct session *session, struct cluster_dir *d, struct error *err)
{
    struct cluster_settings *s = &d->settings;
    /* The slot is nonzero if an earlier run was interrupted. */
    if (local_place(d, s->joining)) return 0;
    unsigned long long id = 0;
    unsigned k = local_free_place(d);
    if (k > CLUSTER_MASTERS_MAX)
        return error_set(err, E_FULL, "a local cluster has at most %d masters",
                         CLUSTER_MASTERS_MAX);
    int rc = members_send_change(session, "add", cluster_peer_address(d, k), NULL, &id, err);
    if (!rc) rc = cluster_create_certificate(d, id, err);
    if (rc) return rc;
    cluster_mark_membership_changed(d);
    if (k > s->masters) s->masters = k;
    s->vacant &= ~(1ull << (k - 1));
    s->successors[k - 1] = id;
    s->joining = id;
    return cluster_dir_save(d, err);
}

static int local_await_vote(const struct cluster_dir *d, unsigned k, const char *name, pid_t pid,
                            struct error *err)
{
    cluster_client_auto struct cluster_client client = {.dir = d};
    PROGRESS_LINE(step, "Waiting for the master to catch up");
    for (struct polling p = polling_start(CATCH_UP_MINUTES * 60000ull, CATCH_UP_PAUSE_MS);
         polling_next(&p);) {
        if (cluster_master_votes(&client, k)) return 0;
        if (!process_alive(pid))
            return error_set(err, E_IO, "%s has stopped; see %s/logs/%s.log", name, d->path, name);
    }
    return error_set(err, E_TIMEOUT, "%s has not caught up within %d minutes; see %s/logs/%s.log",
                     name, CATCH_UP_MINUTES, d->path, name);
}

static int local_start_member(struct cluster_dir *d, unsigned k, const struct passed_options *given,
                              struct error *err)
{
    istr name = cluster_master_name(d, k);
    processes_auto struct processes p = processes_read(d);
    int rc = cluster_start_master(d, given, &p, k, err);
    if (!rc) rc = local_await_vote(d, k, name, processes_find(&p, name), err);
    d->settings.joining = 0;
    if (!rc) rc = cluster_dir_save(d, err);
    if (!rc) printf("  %s has caught up and votes\n", name);
    return rc;
}

int members_add_local(const struct access_options *access, const char *dir, struct error *err)
{
    struct cluster_dir d;
    session_auto struct session *s = NULL;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    if (!rc) rc = members_connect(access, "", &s, err);
    if (!rc) rc = local_admit(s, &d, err);
    if (!rc)
        rc = local_start_member(&d, local_place(&d, d.settings.joining),
                                &(struct passed_options){0}, err);
    return rc ? rc : cluster_create_kubeconfig(&d, err);
}

/* Returns the member slot of a master. The slot follows from the ID, unless masters have been added or removed. */
static unsigned replace_slot(const struct cluster_dir *d, unsigned long long lost)
{
    for (unsigned k = 1; d->settings.changed && k <= d->settings.masters; k++)
        if (cluster_master(d, k) == lost) return k;
    assert(d->settings.masters);
    return (unsigned)((lost - 1) % d->settings.masters) + 1;
}

static int replace_request(const struct cluster_dir *d, unsigned long long lost,
                           unsigned long long *id, struct error *err)
{
    mem_auto char *name = mem_printf("m%llu", lost);
    const struct access_options access = cluster_admin_access(d);
    session_auto struct session *s = NULL;
    processes_auto struct processes p = processes_read(d);
    pid_t pid = processes_find(&p, name);
    if (pid)
        return error_set(
            err, E_CONFLICT,
            "%s is running (pid %d); only a master that has lost its data can be replaced", name,
            (int)pid);
    int rc = session_open(&access, MEMBERS_AGENT, &s, err);
    if (rc) return rc;
    /* The other masters may have been started just now. */
    for (struct polling wait = polling_start(5000, CATCH_UP_PAUSE_MS); polling_next(&wait);)
        if (members_avoid(s, name)) return members_send_change(s, "replace", name, NULL, id, err);
    return error_set(err, E_TIMEOUT, "no master answers; start the others with 'logship up'");
}

int members_replace_local(const char *dir, unsigned long long lost,
                          const struct passed_options *given, struct error *err)
{
    struct cluster_dir d;
    unsigned long long id = 0;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    if (!rc) rc = replace_request(&d, lost, &id, err);
    if (rc) return rc;
    unsigned slot = replace_slot(&d, lost);
    printf("  m%llu replaces m%llu\n", id, lost);
    rc = cluster_create_certificate(&d, id, err);
    if (cluster_master(&d, slot) != id) d.settings.joining = id;
    d.settings.successors[slot - 1] = id;
    if (!rc) rc = cluster_dir_save(&d, err);
    if (!rc && cluster_master_is_lost(&d, slot))
        return error_set(err, E_NOTFOUND, "the data of m%llu is lost too; replace m%llu", id, id);
    return rc ? rc : local_start_member(&d, slot, given, err);
}

/* --- Moving and removing a master --- */

/* Returns the peer address of the master with this name if it is up, and otherwise NULL. */
static const char *running_address(struct mp members, const char *name)
{
    mp_each(it, members)
        if (mp_is(mp_get(it.value, "name"), name) && mp_bool(mp_get(it.value, "up"), false))
            return istr_get(mp_str(mp_get(it.value, "address")));
    return NULL;
}

int members_move(struct session *s, const char *name, const char *to, struct error *err)
{
    session_answer_auto struct session_answer before = {0};
    unsigned long long id = 0;
    int rc = session_fetch(s, SESSION_CALL(.path = MEMBERS_PATH), &before, err);
    if (!rc) rc = members_send_change(s, "move", name, to, &id, err);
    if (rc) return rc;
    print_line(stdout, "the other masters reach %s at %s from now on", name, to);
    const char *from = running_address(mp_get(mp_read_buf(&before.packed), "members"), name);
    if (!from || strcmp(from, to) == 0) return 0;
    mem_auto char *undo = printable_command("logship master move %s %s", name, from);
    print_line(
        stdout,
        "It was running at %s, and is cut off until it starts at the new address. To undo this: %s",
        from, undo);
    return 0;
}

static int local_removed(const char *dir, unsigned long long id, struct error *err)
{
    struct cluster_dir d;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    unsigned k = rc ? 0 : local_place(&d, id);
    if (!k) return rc;
    mem_auto char *name = mem_printf("m%llu", id);
    cluster_stop_one(&d, name);
    cluster_mark_membership_changed(&d);
    d.settings.vacant |= 1ull << (k - 1);
    if (d.settings.joining == id) d.settings.joining = 0;
    rc = cluster_dir_save(&d, err);
    return rc ? rc : cluster_create_kubeconfig(&d, err);
}

/* Rejects a machine name that was given in place of a master's name. Removing a master that is already gone succeeds,
 * so the user could otherwise believe that the machine's master was removed. */
static int remove_check_name(struct session *s, struct mp members, const char *name,
                             struct error *err)
{
    mp_each(it, members)
        if (mp_is(mp_get(it.value, "name"), name)) return 0;
    struct str master;
    int rc = master_node_find_master(s, members, name, &master, err);
    if (rc || !master.n) return rc;
    mem_auto char *command = printable_command("logship master remove %.*s", STR_ARGS(master));
    return error_set(err, E_CONFLICT,
                     "%s is the name of a machine, whose master is %.*s, so nothing was changed. "
                     "To remove that master: %s",
                     name, STR_ARGS(master), command);
}

int members_remove(const struct access_options *access, const char *dir, const char *name,
                   struct error *err)
{
    session_answer_auto struct session_answer before = {0};
    session_auto struct session *s = NULL;
    unsigned long long id = 0;
    int rc = members_connect(access, name, &s, err);
    if (!rc) rc = session_fetch(s, SESSION_CALL(.path = MEMBERS_PATH), &before, err);
    struct mp members = mp_get(mp_read_buf(&before.packed), "members");
    if (!rc && !dir) rc = remove_check_name(s, members, name, err);
    if (!rc) rc = members_send_change(s, "remove", name, NULL, &id, err);
    if (rc) return rc;
    printf("%s is not a master of this cluster any more\n", name);
    mem_auto char *removed = mem_printf("m%llu", id);
    if (running_address(members, removed))
        print_line(stdout, "It was running at %s, and exits now.",
                   running_address(members, removed));
    master_node_warn_of_two(members, removed);
    if (dir) return local_removed(dir, id, err);
    if (master_node_unmark_former(s, members, removed, err))
        fprintf(stderr,
                "warning: cannot remove the control-plane label from the master's Node: %s\n",
                err->text);
    return 0;
}
