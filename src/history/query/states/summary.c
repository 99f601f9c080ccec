#include "history/query/states/summary.h"

#include "actors/objects/fold/fold.h"
#include "base/mem.h"
#include "history/index/past_index.h"
#include "proto/codec/mp_take.h"
#include "proto/log/erased_entry.h"
#include "proto/log/recording.h"
#include "proto/object/ip_address.h"

#include <stdlib.h>

enum { SUMMARY_STEP_BUMPS = 1, SUMMARY_STEP_RECORDED = 2 };
/* An expired Event may have been about any object, and a list has to see it to warn of that. */
enum { SUMMARY_ANY_SUBJECT = UINT16_MAX + 1 };

void summary_put_key(struct str ns, const struct kind *kind, struct str name, struct buf *out)
{
    buf_clear(out);
    buf_append(out, ns.p, ns.n);
    buf_putc(out, '/');
    buf_puts(out, kind->key);
    buf_putc(out, '/');
    buf_append(out, name.p, name.n);
}

struct summary_names summary_names_of(struct str key)
{
    struct summary_names n = {.name = key};
    if (str_split(&n.name, '/', &n.ns)) str_split(&n.name, '/', &n.kind);
    return n;
}

/* The hash is too short to reveal a name that is erased later. */
uint64_t summary_subject(struct str name)
{
    return 1 + crc32c(0, str_not_null(name.p), name.n) % UINT16_MAX;
}

bool summary_scope_has(const struct state_scope *scope, struct summary_names n)
{
    if (!scope->is_partial) return true;
    if (scope->has_definitions &&
        (str_is(n.kind, kind_crd->key) || str_is(n.kind, RECORDING_DEFINITIONS)))
        return true;
    return (*scope->kind ? str_is(n.kind, scope->kind) : !str_is(n.kind, kind_event->key)) &&
           (!*scope->ns || str_is(n.ns, scope->ns)) &&
           (!*scope->name || str_is(n.name, scope->name));
}

void summary_of_event(const struct txn *txn, struct str impersonator, uint64_t revision,
                      const struct event *e, struct buf *key, struct summary *out)
{
    const struct fold_effect effect = fold_effect_of(e);
    const struct summary_step step = {
        .revision = revision,
        .type = (uint8_t)e->type,
        /* Updates can be omitted although they raise the generation, because `bumps` counts that. */
        .changes = (uint8_t)(e->type == EVENT_UPDATED ? effect.replaces : effect.changes),
        .replaces = (uint8_t)effect.replaces,
        .flags = e->source.version     ? SUMMARY_STEP_RECORDED
                 : e->bumps_generation ? SUMMARY_STEP_BUMPS
                                       : 0};
    summary_put_key(e->ns, e->kind, e->name, key);
    *out = (struct summary){
        .key = buf_str(key), .changes = 1, .steps = out->steps, .actors = out->actors};
    out->flags = e->type == EVENT_CREATED   ? SUMMARY_NEW
                 : e->type == EVENT_REMOVED ? SUMMARY_GONE
                                            : 0;
    out->steps.len = out->actors.len = 0;
    buf_append(&out->steps, &step, sizeof step);
    /* Events are numerous, and only their versions are asked for. */
    if (e->kind == kind_event) {
        if (body_has_expired(e->body))
            out->subject = SUMMARY_ANY_SUBJECT;
        else if (e->body)
            out->subject = summary_subject(mp_str(doc_path(e->body, "involvedObject.name")));
        return;
    }
    if (past_is_person(txn->user) || past_is_person(impersonator)) out->flags |= SUMMARY_BY_PERSON;
    if (!ip_address_is_bookkeeping(e->kind, txn->user)) out->flags |= SUMMARY_NOT_BOOKKEEPING;
    if (effect.changes != FOLD_STATUS) out->blocks = 1ULL << block_of(revision) % 64;
    mp_put_str(&out->actors, txn->user);
    mp_put_str(&out->actors, impersonator);
}

void summary_encode(const struct summary *s, struct buf *out)
{
    const uint64_t numbers[] = {s->flags, s->changes, s->subject, s->blocks};
    mp_put_str(out, s->key);
    for (size_t i = 0; i < COUNT_OF(numbers); i++) mp_put_uint(out, numbers[i]);
    mp_put_str(out, buf_str(&s->actors));
    mp_put_str(out, buf_str(&s->steps));
}

bool summary_decode(struct mp_cursor *c, struct summary *out)
{
    struct str actors, steps;
    if (!mp_take_str(c, &out->key) || !mp_take_uint(c, &out->flags) ||
        !mp_take_uint(c, &out->changes) || !mp_take_uint(c, &out->subject) ||
        !mp_take_uint(c, &out->blocks) || !mp_take_str(c, &actors) || !mp_take_str(c, &steps))
        return false;
    out->actors = (struct buf){.data = (char *)actors.p, .len = actors.n};
    out->steps = (struct buf){.data = (char *)steps.p, .len = steps.n};
    return out->key.n && steps.n % sizeof(struct summary_step) == 0;
}

/* --- merging --- */

/* Appends a step, and omits the earlier ones of which no effect remains. */
static void summary_add_step(struct buf *list, struct summary_step next)
{
    struct summary_step *steps = (struct summary_step *)list->data;
    size_t count = next.type == EVENT_CREATED ? 0 : list->len / sizeof next, kept = 0;
    uint32_t bumps = 0;
    /* The creation stays, because it identifies what was removed. */
    if (count && next.type == EVENT_REMOVED) count = steps[0].type == EVENT_CREATED;
    /* A fork continues from the last generation that was recorded. */
    if (count && steps[count - 1].flags & ~next.flags & SUMMARY_STEP_RECORDED)
        steps[count - 1].changes |= FOLD_REST;
    for (size_t i = kept = next.replaces ? 0 : count; i < count; i++) {
        steps[i].changes &= (uint8_t)~next.replaces;
        steps[i].bumps += bumps;
        bumps = steps[i].changes ? 0 : steps[i].bumps + (steps[i].flags & SUMMARY_STEP_BUMPS);
        if (steps[i].changes) steps[kept++] = steps[i];
    }
    next.bumps += bumps;
    list->len = kept * sizeof next;
    buf_append(list, &next, sizeof next);
}

static bool summary_next_actor(struct str *rest, struct str *actor)
{
    if (!rest->n) return false;
    struct mp_cursor c = {rest->p, rest->p + rest->n};
    if (!mp_skip(&c, 2)) return false;
    *actor = (struct str){rest->p, (size_t)(c.p - rest->p)};
    *rest = (struct str){c.p, rest->n - actor->n};
    return true;
}

static void summary_add_actor(struct buf *list, struct str actor)
{
    unsigned count = 0;
    for (struct str rest = buf_str(list), known; summary_next_actor(&rest, &known); count++)
        if (str_eq(known, actor)) return;
    if (count < SUMMARY_ACTORS_MAX) buf_append(list, actor.p, actor.n);
}

void summaries_remove(struct summaries *t, struct summary *s)
{
    map_del(&t->by_key, s->key.p, s->key.n);
    buf_free(&s->steps);
    buf_free(&s->actors);
    object_unref(s->object);
    object_unref(s->removed);
    mem_free(s);
}

static bool summaries_forget(struct summaries *t, const struct summary *s)
{
    const unsigned temporary = SUMMARY_NEW | SUMMARY_GONE;
    bool forgets = (s->flags & (temporary | t->spared)) == temporary &&
                   (t->has_forgotten || t->by_key.count >= t->crowded);
    t->has_forgotten |= forgets;
    return forgets;
}

static void summaries_note_change(struct summaries *t, const struct summary *s)
{
    const struct summary_names names = summary_names_of(s->key);
    uint64_t *changed = &t->changed[summary_kind_slot(names.kind)];
    struct summary_step last;
    memcpy(&last, s->steps.data + s->steps.len - sizeof last, sizeof last);
    if (last.revision > *changed && summary_scope_has(&t->scope, names)) *changed = last.revision;
}

struct summary *summaries_add(struct summaries *t, const struct summary *next)
{
    if (t->changed && next->steps.len) summaries_note_change(t, next);
    struct summary *s = map_get(&t->by_key, next->key.p, next->key.n);
    if (!s) {
        if (t->has_forgotten && summaries_forget(t, next)) return NULL;
        const struct summary_names names = summary_names_of(next->key);
        if (!summary_scope_has(&t->scope, names) || (t->wants && !t->wants(t->ctx, next)))
            return NULL;
        if (*t->scope.subject && next->changes && str_is(names.kind, kind_event->key) &&
            next->subject != SUMMARY_ANY_SUBJECT &&
            next->subject != summary_subject(str_of(t->scope.subject)))
            return NULL;
        s = mem_zalloc(sizeof *s + next->key.n + 1);
        s->key = (struct str){memcpy(s + 1, next->key.p, next->key.n), next->key.n};
        s->flags = next->flags;
        map_put(&t->by_key, s->key.p, s->key.n, s);
    }
    s->flags = (s->flags & ~(uint64_t)SUMMARY_GONE) | (next->flags & ~(uint64_t)SUMMARY_NEW);
    if (summaries_forget(t, s)) {
        summaries_remove(t, s);
        return NULL;
    }
    s->changes += next->changes;
    s->blocks |= next->blocks;
    if (next->subject) s->subject = next->subject;
    struct summary_step step;
    for (size_t at = 0; t->keeps_steps && at < next->steps.len; at += sizeof step) {
        memcpy(&step, next->steps.data + at, sizeof step);
        summary_add_step(&s->steps, step);
    }
    for (struct str rest = buf_str(&next->actors), actor;
         t->keeps_actors && summary_next_actor(&rest, &actor);)
        summary_add_actor(&s->actors, actor);
    return s;
}

static int summary_order(const void *a, const void *b)
{
    return str_cmp((*(struct summary *const *)a)->key, (*(struct summary *const *)b)->key);
}

struct summary **summaries_sorted(struct summaries *t)
{
    struct summary **all = mem_alloc((t->by_key.count + 1) * sizeof(struct summary *));
    size_t count = 0;
    for (size_t at = 0; (all[count] = map_next(&t->by_key, &at));)
        count += !summaries_forget(t, all[count]);
    qsort(all, count, sizeof(struct summary *), summary_order);
    return all;
}

void summaries_free(struct summaries *t)
{
    struct summary *s;
    for (size_t at = 0; (s = map_next(&t->by_key, &at));) summaries_remove(t, s);
    map_free(&t->by_key);
}
