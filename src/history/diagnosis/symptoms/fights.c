/* Finds two writers that set one field back and forth, such as an autoscaler and a tool that applies manifests. */
#include "history/diagnosis/symptoms/finders.h"
#include "history/query/sentence.h"
#include "proto/codec/json.h"

/* A fight takes three rounds, because two changes are only a correction. */
enum { ROUNDS_MIN = 3, FIELDS_MAX = 16, GOES_ON_MS = 5 * MINUTE_MS, SHOWN_MAX = 60 };

struct fight {
    struct str path;
    struct object_change *first;
    struct object_change *turns[2]; /* The last change of each side. turns[0] is the newer one. */
    struct mp values[2];
    unsigned rounds;
    bool insists; /* A side has set its own value again. */
    int64_t longest_pause_ms;
};

struct fight_search {
    struct symptoms *all;
    struct object_change *change;
    struct fight fields[FIELDS_MAX];
    unsigned count;
};

static const char *fight_sentence(struct window *w, const struct fight *f)
{
    buf_auto struct buf text = BUF_INIT;
    int began = !str_eq(f->turns[0]->event->txn.user, f->first->event->txn.user);
    bool shows = f->first->of->kind != kind_secret;
    for (int i = 0; i < 2; i++) {
        const struct past_event *e = f->turns[began ^ i]->event;
        sentence_put_actor(e, past_impersonator(&w->describer->callers, &e->txn), &text);
        buf_puts(&text, i ? " fight over " : " and ");
        shows &= f->values[i].type != MP_END && f->values[i].raw.n <= SHOWN_MAX;
    }
    buf_printf(&text, "%.*s of %s", STR_ARGS(f->path), timeline_title(w, f->first->of));
    for (int i = 0; shows && i < 2; i++) {
        buf_puts(&text, i ? " against " : ": ");
        json_write(f->values[began ^ i], &text);
    }
    return arena_text(w->arena, buf_str(&text));
}

static void fight_end(struct symptoms *all, const struct fight *f, bool may_go_on)
{
    struct window *w = all->window;
    if (f->rounds < ROUNDS_MIN || !f->insists) return;
    struct instant last = instant_of(f->turns[0]->event);
    bool goes_on = may_go_on && w->end.ms - last.ms < GOES_ON_MS + 2 * f->longest_pause_ms;
    symptoms_add(all, &(struct symptom){
                          .reason = SYMPTOM_FIGHT,
                          .subject = f->first->of,
                          .from = instant_of(f->first->event),
                          .to = goes_on ? (struct instant){0} : last,
                          .trigger = f->turns[!event_is_by_user(w, f->turns[0]->event)],
                          .minor = f->rounds == ROUNDS_MIN,
                          .sentence = fight_sentence(w, f),
                          .evidence = "each side keeps overwriting the other's value",
                          .text = window_printf(w, "has %.*s set back and forth, in %u changes",
                                                STR_ARGS(f->path), f->rounds)});
}

static void see_field(void *ctx, const struct difference *d)
{
    struct fight_search *search = ctx;
    struct object_change *c = search->change;
    struct fight *f = search->fields;
    while (f < search->fields + search->count && !str_eq(f->path, d->path)) f++;
    if (f == search->fields + FIELDS_MAX || str_starts(d->path, "metadata")) return;
    if (f == search->fields + search->count)
        search->fields[search->count++].path =
            str_of(arena_text(search->all->window->arena, d->path));
    struct str user = c->event->txn.user;
    int64_t pause_ms = f->rounds ? c->event->time_ms - f->turns[0]->event->time_ms : 0;
    if (f->rounds && pause_ms <= HOUR_MS && str_eq(user, f->turns[0]->event->txn.user)) {
        f->turns[0] = c; /* An autoscaler scales in several steps. */
        f->values[0] = d->after;
        return;
    }
    if (pause_ms > HOUR_MS || (f->rounds > 1 && !str_eq(user, f->turns[1]->event->txn.user))) {
        fight_end(search->all, f, false);
        *f = (struct fight){
            f->path, f->turns[0], {f->turns[0]}, {f->values[0]}, .rounds = pause_ms <= HOUR_MS};
    }
    if (!f->rounds++) f->first = c;
    if (f->rounds > 1 && pause_ms > f->longest_pause_ms) f->longest_pause_ms = pause_ms;
    f->insists |= f->rounds >= ROUNDS_MIN && mp_same(d->after, f->values[1]);
    f->turns[1] = f->turns[0];
    f->values[1] = f->values[0];
    f->turns[0] = c;
    f->values[0] = d->after;
}

void find_fights(struct symptoms *all, struct timeline *t)
{
    struct fight_search search = {.all = all};
    const struct past_event *last = NULL;
    unsigned turns = 0, by_users = 0;
    timeline_each_event(e, t) {
        if (e->event.type != EVENT_UPDATED) continue;
        turns += !last || !str_eq(last->txn.user, e->txn.user);
        by_users += event_is_by_user(all->window, e);
        last = e;
    }
    if (turns < ROUNDS_MIN - 1 || !by_users) return;
    for (size_t i = 0; i < timeline_fold(all->window, t); i++) {
        struct object_change *c = search.change = &t->changes[i];
        if (c->event->event.type == EVENT_UPDATED)
            object_each_difference(all->window, c->before, c->after, see_field, &search);
    }
    for (unsigned i = 0; i < search.count; i++) fight_end(all, &search.fields[i], true);
}
