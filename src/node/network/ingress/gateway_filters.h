/* The lines of an HAProxy backend that change requests and answers, for gateway_rules.c. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_FILTERS_H
#define LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_FILTERS_H

#include "node/network/ingress/gateway_internal.h"

/* What is done with a request: a rule, and the length of the prefix that it may replace. */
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
    bool h2c;      /* a backend speaks HTTP/2 without TLS */
    char when[80]; /* " { var(txn.m) -m int 2 } ...", or "" for every request */
};

/* Within '...', where only the quote itself is special. `format`: percent signs are, too. */
void put_text(struct buf *out, struct str text, bool format);
void put_word(struct buf *out, struct str text, bool format); /* with the quotes */
/* Ends a line, which is for the requests of w->when, and maybe for fewer. */
void end_line(struct rule_writer *w, const char *more);

/* The lines of an HTTPRoute's filters. A redirect ends the request: it comes last. */
void put_filters(struct rule_writer *w, const struct rule_action *a, struct mp filters);
bool has_redirect(struct mp filters);

#endif
