#include "node/link/node_token.h"

#include "base/buf.h"
#include "base/text_file.h"
#include "base/trace.h"

#include <stdio.h>
#include <string.h>

static int token_read(struct node_token *t, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read(t->file, &text, err);
    if (rc) return error_wrap(err, rc, "token file");
    struct str rest = {text.data, text.len}, token;
    if (!token_lines_next(&rest, &token))
        return error_set(err, E_INVALID, "token file %s is empty", t->file);
    /* Drop a comment after the token, as in "TOKEN # added in May". */
    const char *note = memchr(token.p, ' ', token.n);
    if (note) token.n = (size_t)(note - token.p);
    if (token.n > NODE_TOKEN_MAX)
        return error_set(err, E_INVALID, "token file %s: a join token has at most %d characters",
                         t->file, NODE_TOKEN_MAX);
    snprintf(t->text, sizeof t->text, "%.*s", STR_ARGS(token));
    return 0;
}

int node_token_open(struct node_token *t, const char *given, const char *file, struct error *err)
{
    *t = (struct node_token){.file = given ? NULL : file};
    if (!given && !file)
        return error_set(
            err, E_INVALID,
            "no join token: specify --token-file FILE or --token TOKEN, with a token that the "
            "masters accept (their --join-tokens; DIR/join-token with 'logship up')");
    if (!given) return token_read(t, err);
    /* Trim whitespace, because the token may come from "$(cat FILE)". */
    struct str token = text_trim(str_of(given));
    if (token.n > NODE_TOKEN_MAX)
        return error_set(err, E_INVALID, "--token: a join token has at most %d characters",
                         NODE_TOKEN_MAX);
    snprintf(t->text, sizeof t->text, "%.*s", STR_ARGS(token));
    return 0;
}

const char *node_token_current(struct node_token *t, uint64_t now_ms)
{
    struct error err = {0};
    bool missed = t->missing;
    /* Read the file at most once per millisecond, because many simulated nodes join at the same time. */
    if (!t->file || now_ms == t->read_ms) return t->text;
    t->read_ms = now_ms;
    t->missing = token_read(t, &err) != 0;
    if (t->missing && !missed) trace_warn("node", "%s; still using the previous token", err.text);
    return t->text;
}
