#include "api/server/cluster_health.h"

#include "api/server/advice.h"
#include "proto/scalar/timefmt.h"

bool master_is_responsive(const struct gate_member *m)
{
    return m->up && m->silent_ms < MASTER_SILENT_MS;
}

static bool master_could_restart(const struct gate_member *m)
{
    const struct str words = STR(PROBLEM_NO_RESTART), problems = m->health_problems;
    return !problems.n || !memmem(problems.p, problems.n, words.p, words.n);
}

struct quorum_margin cluster_health_margin(const struct gate_status *s)
{
    struct quorum_margin q = {0};
    for (const struct gate_member *m = s->members; m < s->members + s->member_count; m++) {
        if (m->is_learner) continue;
        q.voters++;
        q.available += master_is_responsive(m) && master_could_restart(m);
    }
    q.needed = q.voters / 2 + 1;
    return q;
}

/* Returns whether the master is responsive and lists `text` among the health problems that it sends to its peers. */
static bool master_says(const struct gate_member *m, struct str text)
{
    struct str rest = m->health_problems, line;
    while (text.n && master_is_responsive(m) && str_split(&rest, '\n', &line))
        if (str_eq(line, text)) return true;
    return false;
}

/* Appends a line such as "m1, m3: TEXT" that names all masters with this problem, unless a master before index `at` has
 * it too. Returns the number of lines appended. */
static unsigned put_once(const struct gate_member *const *masters, unsigned count, unsigned at,
                         struct str text, struct buf *lines)
{
    if (!master_says(masters[at], text)) return 0;
    for (unsigned i = 0; i < at; i++)
        if (master_says(masters[i], text)) return 0;
    buf_puts(lines, masters[at]->name);
    for (unsigned i = at + 1; i < count; i++)
        if (master_says(masters[i], text)) buf_printf(lines, ", %s", masters[i]->name);
    buf_printf(lines, ": %.*s\n", STR_ARGS(text));
    return 1;
}

static unsigned put_of_masters(const struct gate_status *s, struct buf *lines)
{
    const struct gate_member *masters[GATE_MEMBERS_MAX]; /* The queried master comes first. */
    unsigned count = 0, put = 0;
    for (int others = 0; others < 2; others++)
        for (unsigned i = 0; i < s->member_count; i++)
            if ((strcmp(s->members[i].name, s->self) != 0) == others)
                masters[count++] = &s->members[i];
    for (unsigned i = 0; i < count; i++) {
        struct str rest = masters[i]->health_problems, line;
        while (str_split(&rest, '\n', &line)) put += put_once(masters, count, i, line, lines);
    }
    return put;
}

/* A refused connection proves that the network works and that the master does not run. */
static bool master_is_stopped(const struct gate_member *m)
{
    return !m->up && strstr(m->why_down, "connection refused");
}

static void put_down(const struct gate_status *s, const struct gate_member *m, bool has_majority,
                     struct buf *lines)
{
    buf_auto struct buf problem = BUF_INIT;
    const struct advice replace = advice_to_replace(m->name, s->manages_keys);
    struct advice advice = {.id = ADVICE_REACH_MASTER, .subject = m->address};
    buf_printf(&problem, "%s is down: it has not answered for ", m->name);
    time_put_age((int64_t)(m->silent_ms / 1000), &problem);
    if (m->why_down[0]) buf_printf(&problem, " (%s)", m->why_down);
    if (m->certificate_s && m->certificate_s <= s->now_s && !s->manages_keys) {
        char time[TIME_TEXT];
        time_format_s(m->certificate_s, time);
        buf_printf(&problem, ". Its certificate has expired at %s", time);
        advice.id = ADVICE_RENEW_CERTIFICATE;
    } else if (strstr(m->why_down, "certificate") || strstr(m->why_down, "unknown ca")) {
        advice.id = ADVICE_CHECK_TRUST;
    } else if (m->up) {
        advice.id = ADVICE_RESTART_MASTER;
    } else {
        if (master_is_stopped(m)) advice.id = ADVICE_START_MASTER;
        if (has_majority) advice.then = &replace;
    }
    advice_put_problem(lines, &advice, "%s", problem.data);
}

/* Restoring while a majority is still running would create a second cluster. A master that cannot tell whether the
 * others are stopped therefore asks the operator to check that first. */
static void put_no_majority(const struct gate_status *s, unsigned up, unsigned voters,
                            unsigned unexplained, struct buf *lines)
{
    const struct advice how = {.id = ADVICE_RESTORE_DIRECTORIES,
                               .then = s->sites_json ? ADVICE(ADVICE_PROMOTE_OTHER) : NULL},
                        restore = {.id = ADVICE_RESTORE_MAJORITY,
                                   .subject = s->data_dir,
                                   .then = &how},
                        ask = {.id = ADVICE_ASK_ANOTHER_MASTER,
                               .then = s->revision || s->has_log ? &restore : NULL};
    unsigned majority = voters / 2 + 1;
    advice_put_problem(lines, unexplained >= majority ? &ask : ask.then,
                       "there is no leader, so nothing can be changed: %u of %u masters answer%s, "
                       "and a quorum needs %u",
                       up, voters, up == 1 ? "s" : "", majority);
}

static unsigned put_down_masters(const struct gate_status *s, struct buf *lines)
{
    unsigned down = 0, voters = 0, up = 0, unexplained = 0;
    for (unsigned i = 0; i < s->member_count; i++) {
        const struct gate_member *m = &s->members[i];
        if (m->is_learner) continue;
        voters++;
        up += master_is_responsive(m);
        unexplained += !master_is_responsive(m) && !master_is_stopped(m);
    }
    bool has_majority = up > voters / 2;
    for (unsigned i = 0; i < s->member_count; i++) {
        if (master_is_responsive(&s->members[i])) continue;
        put_down(s, &s->members[i], has_majority, lines);
        down++;
    }
    if (s->leader[0] || !voters) return down;
    if (has_majority)
        advice_put_problem(lines, ADVICE(ADVICE_AWAIT_ELECTION),
                           "there is no leader, so nothing can be changed");
    else
        put_no_majority(s, up, voters, unexplained, lines);
    return down + 1;
}

/* The agent's message may end with a command, so it is placed last, where no punctuation follows it. */
static void put_condition(const char *node, const struct gate_condition *c, struct buf *lines)
{
    buf_auto struct buf problem = BUF_INIT;
    if (strcmp(c->type, "Ready") != 0)
        buf_printf(&problem, "node %s reports %s", node, c->type);
    else if (c->since[0])
        buf_printf(&problem, "node %s is not ready", node);
    else
        buf_printf(&problem, "node %s has never been ready", node);
    if (c->since[0]) buf_printf(&problem, " since %s", c->since);
    if (!c->is_unknown) {
        buf_puts(&problem, ". ");
        advice_put(ADVICE(ADVICE_LOOK_AT_NODE, .subject = node), &problem);
    }
    if (c->message[0])
        buf_printf(&problem, "%s: %s", c->is_unknown ? "" : ", which says", c->message);
    advice_put_problem(lines, c->is_unknown ? ADVICE(ADVICE_START_AGENT, .subject = node) : NULL,
                       "%s", problem.data);
}

static unsigned put_nodes(const struct gate_nodes *nodes, struct buf *lines)
{
    unsigned shown = 0, put = 0;
    for (; shown < GATE_NODES_MAX && shown < nodes->troubled; shown++) {
        const struct gate_node *n = &nodes->first[shown];
        for (unsigned i = 0; i < n->condition_count; i++, put++)
            put_condition(n->name, &n->conditions[i], lines);
    }
    if (nodes->troubled == shown) return put;
    advice_put_problem(lines, ADVICE(ADVICE_LIST_NODES),
                       "%zu more nodes are not ready or under resource pressure",
                       nodes->troubled - shown);
    return put + 1;
}

static unsigned put_address(const struct gate_status *s, struct buf *lines)
{
    if (!s->address_floats || s->address_holder[0]) return 0;
    advice_put_problem(lines, ADVICE(ADVICE_AWAIT_HOLDER),
                       "no master holds the floating address %s", s->cluster_address);
    return 1;
}

static unsigned put_sites(const struct gate_status *s, struct buf *lines)
{
    unsigned count = 0;
    for (const char *c = str_not_null(s->site_problems); *c; c++) count += *c == '\n';
    if (count) buf_puts(lines, s->site_problems);
    return count;
}

unsigned cluster_health_put(const struct gate_status *s, struct buf *lines)
{
    unsigned own = put_of_masters(s, lines), down = put_down_masters(s, lines);
    unsigned address = put_address(s, lines), sites = put_sites(s, lines);
    return own + down + address + sites + put_nodes(&s->nodes, lines);
}
