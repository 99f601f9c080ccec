/* A listed follower that never answers, but floods the voters with requests for wrong positions and with garbage, and
 * an unlisted master that claims to have been promoted. */
#include "sites/site_sim.h"

enum { BURST = 6 };

struct rogue_request {
    struct site_request request;
    struct master_process *to;
};

static void rogue_answered(struct site_request *r)
{
    buf_free(&r->request);
    buf_free(&r->response);
    mem_free(container_of(r, struct rogue_request, request));
}

static void stranger_put_view(struct master_process *to, struct buf *out)
{
    mem_auto struct site_view *v = mem_copy(sites_view(to->core.sites), sizeof *v);
    const struct site_branch b = {
        .id = 77, .site = "stranger", .fork = {1, 1, 1}, .skips_to = UINT64_C(1) << 50};
    site_view_add_branch(v, &b);
    site_view_add_founder(v, 77, "stranger:2380");
    record_write(out, FIELD_STRUCT(NULL, &site_view_layout, v));
}

/* The rogue copies the report of the master that it calls, so that it passes for a follower of the same branch. */
static void rogue_write(struct master_process *to, struct buf *out)
{
    struct sim *s = to->m->sim;
    buf_auto struct buf view = BUF_INIT;
    struct site_message m = {.view.type = MP_END, .keys.type = MP_END, .cargo = SITE_CARGO_ASK};
    bool is_stranger = random_chance(s, 200), is_garbage = random_chance(s, 100);
    sites_describe(to->core.sites, &m.report);
    m.report.follows = true;
    m.report.leads = m.report.serves = false;
    m.report.at = (struct site_master){.api = ROGUE_API, .key = 42};
    m.report.index = random_below(s, 2 * m.report.index + 1);
    m.report.last_id = random_chance(s, 500) ? SITE_ID_LIMIT - 1 - random_below(s, 9) : 0;
    m.after = random_chance(s, 500) ? m.report.index : random_below(s, SITE_ID_LIMIT);
    m.state_offset = random_below(s, 1 << 20);
    m.until = m.state_offset % 8 ? m.state_offset % 1000 : 0;
    if (random_chance(s, 300)) store_chain_at(to->store, m.after, &m.chain, NULL);
    if (is_stranger) {
        snprintf(m.report.at.api, sizeof m.report.at.api, "stranger:%" PRIu64, m.state_offset);
        stranger_put_view(to, &view);
        m.view = mp_read_buf(&view);
    }
    site_message_write(&m, out);
    if (is_garbage && is_stranger) out->data[random_below(s, out->len)] ^= 1 << random_below(s, 8);
    if (is_garbage && !is_stranger) out->len = random_below(s, out->len);
}

static void rogue_burst(void *arg)
{
    struct master_process *to = arg;
    for (unsigned i = 0; i < BURST && sites_view(to->core.sites)->origin; i++) {
        struct rogue_request *r = mem_new(struct rogue_request);
        r->request.done = rogue_answered;
        rogue_write(to, &r->request.request);
        sites_serve(to->core.sites, &r->request);
    }
    process_wake(to);
}

static void rogue_act(void *arg)
{
    struct sim *s = arg;
    struct master_process *to = process_pick(s);
    if (s->faults_over) return;
    sim_after(s, NULL, random_between(s, 1 * MS, 40 * MS), rogue_act, s);
    if (to && !to->core.follows) sim_after(s, to, 0, rogue_burst, to);
}

void rogue_start(struct sim *s)
{
    rogue_act(s);
}

/* The waiting requests are all that a master keeps for other masters. */
void rogue_check_process(struct master_process *proc)
{
    struct sites *sites = proc->core.sites;
    unsigned waiting = 0;
    list_each(it, &sites->serving.waiting) waiting++;
    /* Only with small pieces do the honest standby masters ask for several ranges each. */
    if (waiting > (proc->m->sim->piece_bytes ? SITE_WINDOW_DEPTH * proc->m->sim->master_count
                                             : SITE_MASTERS_MAX))
        sim_fail(proc->m->sim, "%s holds %u requests of followers", proc->m->name, waiting);
}
