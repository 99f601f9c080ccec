/* Removes members and their tokens. The controller then removes what it has imported from them. */
#include "proto/scalar/names.h"
#include "terminal/print.h"
#include "transfer/clusterset/membership.h"

/* The Secret goes first, so that a repeated command still finds the member and finishes the work. */
static int remove_member(struct member_cluster *m, struct str id, bool *existed, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc = member_cluster_call(m, "DELETE", &answer, err,
                                 TOKENS_PATH "/" CLUSTERSET_SECRET_PREFIX "%.*s", STR_ARGS(id));
    if (!rc)
        rc = member_cluster_call(m, "DELETE", &answer, err, MEMBERS_PATH "/%.*s", STR_ARGS(id));
    *existed = answer.status != 404;
    return rc;
}

static int remove_all_members(struct member_cluster *m, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    bool existed;
    int rc = member_cluster_call(m, "GET", &answer, err, MEMBERS_PATH);
    struct mp members = mp_get(mp_read_buf(&answer.packed), "items");
    for (struct mp_iter it = mp_items(members); !rc && mp_iter_next(&it);) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (!str_is(name, m->id)) rc = remove_member(m, name, &existed, err);
    }
    if (!rc) rc = remove_member(m, str_of(m->id), &existed, err);
    if (!rc)
        print_line(
            stdout,
            "%s has left the cluster set. Its imports are removed, and its ServiceExports remain.",
            m->id);
    return rc;
}

int clusterset_leave(struct member_cluster *m, const char *id, struct error *err)
{
    bool existed = false;
    if (name_check_dns_label(str_of(id)))
        return error_set(
            err, E_INVALID,
            "'%s' is not the ID of a cluster; 'logship clusterset status' lists the IDs", id);
    if (strcmp(m->id, id) == 0) return remove_all_members(m, err);
    int rc = m->id[0] ? remove_member(m, str_of(id), &existed, err) : 0;
    if (!rc && existed)
        print_line(stdout, "%s no longer exchanges Services with %s.", m->id, id);
    else if (!rc)
        print_line(stdout, "%s has no member %s, so nothing was changed there.", m->place, id);
    return rc;
}
