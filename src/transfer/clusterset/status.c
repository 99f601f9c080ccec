/* Prints the state of the members as each cluster sees it. */
#include "base/clock.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "terminal/grid.h"
#include "transfer/clusterset/membership.h"
#include "transfer/import/calls.h"

#include <stdio.h>

/* Adds a row for each member of the cluster, and counts those that are not ready. */
static int add_member_rows(struct member_cluster *m, struct grid *grid, size_t *unready,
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
        const struct str cells[] = {str_of(m->id), mp_str(mp_path(it.value, "metadata.name")),
                                    mp_str(mp_at(mp_path(it.value, "spec.podRanges"), 0)),
                                    is_current ? mp_str(mp_get(ready, "reason")) : STR("Pending"),
                                    is_current ? mp_str(mp_get(ready, "message"))
                                               : STR("no response yet")};
        for (size_t i = 0; i < COUNT_OF(cells); i++) grid_cell(grid, GRID_PLAIN, cells[i]);
        grid_end_row(grid);
        *unready += !is_current || !condition_is_true(conditions, STR("Ready"));
    }
    return rc;
}

int clusterset_print_status(struct member_cluster *all, size_t count, unsigned wait_ms,
                            struct error *err)
{
    enum { PAUSE_MS = 200 };
    static const char *const titles[] = {"CLUSTER", "MEMBER", "POD RANGE", "STATE", "MESSAGE"};
    buf_auto struct buf text = BUF_INIT;
    size_t unready = 0;
    for (uint64_t end_ms = clock_now_ms() + wait_ms;; import_pause(PAUSE_MS)) {
        struct grid grid = {0};
        int rc = 0;
        unready = 0;
        buf_clear(&text);
        grid_titles(&grid, titles, COUNT_OF(titles));
        for (size_t i = 0; !rc && i < count; i++)
            rc = add_member_rows(&all[i], &grid, &unready, err);
        grid_write(&grid, false, &text);
        grid_free(&grid);
        if (rc) return rc;
        if (!unready || clock_now_ms() >= end_ms) break;
    }
    fputs(text.data, stdout);
    fflush(stdout);
    if (!unready) return 0;
    return error_set(err, E_BUSY,
                     "not all members are ready, and the masters keep trying. If a member's API "
                     "has another address, run 'logship clusterset join' with --address");
}
