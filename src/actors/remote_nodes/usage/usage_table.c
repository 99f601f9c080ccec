#include "actors/remote_nodes/usage/usage_table.h"

#include "base/mem.h"

struct usage_entry {
    istr node; /* This field is the map key. */
    struct usage_report *report;
};

static void entry_free(struct usage_entry *e)
{
    usage_report_unref(e->report);
    mem_free(e);
}

/* Checks one other entry for each incoming report, so that nodes which are gone are eventually dropped from the
 * table. */
static void sweep(struct usage_table *t, uint64_t now_ms)
{
    struct usage_entry *e = map_next(&t->nodes, &t->sweep_at);
    if (!e) {
        t->sweep_at = 0;
    } else if (e->report->arrived_ms + USAGE_FRESH_MS < now_ms) {
        map_del(&t->nodes, &e->node, sizeof e->node);
        entry_free(e);
    }
}

void usage_table_put(struct usage_table *t, istr node, struct usage_report *report)
{
    sweep(t, report->arrived_ms);
    struct usage_entry *e = map_get(&t->nodes, &node, sizeof node);
    if (!e) {
        e = mem_new(struct usage_entry);
        e->node = node;
        map_put(&t->nodes, &e->node, sizeof e->node, e);
    }
    usage_report_unref(e->report);
    e->report = report;
}

struct usage_report *usage_table_get(const struct usage_table *t, istr node, uint64_t now_ms)
{
    struct usage_entry *e = node ? map_get(&t->nodes, &node, sizeof node) : NULL;
    return e && e->report->arrived_ms + USAGE_FRESH_MS >= now_ms ? e->report : NULL;
}

void usage_table_clear(struct usage_table *t)
{
    struct usage_entry *e;
    for (size_t i = 0; (e = map_next(&t->nodes, &i));) entry_free(e);
    map_free(&t->nodes);
    *t = (struct usage_table){0};
}
