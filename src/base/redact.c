#include "base/redact.h"

#include "base/mem.h"

#include <ctype.h>

enum { TOKEN_MIN = 16, OWN_LINE_MAX = 8192 };

static bool is_in_token(char c)
{
    return isalnum((unsigned char)c) || (c && strchr("._~+/=-", c));
}

static size_t token_length(struct str text)
{
    size_t n = 0;
    while (n < text.n && is_in_token(text.p[n])) n++;
    return n;
}

/* Each of the following functions gets the text after a row's prefix, and returns how much of it is secret. */

static size_t secret_of_token(struct str rest)
{
    size_t n = token_length(rest);
    return n >= TOKEN_MIN ? n : 0;
}

/* A join token has the form ROLE.ID.SECRET in hex digits. Checking that leaves names like node.example.com alone. */
static size_t secret_of_join_token(struct str rest)
{
    enum { ID = 8, LEAST = ID + 1 + 32 };
    for (size_t i = 0; i < LEAST; i++)
        if (i == rest.n || (i == ID ? rest.p[i] != '.' : !isxdigit((unsigned char)rest.p[i])))
            return 0;
    return token_length(rest);
}

static size_t secret_of_url(struct str rest)
{
    size_t last_at = 0;
    for (size_t i = 0; i < rest.n && rest.p[i] && !strchr("/\" \n", rest.p[i]); i++)
        if (rest.p[i] == '@') last_at = i;
    return last_at;
}

/* The key follows its first line, with line breaks that may have become spaces or escapes. */
static size_t secret_of_key(struct str rest)
{
    size_t n = 0;
    while (n < rest.n && rest.p[n] != '-') {
        if (rest.p[n] == '\\' && n + 1 < rest.n && (rest.p[n + 1] == 'n' || rest.p[n + 1] == 'r'))
            n++;
        else if (!is_in_token(rest.p[n]) && !isspace((unsigned char)rest.p[n]))
            break;
        n++;
    }
    return n >= TOKEN_MIN ? n : 0;
}

static const struct {
    const char *prefix;
    size_t (*secret)(struct str rest);
} patterns[] = {
    {.prefix = "PRIVATE KEY-----", .secret = secret_of_key},
    {.prefix = "eyJ", .secret = secret_of_token}, /* This is how {" begins in Base64. */
    {.prefix = "Bearer ", .secret = secret_of_token},
    {.prefix = "node.", .secret = secret_of_join_token},
    {.prefix = "master.", .secret = secret_of_join_token},
    {.prefix = "follower.", .secret = secret_of_join_token},
    {.prefix = "://", .secret = secret_of_url},
};

void redact_put(struct str text, struct buf *out)
{
    size_t copied = 0;
    for (size_t at = 0; at < text.n; at++)
        for (size_t i = 0; i < COUNT_OF(patterns); i++) {
            const struct str here = {text.p + at, text.n - at};
            if (*here.p != *patterns[i].prefix || !str_starts(here, patterns[i].prefix)) continue;
            size_t skipped = strlen(patterns[i].prefix),
                   n = patterns[i].secret((struct str){here.p + skipped, here.n - skipped});
            if (!n) continue;
            buf_append(out, text.p + copied, at + skipped - copied);
            buf_puts(out, REDACTED);
            copied = at + skipped + n;
            at = copied - 1;
            break;
        }
    if (copied < text.n) buf_append(out, text.p + copied, text.n - copied);
}

/* journald splits long lines, so a fragment of an audit event can begin like a log message. A line that only begins
 * with a known word is therefore rejected if it contains JSON syntax, and so is any line that is too long. */
static bool is_own_message(struct str line)
{
    static const char *const beginnings[] = {"logship", "Start", "Stop", "Failed "};
    static const char time[] = "0000-00-00T00:00:00.000Z ";
    size_t n = 0;
    while (time[n] && n < line.n &&
           (time[n] == '0' ? isdigit((unsigned char)line.p[n]) : line.p[n] == time[n]))
        n++;
    bool is_own = !time[n];
    for (size_t i = 0; !is_own && i < COUNT_OF(beginnings); i++)
        is_own = str_starts(line, beginnings[i]) && !memmem(line.p, line.n, "\":", 2);
    return is_own && line.n <= OWN_LINE_MAX;
}

/* A node logs "POD: container NAME: REASON: DETAILS" when a container does not start. The details can quote a command
 * or a path in which a Secret's value has replaced a variable, unless the reason concerns the image. */
static size_t length_without_details(struct str line)
{
    static const char mark[] = ": container ";
    const char *found = memmem(line.p, line.n, mark, strlen(mark));
    if (!found) return line.n;
    struct str rest = {found + 1, line.n - (size_t)(found + 1 - line.p)}, name, reason;
    if (!str_split(&rest, ':', &name) || !str_split(&rest, ':', &reason) || !rest.n ||
        memmem(reason.p, reason.n, "Image", strlen("Image")))
        return line.n;
    return line.n - rest.n;
}

void redact_put_log(struct str text, struct buf *out)
{
    size_t omitted = 0;
    for (struct str line; text.n && str_split(&text, '\n', &line);) {
        if (!is_own_message(line)) {
            omitted++;
            continue;
        }
        size_t kept = length_without_details(line);
        redact_put((struct str){line.p, kept}, out);
        buf_puts(out, kept < line.n ? " " REDACTED "\n" : "\n");
    }
    if (omitted) buf_printf(out, "(%zu lines of other output are left out)\n", omitted);
}
