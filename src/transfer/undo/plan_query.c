#include "transfer/undo/plan_query.h"

#include "base/mem.h"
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

static bool still_goes(struct mp plan, const struct undo_step *step)
{
    for (struct mp_iter it = mp_items(mp_get(plan, "items")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "name"), step->name) &&
            mp_is(mp_get(it.value, "resource"), step->type->key))
            return mp_is(mp_get(it.value, "action"), "delete");
    return false;
}

int undo_query_check_containers(struct past_cli *p, const struct undo_query *q,
                                struct undo_steps *s, struct error *err)
{
    session_answer_auto struct session_answer again = {0};
    mem_auto char *since = undo_revision_text(s, "since"), *until = undo_revision_text(s, "until");
    for (struct undo_step *i = s->items; i < s->items + s->count; i++) {
        if (i->action != UNDO_DELETE ||
            (strcmp(i->type->key, "namespaces") != 0 &&
             strcmp(i->type->resource, "customresourcedefinitions") != 0))
            continue;
        int rc = again.status ? 0 : ask_plan(p, q, since, until, &again, err);
        if (rc) return rc;
        if (!still_goes(mp_read_buf(&again.packed), i))
            i->note = "it or its contents changed after the preview";
    }
    return 0;
}

void undo_query_free(struct undo_query *q)
{
    buf_free(&q->users);
    buf_free(&q->spared);
    buf_free(&q->revisions);
}
