#include "master/nodes/node_tokens.h"

#include "base/file_calls.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "proto/node/token_lines.h"

#include <sodium.h>
#include <sys/stat.h>

struct node_tokens {
    char *file;
    struct timespec changed;
    off_t size;
    struct buf text;
};

/* The modification time and size are taken before reading, so that a file that changes during the read is read
 * again. */
static int tokens_read(struct node_tokens *t, struct error *err)
{
    struct stat st;
    buf_clear(&t->text);
    if (file_stat(t->file, &st) == 0) {
        t->changed = st.st_mtim;
        t->size = st.st_size;
    }
    int rc = text_file_read(t->file, &t->text, err);
    struct str rest = {t->text.data, t->text.len}, token;
    if (!rc && !token_lines_next(&rest, &token))
        trace_warn("nodes", "join tokens: %s has none, so no node can join", t->file);
    return rc ? error_wrap(err, rc, "join tokens") : 0;
}

static void tokens_refresh(struct node_tokens *t)
{
    struct stat st;
    bool there = file_stat(t->file, &st) == 0;
    if (there && st.st_size == t->size && st.st_mtim.tv_sec == t->changed.tv_sec &&
        st.st_mtim.tv_nsec == t->changed.tv_nsec) {
        return;
    }
    struct error err = {0};
    if (tokens_read(t, &err) < 0) {
        t->size = -1;
        trace_warn("nodes", "%s: no node can join", err.text);
    }
}

int node_tokens_open(struct node_tokens **out, const char *file, struct error *err)
{
    struct node_tokens *t = mem_new(struct node_tokens);
    t->file = mem_strdup(file);
    int rc = tokens_read(t, err);
    if (rc < 0) {
        node_tokens_close(t);
        return rc;
    }
    *out = t;
    return 0;
}

bool node_tokens_allow(struct node_tokens *t, struct str token)
{
    tokens_refresh(t);
    if (token.n == 0 || token.n > NODE_TOKEN_MAX) return false;
    bool allowed = false;
    struct str rest = {t->text.data, t->text.len}, known;
    while (token_lines_next(&rest, &known))
        if (known.n == token.n && sodium_memcmp(known.p, token.p, token.n) == 0) allowed = true;
    return allowed;
}

void node_tokens_close(struct node_tokens *t)
{
    if (!t) return;
    mem_free(t->file);
    buf_free(&t->text);
    mem_free(t);
}

int node_tokens_check(const char *file, struct error *err)
{
    struct node_tokens *t;
    int rc = file ? node_tokens_open(&t, file, err) : 0;
    if (file && !rc) node_tokens_close(t);
    return rc ? error_wrap(err, rc, "--join-tokens") : 0;
}
