#include "cli/machine/range_check.h"

#include "actors/admission/addresses/service_range.h"
#include "cli/machine/network_items.h"
#include "cli/master/master_args.h"
#include "node/identity/join_call.h"
#include "proto/node/join_token.h"

#include <stdio.h>

static void set_ranges(struct machine *m, enum range_use use, struct str text)
{
    if (!text.n || !ip_ranges_parse(text, m->ranges.of[use], &m->ranges.count[use]))
        m->ranges.count[use] = 0;
}

void range_check_read_options(struct machine *m)
{
    char services[IP_RANGE_TEXT];
    const char *const defaults[RANGE_USES] = {[RANGE_PODS] = DEFAULT_POD_RANGE,
                                              [RANGE_SERVICES] =
                                                  ip_range_text(service_range_default, services)};
    for (enum range_use use = 0; use < RANGE_USES; use++) {
        const char *given = options_file_get(&m->master.options, range_option(use));
        set_ranges(m, use, str_of(given ? given : defaults[use]));
    }
}

int range_check_ask(struct machine *m, const char *master, struct tls_config *tls,
                    struct error *err)
{
    enum { CALL_MS = 5000 };
    buf_auto struct buf answer = BUF_INIT;
    int rc =
        join_call(master, tls, JOIN_PATH "?ranges=true", (struct str){0}, CALL_MS, &answer, err);
    if (rc) return rc;
    set_ranges(m, RANGE_PODS, mp_str(mp_get(mp_read_buf(&answer), "podRanges")));
    set_ranges(m, RANGE_SERVICES, mp_str(mp_get(mp_read_buf(&answer), "serviceRanges")));
    return 0;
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

static int refuse(enum range_check_occasion occasion, enum range_use use, const char *why,
                  struct error *err)
{
    return error_set(
        err, E_CONFLICT,
        "%s, so nothing was changed. %s %s, or accept the conflict with --allow-range-overlap", why,
        occasion == RANGE_CHECK_INIT
            ? "Choose another range with"
            : "Move the machine to another network, create the cluster with another",
        range_option(use));
}

static void warn(enum range_check_occasion occasion, enum range_use use, const char *why)
{
    fprintf(stderr,
            "warning: %s. A host there becomes unreachable if %s. 'logship init %s' chooses "
            "another range%s.\n",
            why,
            use == RANGE_PODS ? "its address is in the pod range of a node"
                              : "a Service gets its address",
            range_option(use), occasion == RANGE_CHECK_INIT ? "" : " for a new cluster");
}

int range_check(const struct machine *m, enum range_check_occasion occasion, struct error *err)
{
    struct findings f = {.ranges = &m->ranges};
    struct error unread;
    bool refuses = occasion != RANGE_CHECK_MEMBER && !m->allows_range_overlap;
    int rc = 0;
    if (network_items_each(examine, &f, &unread))
        fprintf(stderr,
                "warning: the cluster's ranges were not compared with all of this machine's "
                "network: %s\n",
                unread.text);
    for (enum range_use use = 0; use < RANGE_USES; use++) {
        if (!rc && refuses && f.worst[use] == RANGE_TAKEN)
            rc = refuse(occasion, use, f.why[use].data, err);
        else if (f.worst[use] != RANGE_FREE)
            warn(occasion, use, f.why[use].data);
        buf_free(&f.why[use]);
    }
    return rc;
}
