/* Splits URLs into their parts, for the CEL URL library. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* The parts of a URL such as "https://user@[::1]:80/a?b=c#d". They are slices of the text and are not unescaped. */
struct cel_url {
    struct str scheme;
    struct str rest; /* Everything after the scheme and its colon. */
    struct str host; /* The host with its port, such as "[::1]:80". */
    struct str hostname, port;
    struct str path, query;
};

/* Parses an absolute URL or an absolute path. Returns NULL on success, or else an error message. */
const char *cel_url_parse(struct str text, struct cel_url *out);
/* Appends the path with all special characters escaped, as Go writes it. */
void cel_url_escape_path(struct str path, struct buf *out);
/* Returns whether every % in the text is followed by two hexadecimal digits. */
bool cel_url_is_escaped(struct str s);
void cel_url_unescape(struct str s, bool plus_is_space, struct buf *out);
