/* Keeps a client's unconditional write from losing the race for an object forever.
 *
 * The API computes such a write from the current version, and repeats that if another write comes first
 * (api/write/contention.h). A follower's attempts take longer than the leader's own, so they could always be too late.
 * A request that keeps losing therefore gets precedence: other clients' writes of the object wait until its next
 * attempt has arrived. That attempt may never come, so precedence lapses after a short time.
 *
 * Objects share a fixed number of slots, and a slot goes to the request that has been trying longest. */
#include "actors/system/system_internal.h"

enum { HOLD_MIN_MS = 10, HOLD_MAX_MS = 2000 };

static uint64_t precedence_now_ms(struct system *s)
{
    return s->options.host->monotonic_ms(s->options.host);
}

static struct precedence *precedence_of(struct system *s, const struct object *o)
{
    return &s->precedences[o->id->created_revision % COUNT_OF(s->precedences)];
}

static bool precedence_is_held_by(const struct precedence *p, const struct command *c)
{
    return !memcmp(&p->request, &c->request, sizeof c->request - REQUEST_ID_COUNTER);
}

/* Returns whether the slot belongs to another request, which has been trying for at least `trying_ms`. */
static bool precedence_outranks(const struct precedence *p, const struct command *c,
                                uint64_t trying_ms, uint64_t now_ms)
{
    return now_ms < p->until_ms && !precedence_is_held_by(p, c) &&
           p->trying_ms + (now_ms - p->claimed_ms) >= trying_ms;
}

void precedence_claim(struct system *s, const struct command *c, uint64_t trying_ms)
{
    struct precedence *p = precedence_of(s, c->actor->object);
    uint64_t now_ms = precedence_now_ms(s);
    if (c->dry_run || precedence_outranks(p, c, trying_ms, now_ms)) return;
    /* The next attempt should take no longer than the earlier ones together. */
    uint64_t hold_ms = HOLD_MIN_MS + 2 * trying_ms;
    p->object = c->actor->object->id->created_revision;
    p->request = c->request;
    p->trying_ms = trying_ms;
    p->claimed_ms = now_ms;
    p->until_ms = now_ms + (hold_ms < HOLD_MAX_MS ? hold_ms : HOLD_MAX_MS);
    p->resume_ms = 0;
}

bool precedence_defers(struct system *s, struct command *c)
{
    const struct object *o = c->actor->object;
    if (!o || !c->revision || c->dry_run || !request_id_is_given(&c->request)) return false;
    if (!command_revision_fits(c, o)) {
        if (c->trying_ms) precedence_claim(s, c, c->trying_ms);
        return false;
    }
    struct precedence *p = precedence_of(s, o);
    if (p->object != o->id->created_revision ||
        !precedence_outranks(p, c, c->trying_ms, precedence_now_ms(s)))
        return false;
    if (list_empty(&p->waiting)) p->resume_ms = p->until_ms;
    c->actor = NULL;
    system_queue(s, &p->waiting, &s->deferred_count, c);
    return true;
}

void precedence_end(struct system *s, const struct command *c)
{
    if (!c->actor->object) return;
    struct precedence *p = precedence_of(s, c->actor->object);
    if (p->until_ms && precedence_is_held_by(p, c)) p->object = p->until_ms = p->resume_ms = 0;
}

void precedences_resume(struct system *s, uint64_t now_ms)
{
    for (size_t i = 0; s->deferred_count && i < COUNT_OF(s->precedences); i++) {
        struct precedence *p = &s->precedences[i];
        if (now_ms < p->resume_ms) continue;
        struct list due;
        list_init(&due);
        for (struct list *it; (it = list_shift(&p->waiting)); s->deferred_count--)
            list_push(&due, it);
        for (struct list *it; (it = list_shift(&due));)
            system_continue(s, container_of(it, struct command, link));
    }
}

void precedences_abandon(struct system *s)
{
    for (size_t i = 0; i < COUNT_OF(s->precedences); i++) {
        command_refuse_all(&s->precedences[i].waiting, 503, "ServiceUnavailable",
                           "the leader changed, try again");
        s->precedences[i].until_ms = 0;
    }
    s->deferred_count = 0;
}
