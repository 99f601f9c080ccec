/* Reads the state of the members as each cluster sees it. */
#include "client/polling.h"
#include "proto/object/condition.h"
#include "transfer/clusterset/membership.h"

/* Adds a record for each member of the cluster, and counts those that are not ready. */
static int add_member_records(struct member_cluster *m, struct record_list *out, size_t *unready,
                              struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    if (!m->id[0])
        return error_set(err, E_NOTFOUND,
                         "%s is not a member of a cluster set; see 'logship clusterset --help'",
                         m->place);
    int rc = member_cluster_call(m, "GET", &answer, err, MEMBERS_PATH);
    struct mp members = mp_get(mp_read_buf(&answer.packed), "items");
    for (struct mp_iter it = mp_items(members); !rc && mp_iter_next(&it);) {
        struct mp conditions = mp_path(it.value, "status.conditions");
        struct mp ready = condition_find(conditions, STR("Ready"));
        bool is_current = mp_same(mp_path(it.value, "status.observedGeneration"),
                                  mp_path(it.value, "metadata.generation"));
        bool is_ready = is_current && condition_is_true(conditions, STR("Ready"));
        record_list_add(
            out, RECORD(FIELD_TEXT("cluster", str_of(m->id)),
                        FIELD_TEXT("member", mp_path(it.value, "metadata.name")),
                        FIELD_TEXT("podRange", mp_at(mp_path(it.value, "spec.podRanges"), 0)),
                        FIELD_TEXT("state",
                                   is_current ? mp_str(mp_get(ready, "reason")) : STR("Pending")),
                        FIELD_TEXT("message", is_current ? mp_str(mp_get(ready, "message"))
                                                         : STR("no response yet")),
                        FIELD_BOOL("ready", is_ready)));
        *unready += !is_ready;
    }
    return rc;
}

int clusterset_list_members(struct member_cluster *all, size_t count, uint64_t wait_ms,
                            struct record_list *out, struct error *err)
{
    enum { PAUSE_MS = 200 };
    size_t unready = 1;
    int rc = 0;
    for (struct polling p = polling_start(wait_ms, PAUSE_MS); !rc && unready && polling_next(&p);) {
        unready = 0;
        record_list_free(out);
        *out = (struct record_list){0};
        for (size_t i = 0; !rc && i < count; i++)
            rc = add_member_records(&all[i], out, &unready, err);
    }
    return rc;
}
