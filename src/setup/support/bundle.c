#include "setup/support/bundle.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/intern.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/redact.h"
#include "node/host/own_process.h"
#include "proto/codec/json.h"
#include "proto/codec/json_indent.h"
#include "proto/scalar/timefmt.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

int support_open(struct support_bundle *b, const char *path, struct error *err)
{
    char stamp[32];
    struct tm utc;
    const time_t now = clock_wall_s();
    strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", gmtime_r(&now, &utc));
    *b =
        (struct support_bundle){.top = istr_printf("logship-support-%s", stamp), .tar.time_s = now};
    b->path = path ? path : istr_printf("%s.tar.gz", b->top);
    if (files_exists(b->path))
        return error_set(err, E_EXISTS, "%s already exists; choose another file with --to",
                         b->path);
    b->partial = mem_printf("%s.XXXXXX", b->path);
    b->fd = mkostemp(b->partial, O_CLOEXEC);
    if (b->fd >= 0) return 0;
    int rc = files_errno(err, "create", b->path);
    mem_free(b->partial);
    return rc;
}

static void support_flush(struct support_bundle *b)
{
    struct buf *out = &b->tar.out;
    int rc = b->err.code ? 0 : files_write_at(b->fd, out->data, out->len, b->written);
    errno = -rc;
    if (rc) files_errno(&b->err, "write", b->path);
    b->written += out->len;
    buf_clear(out);
}

void support_add(struct support_bundle *b, const char *group, const char *owner, const char *name,
                 struct str content)
{
    buf_auto struct buf path = BUF_INIT, text = BUF_INIT;
    buf_printf(&path, "%s/%s%s", b->top, group, *group ? "/" : "");
    for (const char *c = owner; c && *c; c++)
        buf_putc(&path, isalnum((unsigned char)*c) || (c > owner && strchr(".-", *c)) ? *c : '_');
    buf_printf(&path, "%s%s", owner && *name ? "/" : "", name);
    redact_put(content, &text);
    tar_writer_add(&b->tar, path.data, buf_str(&text));
    support_flush(b);
    b->files++;
}

void support_add_document(struct support_bundle *b, const char *group, const char *owner,
                          const char *name, struct mp document)
{
    buf_auto struct buf json = BUF_INIT, text = BUF_INIT;
    json_write(document, &json);
    json_indent(&(struct json_indent){0}, buf_str(&json), &text);
    buf_putc(&text, '\n');
    support_add(b, group, owner, name, buf_str(&text));
}

void support_note(struct buf *lines, const char *subject, const struct error *why)
{
    mem_auto char *line =
        mem_printf("- %s: %.*s", subject, (int)strcspn(why->text, "\n"), why->text);
    printable_put(str_of(line), lines);
    buf_putc(lines, '\n');
}

static void support_add_summary(struct support_bundle *b)
{
    buf_auto struct buf text = BUF_INIT;
    char time[TIME_TEXT];
    time_format_s(b->tar.time_s, time);
    buf_printf(&text, "Logship %s wrote this support bundle at %s.\n", own_version().name, time);
    buf_printf(&text, "Masters that answered: %zu\nNodes that answered: %zu\n", b->masters,
               b->nodes);
    if (b->silent.len) buf_printf(&text, "\nThese did not answer:\n%s", b->silent.data);
    if (b->missing.len) buf_printf(&text, "\nThese parts are missing:\n%s", b->missing.data);
    support_add(b, "", NULL, "summary.txt", buf_str(&text));
}

int support_finish(struct support_bundle *b, struct error *err)
{
    if (!b->files) error_set(&b->err, E_NOTFOUND, "nothing could be collected");
    support_add_summary(b);
    tar_writer_finish(&b->tar);
    support_flush(b);
    buf_free(&b->tar.out);
    bool is_closed = !close(b->fd);
    if (!b->err.code && (!is_closed || rename(b->partial, b->path)))
        files_errno(&b->err, "write", b->path);
    if (b->err.code) unlink(b->partial);
    mem_free(b->partial);
    return b->err.code ? error_set(err, b->err.code, "%s", b->err.text) : 0;
}
