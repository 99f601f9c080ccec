/* --keep-past: how much of the past a cluster keeps. Pure.
 *
 *   30d,size=20Gi,people=5y,secrets=1y,events=1d
 *
 * An age or a size says where the log begins. Changes by people, and those of a kind, can be kept longer than the log.
 * Events and Leases, which nothing else builds on, can lose their content earlier. */
#ifndef LOGSHIP_HISTORY_RETENTION_POLICY_H
#define LOGSHIP_HISTORY_RETENTION_POLICY_H

#include "proto/log/past_drop.h"
#include "proto/schema/schema.h"

#define KEEP_FOREVER INT64_MAX

struct keep_rule {
    const struct kind *kind; /* NULL: changes by people */
    int64_t age_ms;
    bool expires; /* earlier than the log; else it is kept longer */
};

struct keep_policy {
    char text[KEEP_PAST_TEXT]; /* empty: everything is kept */
    int64_t age_ms;            /* of the log */
    uint64_t bytes;            /* 0: any */
    struct keep_rule rules[KEPT_RULES_MAX];
    unsigned rule_count;
};

/* NULL and "" keep everything. E_INVALID: err says what is wrong. */
int keep_policy_parse(const char *text, struct keep_policy *out, struct error *err);
/* What is older than its age goes within this time: each drop writes the whole state, so they are not frequent. */
int64_t keep_slack_ms(int64_t age_ms);
/* A rule of this drop that the size has made shorter than the policy's age, or NULL. */
const struct kept_rule *keep_policy_find_cut(const struct keep_policy *p, const struct past_drop *d,
                                             int64_t now_ms);

#endif
