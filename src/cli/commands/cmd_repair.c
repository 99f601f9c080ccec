/* `logship repair accept-loss` records that an operator accepts history of which no copy is left. */
#include "cli/commands/commands.h"

#include "actors/system/guarded_objects.h"
#include "base/mem.h"
#include "history/repair/accepted_loss.h"
#include "proto/record/record.h"
#include "terminal/confirm.h"
#include "terminal/print.h"

const char about_repair[] =
    "Masters repair damaged data by themselves. These commands are for what they cannot repair.";
static const char about_accept_loss[] =
    "Accept that no copy of some history is left, so that 'logship status' no longer reports it.\n"
    "That command names the ID of each loss. Without an ID, all reported losses are accepted.\n\n"
    "Nothing is deleted, the masters keep looking for a copy, and queries still say what they may\n"
    "lack. The decision is a Secret in kube-system, so the log has its time and author. Delete\n"
    "that Secret to take it back.";

struct reported_loss {
    struct loss_id id;
    struct str problem; /* The line of the status that names it. */
    bool is_chosen;
};

struct reported_losses {
    struct reported_loss *items;
    size_t count, cap;
};

static struct reported_loss *losses_find(const struct reported_losses *all, const char *id)
{
    for (size_t i = 0; i < all->count; i++)
        if (strcmp(all->items[i].id.text, id) == 0) return &all->items[i];
    return NULL;
}

static void losses_read(struct reported_losses *all, struct mp problems, bool are_chosen)
{
    mp_each(it, problems) {
        struct reported_loss loss = {.problem = mp_str(it.value), .is_chosen = are_chosen};
        for (struct str rest = loss.problem; loss_id_next(&rest, &loss.id);) {
            if (losses_find(all, loss.id.text)) continue;
            mem_grow(all->items, all->count, all->cap, 4);
            all->items[all->count++] = loss;
        }
    }
}

static int loss_accept(struct session *s, const struct reported_loss *loss, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf secret = BUF_INIT;
    mem_auto char *name = mem_printf(ACCEPTED_LOSS_PREFIX "%s", loss->id.text);
    record_write_json(
        &secret,
        RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", name),
                         FIELD_MAP("annotations", FIELD_TEXT("logship.io/loss", loss->problem))),
               FIELD_TEXT("type", ACCEPTED_LOSS_TYPE)));
    int rc = session_fetch(s,
                           SESSION_CALL(.method = "POST",
                                        .path = "/api/v1/namespaces/" GUARDED_NAMESPACE "/secrets",
                                        .body = buf_str(&secret)),
                           &a, err);
    /* The status may still report a loss that was accepted a moment ago. */
    if (rc && a.status != 409) return rc;
    print_line(stdout, "accepted %s, in the Secret " GUARDED_NAMESPACE "/%s", loss->id.text, name);
    return 0;
}

static int losses_accept(struct invocation *c, struct reported_losses *all, struct error *err)
{
    for (int i = 0; i < c->operand_count; i++) {
        struct reported_loss *loss = losses_find(all, c->operands[i]);
        if (!loss)
            return error_set(err, E_NOTFOUND,
                             "no master reports a loss with the ID %.70s; see 'logship status'",
                             c->operands[i]);
        loss->is_chosen = true;
    }
    if (!all->count) print_line(stdout, "No master reports a loss.");
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].is_chosen)
            print_line(stdout, "%s: %.*s", all->items[i].id.text, STR_ARGS(all->items[i].problem));
    if (all->count && !c->yes && !confirm("Accept this loss"))
        return error_set(err, E_DENIED, "nothing was accepted: answer yes, or give --yes");
    int rc = 0;
    for (size_t i = 0; !rc && i < all->count; i++)
        if (all->items[i].is_chosen) rc = loss_accept(c->session, &all->items[i], err);
    return rc;
}

int cmd_repair_accept_loss(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer status = {0};
    struct reported_losses all = {0};
    int rc = cli_parse(c, about_accept_loss, NULL, 0);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = session_fetch(c->session, SESSION_CALL(.path = "/logship/status"), &status, err);
    if (rc) return rc;
    const struct mp problems = mp_get(mp_read_buf(&status.packed), "concerns");
    if (problems.type != MP_ARRAY)
        return error_set(err, E_UNSUPPORTED, "the status of this server has no list of problems");
    losses_read(&all, problems, !c->operand_count);
    rc = losses_accept(c, &all, err);
    mem_free(all.items);
    return rc;
}
