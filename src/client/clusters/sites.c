#include "client/clusters/sites.h"

#include "base/mem.h"
#include "base/printable.h"
#include "terminal/local_time.h"

#include <inttypes.h>

/* A restored copy keeps the cluster's ID, but its revisions jump much further than any standby master can be behind. */
static const int64_t REVISIONS_APART_MAX = (int64_t)1 << 32;

bool site_has_responded(const struct site *s)
{
    return s->report.state >= SITE_NOT_FOUND;
}

static bool is_same_cluster(const struct site *a, const struct site *b)
{
    return a->report.cluster_id[0] && !strcmp(a->report.cluster_id, b->report.cluster_id) &&
           llabs(a->report.revision - b->report.revision) < REVISIONS_APART_MAX;
}

static bool has_same_ca(const struct site *a, const struct site *b)
{
    return a->has_ca && b->has_ca && digest_equal(&a->ca, &b->ca);
}

bool sites_look_equal(const struct site *a, const struct site *b)
{
    return has_same_ca(a, b) && !strcmp(a->ns, b->ns);
}

bool site_has_sibling(const struct site_list *l, const struct site *s)
{
    for (const struct site *other = l->items; other < l->items + l->count; other++)
        if (other != s && has_same_ca(s, other)) return true;
    return false;
}

/* A CA does not identify a cluster if sites of different clusters are known to have it. */
static bool is_ca_shared(const struct site_list *l, const struct site *s)
{
    for (const struct site *other = l->items; other < l->items + l->count; other++)
        if (other->report.cluster_id[0] && has_same_ca(s, other) && !is_same_cluster(s, other))
            return true;
    return false;
}

static bool can_stand_for(const struct site_list *l, const struct site *source,
                          const struct site *s)
{
    if (!site_has_responded(source)) return false;
    if (source == s) return true;
    if (s->report.cluster_id[0]) return is_same_cluster(source, s) && !strcmp(source->ns, s->ns);
    return !site_has_responded(s) && source->report.cluster_id[0] && sites_look_equal(source, s) &&
           !is_ca_shared(l, source);
}

/* A site that has just received an object is better than one that has not, whatever lag they report. */
static bool is_better_source(const struct site *a, const struct site *b)
{
    bool a_is_current = a->report.lag_ms <= SITES_LAG_MAX_MS,
         b_is_current = b->report.lag_ms <= SITES_LAG_MAX_MS;
    if (a_is_current && b_is_current && a->report.state != b->report.state)
        return a->report.state > b->report.state;
    return a->report.lag_ms < b->report.lag_ms;
}

void sites_assess(struct site_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        struct site *s = &l->items[i];
        s->cluster = i;
        s->source = NULL;
        for (size_t k = 0; k < l->count; k++) {
            const struct site *other = &l->items[k];
            if (k < i && is_same_cluster(s, other)) s->cluster = other->cluster;
            if (can_stand_for(l, other, s) && (!s->source || is_better_source(other, s->source)))
                s->source = other;
        }
    }
}

static int64_t known_until_ms(const struct site_list *l, const struct site *s)
{
    return l->now_ms - s->report.lag_ms;
}

static bool is_behind(const struct site_list *l, const struct site *s)
{
    return s->report.lag_ms > SITES_LAG_MAX_MS && known_until_ms(l, s) < l->until_ms;
}

/* --- clocks --- */

struct clock_spread {
    const struct site *ahead, *behind;
    int64_t ms; /* The offset between the two clocks, or 0 if it may be within the bound. */
};

static struct clock_spread clock_spread_of(const struct site_list *l)
{
    enum { DATE_PRECISION_MS = 1000 };
    struct clock_spread widest = {0};
    for (const struct site *a = l->items; a < l->items + l->count; a++)
        for (const struct site *b = l->items; b < l->items + l->count; b++) {
            int64_t ms = a->report.offset_ms - b->report.offset_ms;
            if (site_has_responded(a) && site_has_responded(b) && a->cluster != b->cluster &&
                ms > SITES_CLOCK_BOUND_MS + DATE_PRECISION_MS && ms > widest.ms)
                widest = (struct clock_spread){.ahead = a, .behind = b, .ms = ms};
        }
    return widest;
}

int64_t sites_uncertainty_ms(const struct site_list *l)
{
    return SITES_CLOCK_BOUND_MS + clock_spread_of(l).ms;
}

/* --- results --- */

/* The later lines of a connection error give advice for a single cluster, such as to try --context. */
struct str site_reason(const struct site *s)
{
    const char *text = s->report.error.text;
    return (struct str){text,
                        s->report.state == SITE_UNREACHABLE ? strcspn(text, "\n") : strlen(text)};
}

/* Returns whether all sites failed in the same way, as they do after a mistake in the command. */
static bool is_common_error(const struct site_list *l)
{
    for (const struct site *s = l->items; s < l->items + l->count; s++)
        if (s->report.state == SITE_ANSWERED || s->report.state == SITE_UNREACHABLE ||
            strcmp(s->report.error.text, l->items->report.error.text) != 0)
            return false;
    return true;
}

static void put_site_notes(const struct site_list *l, const struct site *s,
                           const struct time_zone *zone, struct buf *out)
{
    if (!s->source)
        buf_printf(out, "%s is missing: %.*s\n", s->name, STR_ARGS(site_reason(s)));
    else if (!site_has_responded(s))
        buf_printf(out, "%s is covered by %s, a site of the same cluster: %.*s\n", s->name,
                   s->source->name, STR_ARGS(site_reason(s)));
    else if (s->source == s && s->report.state == SITE_NOT_FOUND)
        buf_printf(out, "%s: %.*s\n", s->name, STR_ARGS(site_reason(s)));
    if (!site_has_responded(s) || !is_behind(l, s)) return;
    buf_printf(out, "%s is a standby master that has the history only up to ", s->name);
    put_local_time(zone, known_until_ms(l, s) / 1000, out);
    buf_printf(out, ", %" PRId64 " s ago", s->report.lag_ms / 1000);
    if (s->source && s->source != s) buf_printf(out, "; %s has later changes", s->source->name);
    buf_puts(out, ".\n");
}

void sites_put_notes(const struct site_list *l, const struct time_zone *zone, struct buf *out)
{
    size_t start = out->len;
    const struct clock_spread spread = clock_spread_of(l);
    for (size_t i = 0; i < l->count && !is_common_error(l); i++)
        put_site_notes(l, &l->items[i], zone, out);
    if (spread.ms)
        buf_printf(out, "Warning: the clock of %s is about %" PRId64 " s ahead of that of %s.\n",
                   spread.ahead->name, spread.ms / 1000, spread.behind->name);
    printable_escape(out, start, PRINTABLE_LINES);
}

int sites_exit_status(const struct site_list *l, struct error *err)
{
    bool has_result = false, is_complete = true;
    int status = 0;
    for (const struct site *s = l->items; s < l->items + l->count; s++) {
        has_result |= s->report.state == SITE_ANSWERED;
        is_complete &= s->source && !is_behind(l, s->source);
        if (s->source == s && s->report.exit_status > status) status = s->report.exit_status;
    }
    if (has_result) return is_complete ? status : SITES_EXIT_INCOMPLETE;
    if (is_common_error(l)) return error_set(err, E_INVALID, "%s", l->items->report.error.text);
    return error_set(err, E_NOTFOUND, "no cluster has a result");
}

void site_add_record(const struct site_list *l, const struct site *s, struct mp result,
                     struct record_list *out)
{
    static const char *const states[] = {[SITE_UNREACHABLE] = "unreachable",
                                         [SITE_FAILED] = "failed",
                                         [SITE_NOT_FOUND] = "notFound",
                                         [SITE_ANSWERED] = "answered"};
    const char *source = s->source && s->source != s ? s->source->name : NULL;
    record_list_add(
        out, RECORD(FIELD_TEXT("name", s->name), FIELD_TEXT("state", states[s->report.state]),
                    OMIT_EMPTY(FIELD_TEXT("id", s->report.cluster_id)),
                    OMIT_EMPTY(FIELD_TEXT("reason", site_reason(s))),
                    OMIT_EMPTY(FIELD_TEXT("coveredBy", source)),
                    FIELD_IF(s->report.lag_ms, FIELD_TIME_MS("knownUntil", known_until_ms(l, s))),
                    OMIT_EMPTY(FIELD_VALUE("result", result))));
}

void sites_free(struct site_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        struct site *s = &l->items[i];
        mem_free(s->name);
        mem_free(s->context);
        mem_free(s->kubeconfig);
        mem_free(s->ns);
        buf_free(&s->output);
        buf_free(&s->messages);
    }
    mem_free(l->items);
    *l = (struct site_list){0};
}
