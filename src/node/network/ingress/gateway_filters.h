/* Translates the filters of HTTPRoutes into HAProxy backend directives that modify requests and responses.
 * gateway_rules.c uses it. It does no I/O. */
#pragma once

#include "node/network/ingress/gateway_internal.h"

/* The handling of a matched request: the rule to apply, and the length of the path prefix that its filters may
 * replace. */
struct rule_action {
    const struct rule_match *match;
    struct mp rule;
    size_t prefix;
};
struct rule_writer {
    const struct view_lookup *lookup;
    const struct rule_chain *chain;
    struct buf *out;
    struct rule_action *actions;
    unsigned count, cap;
    bool h2c; /* At least one backend speaks HTTP/2 without TLS. */
    /* The condition for the lines being written, such as " { var(txn.m) -m int 2 }". It is "" if they apply to every
     * request. */
    char when[100];
};

/* Appends text for use inside single quotes in HAProxy's configuration, escaping any quote. With `format`, the text is
 * part of a format string, so percent signs are escaped too. */
void put_text(struct buf *out, struct str text, bool format);
/* Appends the text escaped as by put_text, and enclosed in single quotes. */
void put_word(struct buf *out, struct str text, bool format);
/* Ends the current line with the condition w->when and the further conditions in `more`, which may be "". */
void end_line(struct rule_writer *w, const char *more);

/* Appends the lines for an HTTPRoute's filters. A redirect is written last, because it ends the processing of the
 * request. */
void put_filters(struct rule_writer *w, const struct rule_action *a, struct mp filters);
bool has_redirect(struct mp filters);
