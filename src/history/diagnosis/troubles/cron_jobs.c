/* CronJobs whose Jobs pile up, also those that were started by hand. */
#include "base/mem.h"
#include "history/diagnosis/troubles/trouble.h"

#include <stdlib.h>

/* Two at a time, for a while, may be meant so. */
enum { OVERLAP = 2, PILE = 3 };

struct job_edge {
    struct instant at;
    int step; /* 1: a Job begins; -1: it ends */
};

struct job_edges {
    struct job_edge *items;
    size_t count, cap;
};

static void edge_add(struct job_edges *edges, struct instant at, int step)
{
    mem_grow(edges->items, edges->count, edges->cap, 16);
    edges->items[edges->count++] = (struct job_edge){at, step};
}

static bool has_ended(const struct doc *status)
{
    return doc_condition_is_true(status, "Complete") || doc_condition_is_true(status, "Failed");
}

static void add_edges(struct scene *s, const struct history *job, struct job_edges *edges)
{
    const struct object *old = job->present;
    bool runs = old &&
                (!job->events.count || old->id->created_revision < job->events.items[0].revision) &&
                (!has_ended(status_doc(old->status)) || old->revision > s->end.revision);
    if (runs)
        edge_add(edges, (struct instant){old->id->created_revision, old->id->created_s * SECOND_MS},
                 1);
    for (size_t i = 0; i < job->events.count; i++) {
        const struct past_event *e = &job->events.items[i];
        bool ends = e->event.type == EVENT_REMOVED || has_ended(e->event.status);
        if (runs ? !ends : e->event.type != EVENT_CREATED) continue;
        runs = !runs;
        edge_add(edges, instant_of(e), runs ? 1 : -1);
    }
}

static int by_revision(const void *left, const void *right)
{
    const struct job_edge *a = left, *b = right;
    return (a->at.revision > b->at.revision) - (a->at.revision < b->at.revision);
}

static void follow_cron_job(struct troubles *all, struct history *h)
{
    struct scene *s = all->scene;
    struct job_edges edges = {0};
    struct trouble *t = NULL;
    int active = 0, most = 0;
    scene_each(job, s, kind_job, h->ns) if (history_top_owner(s, job) == h)
        add_edges(s, job, &edges);
    if (edges.count) qsort(edges.items, edges.count, sizeof *edges.items, by_revision);
    for (size_t i = 0; i < edges.count; i++) {
        active += edges.items[i].step;
        if (!t && active >= OVERLAP)
            t = troubles_add(all, &(struct trouble){.reason = TROUBLE_PILE_UP,
                                                    .subject = h,
                                                    .from = edges.items[i].at});
        if (t && active > most)
            t->text = scene_printf(s, "has %d Jobs that run at the same time", most = active);
        if (!t || active >= OVERLAP) continue;
        t->to = edges.items[i].at;
        t->doubtful = most < PILE;
        t = NULL;
        most = 0;
    }
    mem_free(edges.items);
}

void find_piles_of_jobs(struct troubles *all)
{
    struct scene *s = all->scene;
    scene_each(job, s, kind_job, s->ns) history_top_owner(s, job); /* makes their CronJobs known */
    scene_each(h, s, kind_cronjob, s->ns) follow_cron_job(all, h);
}
