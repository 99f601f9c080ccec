/* Clients that write through the gate of any master, and record what was acknowledged. */
#include "sites/site_sim.h"

enum { WRITERS = 3, KEYS = 4, WRITE_PATIENCE_US = 3 * US };

struct writer {
    struct sim *sim;
    struct master_process *at;
    uint64_t attempt; /* It is raised when the writer gives up waiting. */
    unsigned missing; /* The keys that it has found missing, as a bit mask. */
};

struct write {
    struct writer *writer;
    struct master_process *at;
    uint64_t attempt, value, sent_us;
    unsigned key;
};

static void writer_next(void *arg);

static void write_finish(const struct write *w)
{
    struct sim *s = w->writer->sim;
    if (w->writer->attempt != w->attempt) return;
    w->writer->attempt++;
    sim_after(s, NULL, random_below(s, 2 * s->profile.think_us), writer_next, w->writer);
}

/* The response may have been on its way when the master was fenced, so what it had folded by then is allowed. */
static void write_record(const struct write *w, uint64_t revision)
{
    struct sim *s = w->writer->sim;
    const struct site_process *p = w->at->site;
    const struct acknowledged a = {p->branch, revision, w->value};
    const struct revision_fact *f = branch_fact(p->branch, revision);
    if (!f || f->value != w->value)
        sim_fail(s, "an acknowledged write is not in the log at revision %" PRIu64, revision);
    if (p->is_fenced && revision > p->fenced_at &&
        revision > w->at->core.sites->file.rewind_to.revision)
        sim_fail(s, "%s acknowledges revision %" PRIu64 " although it has heard of its successor",
                 w->at->m->name, revision);
    buf_append(&s->sites->acknowledged, &a, sizeof a);
    s->history.acknowledged++;
    if (s->now_us - w->sent_us > s->sites->longest_write_us)
        s->sites->longest_write_us = s->now_us - w->sent_us;
}

static void write_answered(struct command *c, const struct result *r)
{
    const struct write *w = c->data;
    struct sim *s = w->writer->sim;
    sim_mix(s, "write", &r->revision, sizeof r->revision);
    if (r->http < 400 && c->kind == kind_configmap) write_record(w, r->revision);
    if (r->http >= 400) s->history.refused++;
    if (r->http >= 500) w->writer->at = NULL;
    if (r->http == 404) w->writer->missing |= 1u << w->key;
    write_finish(w);
}

static void write_times_out(void *arg)
{
    struct write *w = arg;
    if (w->writer->attempt == w->attempt) w->writer->at = NULL;
    write_finish(w);
}

static struct command *secret_command(struct sim *s)
{
    mem_auto char *name = mem_printf("s%" PRIu64, ++s->next_value);
    struct command *c = command_new(COMMAND_CREATE, kind_secret, istr_of("default"), str_of(name),
                                    istr_of("tester"));
    c->body = sim_doc("{'metadata':{},'data':{'v':'" SECRET_TEXT "'},'type':'Opaque'}");
    if (!(s->guards_off & GUARD_SITE_SEAL))
        c->body = seal_encrypt(&cluster_seal_keys, c->body, NULL);
    return c;
}

void writers_send_secret(struct master_process *proc)
{
    gate_command(&proc->core.gate.gate, secret_command(proc->m->sim), &proc->home);
}

/* The last key is a Lease, whose old versions --keep-past removes by erasures. */
static struct command *write_command(struct write *w)
{
    bool is_lease = w->key == KEYS - 1, creates = w->writer->missing >> w->key & 1;
    mem_auto char *name = mem_printf("k%u", w->key);
    mem_auto char *body =
        is_lease ? mem_printf("{'metadata':{},'spec':{'holderIdentity':'%llu'}}",
                              (unsigned long long)w->value)
                 : mem_printf("{'metadata':{},'data':{'text':'%s','v':'%llu'}}",
                              sim_padding(w->writer->sim), (unsigned long long)w->value);
    struct command *c = command_new(creates ? COMMAND_CREATE : COMMAND_UPDATE,
                                    is_lease ? kind_lease : kind_configmap, istr_of("default"),
                                    str_of(name), istr_of("tester"));
    w->writer->missing &= ~(1u << w->key);
    c->body = sim_doc(body);
    return c;
}

static void writer_next(void *arg)
{
    struct writer *writer = arg;
    struct sim *s = writer->sim;
    if (!s->clients_active) return sim_after(s, NULL, 200 * MS, writer_next, writer);
    if (!writer->at || writer->at->dead || random_chance(s, 50)) writer->at = process_pick(s);
    if (!writer->at || atomic_load(&writer->at->core.gate.gate.not_serving)) {
        writer->at = NULL;
        sim_after(s, NULL, 50 * MS, writer_next, writer);
        return;
    }
    struct write *w = mem_new(struct write);
    *w = (struct write){writer,          writer->at, writer->attempt,
                        ++s->next_value, s->now_us,  (unsigned)random_below(s, KEYS)};
    struct command *c = random_chance(s, 10) ? secret_command(s) : write_command(w);
    c->done = write_answered;
    c->data = w;
    s->history.count++;
    gate_command(&w->at->core.gate.gate, c, &w->at->home);
    sim_after(s, NULL, WRITE_PATIENCE_US, write_times_out, w);
}

void writers_start(struct sim *s)
{
    s->clients_active = true;
    for (unsigned i = 0; i < WRITERS; i++)
        writer_next(mem_copy(&(struct writer){.sim = s}, sizeof(struct writer)));
}
