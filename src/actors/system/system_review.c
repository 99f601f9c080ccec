/* Tracks the admission reviews that are in progress (command/review.h), and limits their number, size and duration. */
#include "actors/objects/world/legacy.h"
#include "actors/system/review_plugins.h"
#include "actors/system/system_internal.h"
#include "base/expensive.h"
#include "base/mem.h"

#include <assert.h>

enum { REVIEW_BYTES_MAX = 128 * 1024 * 1024 };

static struct review_load *load_of(struct system *s, const struct kind *kind)
{
    return &s->review_load_of[kind->index % COUNT_OF(s->review_load_of)];
}

/* One kind may use only three quarters of each limit, so that a webhook that does not answer cannot block the requests
 * for other kinds. */
static bool review_has_room(struct system *s, const struct kind *kind)
{
    const struct review_load *all = &s->review_load, *own = load_of(s, kind);
    uint32_t most = s->options.reviews_max;
    return all->count < most && all->bytes < REVIEW_BYTES_MAX && own->count < most - most / 4 &&
           own->bytes < REVIEW_BYTES_MAX - REVIEW_BYTES_MAX / 4;
}

static size_t size_of(const struct object *o)
{
    return o ? o->body->len + status_size(o->status) : 0;
}

/* Returns the time for the review's webhooks, which the client may have limited. The leader may review a command
 * several times, and these reviews share the client's time. */
static unsigned review_time_ms(struct system *s, const struct review *r, struct review_ticket *t)
{
    struct mp given = doc_path(r->requester, "timeoutMs");
    if (given.type == MP_END) return s->options.review_ms;
    uint64_t left_ms = mp_i64(given, 0) > 0 ? (uint64_t)mp_i64(given, 0) : 0;
    uint64_t spent_ms = r->is_of_command
                            ? s->options.host->monotonic_ms(s->options.host) -
                                  container_of(t, struct command_review, ticket)->began_ms
                            : 0;
    left_ms = left_ms > spent_ms ? left_ms - spent_ms : 0;
    return left_ms < s->options.review_ms ? (unsigned)left_ms : s->options.review_ms;
}

static void review_add_state(struct system *s, struct review *r)
{
    struct world *w = s->world;
    r->has_legacy_behavior = legacy_behavior_is_enabled(legacy_holder(w));
    if (r->ns) r->space = object_ref(world_get(w, kind_namespace, NULL, istr_str(r->ns)));
    if (r->kind->custom)
        r->definition = object_ref(world_get(w, kind_crd, NULL, str_of(r->kind->key)));
    rule_index_list(admission_rules(s->admission), r);
}

bool review_start(struct system *s, struct review *r, struct review_ticket *t)
{
    if (!review_has_room(s, r->kind)) {
        r->result = command_refusal(429, "TooManyRequests",
                                    "too many requests are waiting for admission webhooks");
        return false;
    }
    review_add_state(s, r);
    r->timeout_ms = review_time_ms(s, r, t);
    t->number = r->number = ++s->last_review;
    t->deadline_ms = s->options.host->monotonic_ms(s->options.host) + s->options.review_ms;
    t->kind = r->kind;
    t->bytes = size_of(r->old) + size_of(r->next) + (r->document ? r->document->len : 0);
    s->review_load.count++;
    s->review_load.bytes += t->bytes;
    load_of(s, t->kind)->count++;
    load_of(s, t->kind)->bytes += t->bytes;
    list_push(&s->reviewed, &t->link);
    map_put(&s->review_by_number, &t->number, sizeof t->number, t);
    s->options.reviewer->review(s->options.reviewer, r);
    return true;
}

bool system_review(struct system *s, struct review *r, struct review_ticket *t)
{
    const struct rule_target target = {r->kind, istr_str(r->subresource), r->operation};
    if (!s->options.reviewer ||
        !(rule_index_phases(admission_rules(s->admission), &target) & r->phase))
        return false;
    if (r->phase == REVIEW_MUTATE && !review_plugins_run(s->world, r, &r->document)) return false;
    return review_start(s, r, t);
}

static void review_end(struct system *s, struct review_ticket *t, struct review *answer)
{
    assert(t->number && s->review_load.count > 0 && s->review_load.bytes >= t->bytes);
    assert_expensive(load_of(s, t->kind)->count > 0 && load_of(s, t->kind)->bytes >= t->bytes);
    map_del(&s->review_by_number, &t->number, sizeof t->number);
    list_remove(&t->link);
    s->review_load.count--;
    s->review_load.bytes -= t->bytes;
    load_of(s, t->kind)->count--;
    load_of(s, t->kind)->bytes -= t->bytes;
    t->number = 0;
    t->done(t, answer);
}

void system_reviewed(struct system *s, struct review *r)
{
    struct review_ticket *t = map_get(&s->review_by_number, &r->number, sizeof r->number);
    if (t)
        review_end(s, t, r);
    else
        review_free(r);
}

void review_cancel(struct system *s, struct review_ticket *t, int http, const char *reason,
                   const char *message)
{
    struct review *answer = mem_new(struct review);
    answer->result = command_refusal(http, reason, message);
    review_end(s, t, answer);
}

void reviews_expire(struct system *s, uint64_t now_ms)
{
    while (!list_empty(&s->reviewed)) {
        struct review_ticket *t = container_of(s->reviewed.next, struct review_ticket, link);
        if (now_ms < t->deadline_ms) return;
        review_cancel(s, t, 504, "Timeout", "request did not complete within requested timeout");
    }
}
