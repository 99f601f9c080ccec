/* Two sides that set one field back and forth, such as an autoscaler and a tool that applies manifests. */
#include "history/diagnosis/troubles/trouble.h"
#include "history/query/sentence.h"
#include "proto/codec/json.h"

/* One side, the other one, and the first again: two changes are only a correction. */
enum { ROUNDS_MIN = 3, FIELDS_MAX = 16, GOES_ON_MS = 5 * MINUTE_MS, SHOWN_MAX = 60 };

struct field_fight {
    struct str path;
    struct object_change *first, *turns[2]; /* of each side the last one; turns[0] is the newer */
    struct mp values[2];
    unsigned rounds;
    bool undone; /* a side has set its own value again */
    int64_t longest_pause_ms;
};

struct fight_search {
    struct troubles *all;
    struct object_change *change;
    struct field_fight fields[FIELDS_MAX];
    unsigned count;
};

static void put_side(struct scene *s, const struct object_change *c, struct buf *out)
{
    sentence_put_actor(c->event, past_impersonator(&s->describer->callers, &c->event->txn), out);
}

static bool is_short(struct mp value)
{
    return value.type != MP_END && value.raw.n <= SHOWN_MAX;
}

static const char *fight_sentence(struct scene *s, const struct field_fight *f)
{
    buf_auto struct buf text = BUF_INIT;
    const struct history *h = f->first->of;
    int began = !str_eq(f->turns[0]->event->txn.user, f->first->event->txn.user);
    put_side(s, f->turns[began], &text);
    buf_puts(&text, " and ");
    put_side(s, f->turns[!began], &text);
    buf_printf(&text, " fight over %.*s of ", STR_ARGS(f->path));
    sentence_put_object(&f->first->event->event, &text);
    if (h->kind != kind_secret && is_short(f->values[0]) && is_short(f->values[1])) {
        buf_puts(&text, ": ");
        json_write(f->values[began], &text);
        buf_puts(&text, " against ");
        json_write(f->values[!began], &text);
    }
    return arena_text(s->arena, buf_str(&text));
}

static void fight_end(struct troubles *all, const struct field_fight *f, bool may_go_on)
{
    struct scene *s = all->scene;
    if (f->rounds < ROUNDS_MIN || !f->undone) return;
    struct instant last = instant_of(f->turns[0]->event);
    bool goes_on = may_go_on && s->end.ms - last.ms < GOES_ON_MS + 2 * f->longest_pause_ms;
    troubles_add(all, &(struct trouble){
                          .reason = TROUBLE_FIGHT,
                          .subject = f->first->of,
                          .from = instant_of(f->first->event),
                          .onset = last,
                          .to = goes_on ? (struct instant){0} : last,
                          .made_by = f->turns[0],
                          .doubtful = !str_starts(f->path, "spec") && !str_starts(f->path, "data"),
                          .fight = fight_sentence(s, f),
                          .text = scene_printf(s, "has %.*s set back and forth, in %u changes",
                                               STR_ARGS(f->path), f->rounds)});
}

static struct field_fight *field_of(struct fight_search *search, struct str path)
{
    for (unsigned i = 0; i < search->count; i++)
        if (str_eq(search->fields[i].path, path)) return &search->fields[i];
    if (search->count == FIELDS_MAX) return NULL;
    struct field_fight *f = &search->fields[search->count++];
    *f = (struct field_fight){.path = {arena_text(search->all->scene->arena, path), path.n}};
    return f;
}

static void see_field(void *ctx, const struct difference *d)
{
    struct fight_search *search = ctx;
    struct object_change *c = search->change;
    struct field_fight *f =
        str_starts(d->path, "metadata.managedFields") || str_starts(d->path, "metadata.annotations")
            ? NULL
            : field_of(search, d->path);
    if (!f) return;
    struct str user = c->event->txn.user;
    int64_t pause_ms = f->rounds ? c->event->time_ms - f->turns[0]->event->time_ms : 0;
    if (f->rounds && pause_ms <= HOUR_MS && str_eq(user, f->turns[0]->event->txn.user)) {
        f->turns[0] = c; /* an autoscaler goes in steps */
        f->values[0] = d->after;
        return;
    }
    if (pause_ms > HOUR_MS || (f->rounds > 1 && !str_eq(user, f->turns[1]->event->txn.user))) {
        fight_end(search->all, f, false);
        *f = (struct field_fight){.path = f->path,
                                  .first = f->turns[0],
                                  .turns = {f->turns[0]},
                                  .values = {f->values[0]},
                                  .rounds = pause_ms <= HOUR_MS};
    }
    if (!f->rounds++) f->first = c;
    if (f->rounds > 1 && pause_ms > f->longest_pause_ms) f->longest_pause_ms = pause_ms;
    f->undone |= f->rounds >= ROUNDS_MIN && mp_same(d->after, f->values[1]);
    f->turns[1] = f->turns[0];
    f->values[1] = f->values[0];
    f->turns[0] = c;
    f->values[0] = d->after;
}

static bool has_turns(const struct history *h)
{
    const struct past_event *last = NULL;
    unsigned turns = 0;
    for (size_t i = 0; i < h->events.count; i++) {
        const struct past_event *e = &h->events.items[i];
        if (e->event.type != EVENT_UPDATED) continue;
        turns += !last || !str_eq(last->txn.user, e->txn.user);
        last = e;
    }
    return turns >= ROUNDS_MIN - 1;
}

static void follow_object(struct troubles *all, struct history *h)
{
    struct fight_search search = {.all = all};
    for (size_t i = 0; i < history_fold(all->scene, h); i++) {
        search.change = &h->changes[i];
        if (search.change->event->event.type == EVENT_UPDATED && search.change->before &&
            search.change->after)
            object_each_difference(search.change->before, search.change->after, see_field, &search);
    }
    for (unsigned i = 0; i < search.count; i++) fight_end(all, &search.fields[i], true);
}

void find_fights(struct troubles *all)
{
    struct scene *s = all->scene;
    struct map seen = {0};
    for (size_t i = 0; i < s->deed_count; i++) {
        struct history *h = s->deeds[i].of;
        if (!map_put(&seen, &s->deeds[i].of, sizeof(struct history *), h) && has_turns(h))
            follow_object(all, h);
    }
    map_free(&seen);
}
