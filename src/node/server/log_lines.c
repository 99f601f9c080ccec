#include "node/server/log_lines.h"

#include "proto/scalar/timefmt.h"

static void log_append(struct log_filter *f, struct buf *out, const char *bytes, size_t n)
{
    if (f->limit_bytes >= 0 && (int64_t)n > f->limit_bytes) n = (size_t)f->limit_bytes;
    if (f->limit_bytes >= 0) f->limit_bytes -= (int64_t)n;
    buf_append(out, bytes, n);
}

static void log_line(struct log_filter *f, struct str line, struct buf *out)
{
    struct str time, stream, tag, text = line;
    bool framed = str_split(&text, ' ', &time) && str_split(&text, ' ', &stream) &&
                  str_split(&text, ' ', &tag);
    /* Skip malformed lines. */
    if (!framed || (!str_starts(tag, "F") && !str_starts(tag, "P"))) return;
    if (!text.p) text = STR("");
    if (f->stream && !str_is(stream, f->stream)) return;
    int64_t at = 0;
    if (f->since_us && (!time_parse(time, &at) || at < f->since_us)) return;
    if (f->timestamps && !f->inside) {
        log_append(f, out, time.p, time.n);
        log_append(f, out, " ", 1);
    }
    log_append(f, out, text.p, text.n);
    f->inside = tag.p[0] == 'P';
    if (!f->inside) log_append(f, out, "\n", 1);
}

void log_filter(struct log_filter *f, struct buf *raw, struct buf *out)
{
    size_t at = 0;
    while (at < raw->len && f->limit_bytes != 0) {
        const char *line = raw->data + at, *end = memchr(line, '\n', raw->len - at);
        if (!end) break;
        log_line(f, (struct str){line, (size_t)(end - line)}, out);
        at += (size_t)(end - line) + 1;
    }
    if (at) buf_consume(raw, at);
}

bool log_line_time(struct str line, int64_t *at_us)
{
    struct str time;
    return str_split(&line, ' ', &time) && line.p && time_parse(time, at_us);
}
