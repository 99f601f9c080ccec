#include "setup/machine/range_check.h"

#include "proto/settings/setting.h"
#include "setup/machine/network_items.h"
#include "setup/master/master_args.h"

static void set_ranges(struct machine *m, enum range_use use, struct str text)
{
    if (!text.n || !ip_ranges_parse(text, m->ranges.of[use], &m->ranges.count[use]))
        m->ranges.count[use] = 0;
}

void range_check_read_options(struct machine *m)
{
    static const enum setting settings[RANGE_USES] = {
        [RANGE_PODS] = SETTING_CLUSTER_CIDR, [RANGE_SERVICES] = SETTING_SERVICE_CLUSTER_IP_RANGE};
    for (enum range_use use = 0; use < RANGE_USES; use++) {
        const char *given = options_file_get(&m->master.options, range_option(use));
        set_ranges(m, use, str_of(given ? given : setting_default(settings[use])));
    }
}

void range_check_read_answer(struct machine *m, struct mp answer)
{
    set_ranges(m, RANGE_PODS, mp_str(mp_get(answer, "podRanges")));
    set_ranges(m, RANGE_SERVICES, mp_str(mp_get(answer, "serviceRanges")));
    m->ranges.has_network_plugin = mp_bool(mp_get(answer, "networkPlugin"), false);
}

/* The most severe conflict found for the pod ranges and for the Service ranges. Among equally severe conflicts, only
 * the first is reported. */
struct findings {
    const struct cluster_ranges *ranges;
    enum range_conflict worst[RANGE_USES];
    struct buf why[RANGE_USES];
};

static void examine(void *ctx, const struct network_item *item)
{
    struct findings *f = ctx;
    for (enum range_use use = 0; use < RANGE_USES; use++) {
        buf_auto struct buf why = BUF_INIT;
        enum range_conflict conflict = range_conflict_find(f->ranges, use, item, &why);
        if (conflict <= f->worst[use]) continue;
        f->worst[use] = conflict;
        buf_clear(&f->why[use]);
        buf_append(&f->why[use], why.data, why.len);
    }
}

static void refuse(enum range_check_occasion occasion, enum range_use use, const char *why,
                   struct check_report *r)
{
    check_report_add(r, CHECK_RANGES, FINDING_ERROR,
                     "%s. %s %s, or accept the conflict with --allow-range-overlap", why,
                     occasion == RANGE_CHECK_INIT
                         ? "Choose another range with"
                         : "Move the machine to another network, create the cluster with another",
                     range_option(use));
}

static void warn(enum range_check_occasion occasion, enum range_use use, const char *why,
                 struct check_report *r)
{
    check_report_add(
        r, CHECK_RANGES, FINDING_WARNING,
        "%s. A host there becomes unreachable if %s. 'logship init %s' chooses another range%s",
        why,
        use == RANGE_PODS ? "its address is in the pod range of a node"
                          : "a Service gets its address",
        range_option(use), occasion == RANGE_CHECK_INIT ? "" : " for a new cluster");
}

void range_check(const struct machine *m, enum range_check_occasion occasion,
                 struct check_report *r)
{
    struct findings f = {.ranges = &m->ranges};
    struct error unread;
    if (network_items_each(examine, &f, &unread))
        check_report_add(
            r, CHECK_RANGES, FINDING_WARNING,
            "the cluster's ranges were not compared with all of this machine's network: %s",
            unread.text);
    for (enum range_use use = 0; use < RANGE_USES; use++) {
        if (!r->ignored[CHECK_RANGES] && f.worst[use] == RANGE_TAKEN)
            refuse(occasion, use, f.why[use].data, r);
        else if (f.worst[use] != RANGE_FREE)
            warn(occasion, use, f.why[use].data, r);
        buf_free(&f.why[use]);
    }
}
