#include "api/write/contention.h"

#include "api/server/reply.h"
#include "base/mem.h"

/* TRYING_MAX_MS is the default timeout of a request in Kubernetes. */
enum { TURN_MS = 1000, TRYING_MAX_MS = 60 * 1000 };
/* A member of a line gives up its seat, so that one busy object does not hold up its clients' other writes. Seats also
 * limit memory, so this applies only to so many members, and only to those with small bodies. */
enum { UNSEATED_MAX = 2048, UNSEATED_BODY_MAX = 16 * 1024 };

struct contention_line {
    struct api *api;
    uint64_t object; /* The revision that created the object. */
    /* The members are the holder of the turn, those who wait, and those whose turn has ended during their attempt. */
    unsigned members;
    struct contender *holder;
    uint64_t turn_ms; /* When the holder's attempt began. */
    struct list waiting;
};

static void contender_run(struct task *t)
{
    struct contender *c = container_of(t, struct contender, task);
    struct request *r = request_ref(c->request);
    if (r->x) c->again(r);
    request_unref(r);
}

static void line_give_turn(struct contention_line *line, struct contender *c)
{
    list_remove(&c->link);
    line->holder = c;
    line->turn_ms = uv_now(line->api->options.loop);
    if (!c->began_ms) c->began_ms = line->turn_ms;
    task_queue_add(&line->api->tasks, &c->task);
}

static void contender_join(struct contender *c, struct request *r, uint64_t object)
{
    struct map *lines = &r->api->contention_lines;
    struct contention_line *line = map_get(lines, &object, sizeof object);
    if (!line) {
        line = mem_new(struct contention_line);
        *line = (struct contention_line){.api = r->api, .object = object};
        list_init(&line->waiting);
        map_put(lines, &line->object, sizeof line->object, line);
    }
    line->members++;
    c->line = line;
    c->request = r;
    c->task.run = contender_run;
    list_init(&c->link);
    list_init(&c->task.link);
    if (line->members <= UNSEATED_MAX && http_body(r->x).n <= UNSEATED_BODY_MAX)
        request_release_seat(r);
}

void contender_leave(struct contender *c)
{
    struct contention_line *line = c->line;
    if (!line) return;
    c->line = NULL;
    list_remove(&c->link);
    task_queue_remove(&c->task);
    if (line->holder == c) line->holder = NULL;
    if (!line->holder && !list_empty(&line->waiting))
        line_give_turn(line, container_of(line->waiting.next, struct contender, link));
    if (--line->members) return;
    map_del(&line->api->contention_lines, &line->object, sizeof line->object);
    mem_free(line);
}

static uint64_t contender_trying_ms(const struct contender *c)
{
    return c->began_ms ? uv_now(c->request->api->options.loop) - c->began_ms + 1 : 0;
}

void contender_mark_command(const struct contender *c, const struct object *base,
                            struct command *command)
{
    command->revision = base->revision;
    command->trying_ms = (uint32_t)contender_trying_ms(c);
}

bool contender_retry(struct contender *c, struct request *r, const struct object *base,
                     const struct result *result, request_handler *again)
{
    /* A second rejection of the same version has another cause, because a linearizable read came in between. */
    if ((result->http != 409 && result->http != 404) || result_is_denial(result) ||
        base->revision == c->lost_revision) {
        contender_leave(c);
        return false;
    }
    if (contender_trying_ms(c) > TRYING_MAX_MS) {
        contender_leave(c);
        reply_status(
            r, &(struct status){.code = 504,
                                .message = "nothing was written, because the object changed during "
                                           "every attempt for a minute; check whether an admission "
                                           "webhook is slow or writes the object itself"});
        return true;
    }
    if (c->line && c->line->object != base->id->created_revision) contender_leave(c);
    if (!c->line) contender_join(c, r, base->id->created_revision);
    struct contention_line *line = c->line;
    c->lost_revision = base->revision;
    c->again = again;
    if (!line->holder || line->holder == c)
        line_give_turn(line, c);
    else /* A request that has had the turn before is the next to get it. */
        list_push(c->began_ms ? line->waiting.next : &line->waiting, &c->link);
    return true;
}

/* The holder may be waiting for a webhook that itself writes the object, so the turn goes to the newest request. */
void contention_tick(struct api *a, uint64_t now_ms)
{
    struct contention_line *line;
    for (size_t i = 0; (line = map_next(&a->contention_lines, &i));)
        if (now_ms >= line->turn_ms + TURN_MS && !list_empty(&line->waiting))
            line_give_turn(line, container_of(line->waiting.prev, struct contender, link));
}
