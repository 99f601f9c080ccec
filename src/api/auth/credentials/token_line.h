/* Parses one line of the --tokens file, which has the Kubernetes format token,user,uid,"groups". Files saved by
 * spreadsheets are accepted too, so the separator may be a comma, semicolon or tab, and there may be spaces around
 * fields, a header and empty rows. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

enum { TOKEN_FIELDS = 4 };

struct token_line {
    /* The token, user, uid and groups. The groups have the form "a,b", without spaces. */
    struct buf fields[TOKEN_FIELDS];
    bool says_more; /* The line has further fields after the groups, which are ignored. */
};

/* Parses the line and sets *names to whether it defines a user. An empty line, a comment or a header does not, and is
 * no error. Returns E_INVALID with a message that includes the line number if the line is malformed. */
MUST_CHECK int token_line_read(struct str line, unsigned number, struct token_line *out,
                               bool *names, struct error *err);
void token_line_free(struct token_line *l);
