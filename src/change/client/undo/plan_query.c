#include "change/client/undo/plan_query.h"

#include "base/mem.h"
#include "base/progress_line.h"
#include "client/polling.h"
#include "terminal/who.h"

#include <inttypes.h>

static int ask_plan(struct past_cli *p, const struct undo_query *q, const char *since,
                    const char *until, struct session_answer *out, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    buf_puts(&target, "/logship/past/undo");
    if (q->revisions.len) {
        session_put_param(&target, "revisions", q->revisions.data);
        session_put_param(&target, "namespace",
                          q->own_ns ? q->own_ns : session_namespace(p->session));
        return past_cli_ask(p, target.data, out, err);
    }
    past_cli_target_params(p, &p->target, &target);
    session_put_param(&target, "user", q->users.data);
    session_put_param(&target, "notUser", q->spared.data);
    session_put_param(&target, "request", q->request);
    int rc = past_cli_moment_param(p, &target, "since", since, err);
    if (!rc) rc = past_cli_moment_param(p, &target, "until", until, err);
    return rc ? rc : past_cli_ask(p, target.data, out, err);
}

int undo_query_plan(struct past_cli *p, struct undo_query *q, struct session_answer *out,
                    struct error *err)
{
    int rc = ask_plan(p, q, p->since, p->until, out, err);
    struct mp plan = mp_read_buf(&out->packed);
    if (rc || !q->users.len || strpbrk(q->users.data, ":,") || mp_get(plan, "items").count ||
        mp_i64(mp_get(plan, "hidden"), 0) || mp_i64(mp_get(plan, "remade"), 0) ||
        mp_i64(mp_get(plan, "elsewhere"), 0))
        return rc;
    mem_auto char *name = mem_strdup(q->users.data);
    buf_clear(&q->users);
    who_put_controller(name, &q->users);
    return ask_plan(p, q, p->since, p->until, out, err);
}

char *undo_revision_text(const struct undo_steps *s, const char *key)
{
    return mem_printf("%" PRId64, mp_i64(mp_get(s->plan, key), 0));
}

int undo_query_again(struct past_cli *p, const struct undo_query *q, const struct undo_steps *s,
                     struct session_answer *out, struct error *err)
{
    mem_auto char *since = undo_revision_text(s, "since"), *until = undo_revision_text(s, "until");
    return ask_plan(p, q, since, until, out, err);
}

/* Each write required the recorded version, so it is the object's first change since then that is not of the status. A
 * replacement ends with the creation of the object. */
static bool put_recorded_write(struct past_cli *p, const struct undo_step *step, uint64_t before,
                               struct buf *revisions)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT, found = BUF_INIT;
    bool creates = step->action == UNDO_CREATE || step->action == UNDO_REPLACE;
    buf_printf(&path, "/logship/past/changes?order=oldest&since=%" PRIu64, before + 1);
    session_put_param(&path, "resource", step->type->key);
    session_put_param(&path, "name", step->name);
    session_put_param(&path, "namespace", *step->ns ? step->ns : NULL);
    if (past_cli_ask(p, path.data, &answer, NULL)) return false;
    mp_each(it, mp_get(mp_read_buf(&answer.packed), "items")) {
        struct mp type = mp_get(it.value, "change");
        bool is_deletion = mp_is(type, "DeletionRequested") || mp_is(type, "Deleted");
        bool is_last = step->action == UNDO_DELETE ? is_deletion
                                                   : mp_is(type, creates ? "Created" : "Updated");
        if (is_last || (is_deletion && step->action == UNDO_REPLACE))
            buf_printf(&found, ",%" PRId64, mp_i64(mp_get(it.value, "revision"), 0));
        if (!is_last) continue;
        buf_puts(revisions, found.data + !revisions->len);
        return true;
    }
    return false;
}

void undo_await_recorded(struct past_cli *p, const struct undo_steps *s, uint64_t before,
                         struct buf *revisions)
{
    enum { TIMEOUT_MS = 8000, PAUSE_MS = 100 };
    const struct undo_step *next = s->items, *end = s->items + s->count;
    PROGRESS_LINE(step, "Waiting for the recorder");
    for (struct polling w = polling_start(TIMEOUT_MS, PAUSE_MS); next < end && polling_next(&w);)
        while (next < end && (!next->done || put_recorded_write(p, next, before, revisions)))
            next++;
    if (next < end) buf_clear(revisions);
}

static bool step_deletes_container(const struct undo_step *step)
{
    return step->action == UNDO_DELETE &&
           (undo_step_is_of(step, "namespaces") ||
            strcmp(step->type->resource, "customresourcedefinitions") == 0);
}

bool undo_deletes_container(const struct undo_steps *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (step_deletes_container(&s->items[i])) return true;
    return false;
}

static bool step_loses_data(const struct undo_step *step)
{
    return step && mp_bool(mp_get(step->deletion, "losesData"), false);
}

void undo_check_deletions(struct undo_steps *s, struct mp newer, bool forces)
{
    struct undo_steps again;
    undo_steps_make(&again, newer);
    for (struct undo_step *i = s->items; i < s->items + s->count; i++) {
        const struct undo_step *fresh = undo_steps_named(&again, i->planned);
        if (step_deletes_container(i) && (!fresh || fresh->action != UNDO_DELETE))
            i->note = "it or its contents changed after the preview";
        else if (undo_step_deletes(i) && step_loses_data(fresh) && !step_loses_data(i))
            i->note = "it got a claim with data after the preview";
        else if (!forces && i->action != UNDO_NONE && fresh && fresh->conflict &&
                 !mp_get(i->planned, "conflict").type)
            i->note = "it became a conflict after the preview";
    }
    undo_steps_free(&again);
}

void undo_query_free(struct undo_query *q)
{
    buf_free(&q->users);
    buf_free(&q->spared);
    buf_free(&q->revisions);
}
