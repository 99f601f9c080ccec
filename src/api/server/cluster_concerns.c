#include "api/server/cluster_concerns.h"

#include "proto/scalar/timefmt.h"

bool master_answers(const struct gate_member *m)
{
    return m->up && m->silent_ms < MASTER_SILENT_MS;
}

/* Each master tells the others what is wrong with it. */
static bool master_says(const struct gate_member *m, struct str text)
{
    struct str rest = str_of(m->concerns), line;
    while (text.n && master_answers(m) && str_split(&rest, '\n', &line))
        if (str_eq(line, text)) return true;
    return false;
}

/* "m1, m3: TEXT", unless a master before this one says the same. */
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
    const struct gate_member *masters[GATE_MEMBERS_MAX]; /* the one that was asked is the first */
    unsigned count = 0, put = 0;
    for (int others = 0; others < 2; others++)
        for (unsigned i = 0; i < s->member_count; i++)
            if ((strcmp(s->members[i].name, s->self) != 0) == others)
                masters[count++] = &s->members[i];
    for (unsigned i = 0; i < count; i++) {
        struct str rest = str_of(masters[i]->concerns), line;
        while (str_split(&rest, '\n', &line)) put += put_once(masters, count, i, line, lines);
    }
    return put;
}

static void put_down(const struct gate_member *m, int64_t now_s, struct buf *lines)
{
    buf_printf(lines, "%s is down: it has not answered for ", m->name);
    time_put_age((int64_t)(m->silent_ms / 1000), lines);
    if (m->why_down[0]) buf_printf(lines, " (%s)", m->why_down);
    if (m->certificate_s && m->certificate_s <= now_s) {
        char time[TIME_TEXT];
        time_format_s(m->certificate_s, time);
        buf_printf(lines,
                   ". Its certificate has expired at %s: put a new one into the files of "
                   "--cert and --key\n",
                   time);
        return;
    }
    if (strstr(m->why_down, "certificate")) {
        buf_puts(lines, ". It runs: look whether its clock is far off, and else at its log and its "
                        "--cert and --ca\n");
        return;
    }
    buf_puts(
        lines,
        ". Start it; its log says why it ended. If its disk is lost, 'logship join' (in a cluster "
        "of 'logship init') or 'logship master replace' puts an empty one in its place\n");
}

static unsigned put_down_masters(const struct gate_status *s, struct buf *lines)
{
    unsigned down = 0;
    for (unsigned i = 0; i < s->member_count; i++) {
        if (master_answers(&s->members[i])) continue;
        put_down(&s->members[i], s->now_s, lines);
        down++;
    }
    unsigned up = s->member_count - down, majority = s->member_count / 2 + 1;
    if (s->leader[0] || !s->member_count) return down;
    if (up < majority)
        buf_printf(lines,
                   "there is no leader, so nothing can be changed: %u of %u masters answer%s, and "
                   "%u must\n",
                   up, s->member_count, up == 1 ? "s" : "", majority);
    else
        buf_puts(lines, "there is no leader, so nothing can be changed. The masters elect one "
                        "within seconds; if not, their logs say why\n");
    return down + 1;
}

static void put_node(const struct gate_node *n, struct buf *lines)
{
    if (strcmp(n->condition, "Ready") != 0)
        buf_printf(lines, "node %s reports %s", n->name, n->condition);
    else if (n->since[0])
        buf_printf(lines, "node %s is not ready", n->name);
    else
        buf_printf(lines, "node %s has never been ready", n->name);
    if (n->since[0]) buf_printf(lines, " since %s", n->since);
    size_t length = strlen(n->message);
    if (length)
        buf_printf(lines, ": %.*s", (int)length - (n->message[length - 1] == '.'), n->message);
    buf_printf(lines, ". Look at 'kubectl describe node %s', and at the log of its agent\n",
               n->name);
}

static unsigned put_nodes(const struct gate_nodes *nodes, struct buf *lines)
{
    unsigned shown = 0;
    for (; shown < GATE_NODES_MAX && shown < nodes->troubled; shown++)
        put_node(&nodes->first[shown], lines);
    if (nodes->troubled == shown) return shown;
    buf_printf(lines, "%zu more nodes are not ready or short of something: 'kubectl get nodes'\n",
               nodes->troubled - shown);
    return shown + 1;
}

unsigned cluster_concerns_put(const struct gate_status *s, struct buf *lines)
{
    unsigned own = put_of_masters(s, lines), down = put_down_masters(s, lines);
    return own + down + put_nodes(&s->nodes, lines);
}
