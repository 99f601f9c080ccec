/* Splits the URL of an HTTP server into what a client needs. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

/* The parts of a server URL such as "https://host:6443/prefix". */
struct server_url {
    bool secure;
    char address[300]; /* The server's address, as host:port. */
    char host[300];    /* The value of the Host header, which has a port only if the URL has one. */
    char prefix[512];  /* The prefix for all request paths, without a trailing slash. */
};
MUST_CHECK int server_url_parse(const char *text, struct server_url *out, struct error *err);
/* Returns what follows the host in the URL, exactly as it is written: the path, the query and the fragment. */
const char *server_url_target(const char *text);
/* Returns whether the URL has only printable ASCII characters other than spaces, as a request line requires. */
bool server_url_is_plain(const char *text);
/* Decodes the percent-encoded USER:PASSWORD from a URL, in which the password is optional. */
void server_url_split_login(struct str login, struct buf *user, struct buf *password);
/* Appends a header line for Basic authentication with such a login. */
void server_url_put_login(const char *header, struct str login, struct buf *headers);
