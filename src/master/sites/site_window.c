#include "master/sites/site_window.h"

/* On a slow link, parallel responses only delay each other, until their source seems to be silent. The depth therefore
 * grows only while responses take less than this. */
enum { WINDOW_SLOW_MS = 1000 };

static void window_remove(struct site_window *w, unsigned i)
{
    buf_free(&w->ranges[i].response);
    memmove(w->ranges + i, w->ranges + i + 1, (--w->count - i) * sizeof *w->ranges);
}

const struct site_range *site_window_plan(struct site_window *w, uint64_t position, uint64_t end,
                                          uint64_t span, uint64_t now_ms)
{
    unsigned i = 0;
    while (i < w->count && w->ranges[i].after == position) position = w->ranges[i++].until;
    uint64_t until = position + span;
    if (i < w->count && until > w->ranges[i].after) until = w->ranges[i].after;
    if (i < w->count && until > end) until = end;
    if (until <= position || until > end || i >= SITE_WINDOW_DEPTH || w->in_flight > w->extra_depth)
        return NULL;
    if (w->count == SITE_WINDOW_RANGES) window_remove(w, w->count - 1);
    memmove(w->ranges + i + 1, w->ranges + i, (w->count++ - i) * sizeof *w->ranges);
    w->ranges[i] = (struct site_range){
        .id = ++w->last_id, .after = position, .until = until, .sent_ms = now_ms};
    w->in_flight++;
    return &w->ranges[i];
}

static unsigned window_find(const struct site_window *w, uint64_t id)
{
    unsigned i = 0;
    while (i < w->count && w->ranges[i].id != id) i++;
    return i;
}

bool site_window_has(const struct site_window *w, uint64_t id)
{
    return window_find(w, id) < w->count;
}

void site_window_answer(struct site_window *w, uint64_t id, uint64_t until, struct str response,
                        uint64_t now_ms)
{
    unsigned i = window_find(w, id);
    w->in_flight--;
    if (i == w->count) return;
    struct site_range *r = &w->ranges[i];
    bool is_usable = until > r->after && until <= r->until && response.n;
    if (!is_usable || now_ms - r->sent_ms >= WINDOW_SLOW_MS)
        w->extra_depth /= 2;
    else if (w->extra_depth + 1 < SITE_WINDOW_DEPTH)
        w->extra_depth++;
    if (!is_usable) {
        window_remove(w, i);
        return;
    }
    r->until = until;
    buf_append(&r->response, response.p, response.n);
}

bool site_window_take(struct site_window *w, uint64_t position, struct site_range *out)
{
    struct site_range *first = w->ranges;
    while (w->count && first->after < position) window_remove(w, 0);
    if (!w->count || first->after != position || !first->response.len) return false;
    *out = *first;
    first->response = (struct buf){0};
    window_remove(w, 0);
    return true;
}

void site_window_clear(struct site_window *w)
{
    while (w->count) window_remove(w, w->count - 1);
}
