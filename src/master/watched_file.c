#include "master/watched_file.h"

#include "base/text_file.h"
#include "base/trace.h"

#include <sys/stat.h>

static int watched_file_read(struct watched_file *f, struct error *err)
{
    struct buf text = BUF_INIT;
    bool is_first = !f->text.data;
    int rc = text_file_read(f->path, &text, err);
    if (rc || (!is_first && str_eq(buf_str(&text), buf_str(&f->text)))) {
        buf_free(&text);
        return rc;
    }
    buf_free(&f->text);
    f->text = text;
    f->wrong = (struct error){0};
    if ((rc = f->apply(f, buf_str(&text), &f->wrong)))
        error_wrap(&f->wrong, rc, "%s", f->path);
    else if (!is_first)
        trace_info("core", "uses the changed contents of %s", f->path);
    return 0;
}

int watched_file_check(struct watched_file *f, struct error *err)
{
    struct stat st;
    /* Reading a pipe a second time would block forever. */
    bool is_spent = f->text.data && stat(f->path, &st) == 0 && S_ISFIFO(st.st_mode);
    int rc = is_spent ? 0 : watched_file_read(f, err);
    return rc || !f->wrong.code ? rc : error_set(err, f->wrong.code, "%s", f->wrong.text);
}

void watched_file_free(struct watched_file *f)
{
    buf_free(&f->text);
}
