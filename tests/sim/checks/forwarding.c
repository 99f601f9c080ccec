/* The leader answers every command that a follower forwards, also one that it cannot read. */
#include "sim.h"

enum { ANSWER_WITHIN_US = 5 * US, STEP_US = 5 * MS };

static void probe_answered(struct command *c, const struct result *r)
{
    *(int *)c->data = r->http;
}

static bool was_logged(const struct sim *s, size_t since, const char *text)
{
    for (size_t i = since; i < s->log_count; i++)
        if (strstr(s->log_lines[i % COUNT_OF(s->log_lines)], text)) return true;
    return false;
}

/* Deletes an object that does not exist, which leaves the log as it is. Returns the status of the
 * answer, or 0 if the leader has changed meanwhile. */
static int probe(struct sim_master *follower, const struct kind *kind, const char *ns)
{
    static int http;
    struct sim *s = follower->sim;
    const struct sim_master *leader = sim_leader(s);
    struct command *c =
        command_new(COMMAND_DELETE, kind, ns ? istr_of(ns) : NULL, STR("x"), istr_of("tester"));
    http = 0;
    c->done = probe_answered;
    c->data = &http;
    gate_command(&follower->process->core.gate.gate, c, &follower->process->home);
    for (uint64_t waited = 0; !http && waited < ANSWER_WITHIN_US; waited += STEP_US) {
        sim_run(s, STEP_US);
        if (sim_leader(s) != leader || !follower->process) return 0;
    }
    if (!http || lie_now(s, LIE_FORWARD_SILENT))
        sim_fail(s, "%s gets no answer to a forwarded command for %s", follower->name, kind->key);
    return http;
}

static struct sim_master *find_follower(struct sim *s)
{
    const struct sim_master *leader = sim_leader(s);
    for (unsigned i = 0; leader && i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        if (m != leader && m->process && !m->excluded && !m->damaged && !m->leaving) return m;
    }
    return NULL;
}

void forwarding_check(struct sim *s)
{
    static const struct {
        const char *kind, *ns;
        int http;
    } probes[] = {
        {.kind = "probes.sim.example", .ns = "default", .http = 404},
        {.kind = "probes.sim.example", .http = 404},
        {.kind = "configmaps", .http = 500}, /* The leader cannot read it: it lacks a namespace. */
    };
    struct sim_master *follower = find_follower(s);
    for (size_t i = 0; follower && i < COUNT_OF(probes); i++) {
        size_t since = s->log_count;
        int http = probe(follower, kind_by_key(str_of(probes[i].kind)), probes[i].ns);
        if (!http) return;
        if (http != probes[i].http)
            sim_fail(s, "a forwarded command for %s gets %d", probes[i].kind, http);
        if (http == 500 && !was_logged(s, since, "the leader cannot read a request"))
            sim_fail(s, "the leader has not logged a command that it cannot read");
    }
}
