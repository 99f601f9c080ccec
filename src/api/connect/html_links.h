/* Rewrites the links in an HTML page as it streams through a proxy. Only the values of link attributes such as href are
 * passed to put_link; everything else is copied byte for byte. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* The rewriter's state. At the start of a page, all fields except put_link and ctx must be zero. */
struct html_links {
    void (*put_link)(void *ctx, struct str link, struct buf *out);
    void *ctx;
    /* The incomplete tag that is being buffered. The struct's owner frees it. */
    struct buf held;
    /* The quote character of the attribute value being read, or 0 outside a quoted value. */
    char quote;
    bool comment;
    /* The name of the enclosing raw text element, such as "script", in which only its end tag counts as a tag. It is ""
     * elsewhere. */
    char plain[12];
};
/* Processes the next bytes of the page and appends the result to `out`. A NULL bytes.p marks the end of the page. */
void html_links_pass(struct html_links *l, struct str bytes, struct buf *out);
