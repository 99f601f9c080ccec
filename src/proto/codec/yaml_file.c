#include "proto/codec/yaml_file.h"

#include "proto/codec/mp.h"
#include "proto/codec/yaml_documents.h"

void yaml_file_free(struct yaml_file *f)
{
    buf_free(&f->packed);
    buf_free(&f->text);
}

/* `note` has one of the two forms that struct yaml_source describes. */
static int refuse_duplicate(struct mp note, struct error *err)
{
    if (note.type == MP_STR)
        return error_set(err, E_INVALID, "duplicate key %.*s", STR_ARGS(note.s));
    return error_set(err, E_INVALID, "line %lld: duplicate key %.*s",
                     (long long)mp_i64(mp_at(note, 0), 0), STR_ARGS(mp_str(mp_at(note, 1))));
}

/* Editors end lines with LF, CRLF or CR, but the search for documents knows only LF. */
static void put_with_line_feeds(struct str text, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != '\r')
            buf_putc(out, text.p[i]);
        else if (i + 1 == text.n || text.p[i + 1] != '\n')
            buf_putc(out, '\n');
    }
}

int yaml_file_parse(struct str saved, struct yaml_file *out, struct error *err)
{
    buf_auto struct buf repeated = BUF_INIT;
    struct yaml_source source = {.repeated = &repeated, .keeps_spelling = out->keeps_spelling};
    if (!str_is_utf8(saved) || (saved.n && memchr(saved.p, 0, saved.n)))
        return error_set(err, E_INVALID, "the text is not UTF-8: save the file as UTF-8");
    put_with_line_feeds(saved, &out->text);
    struct str rest = buf_str(&out->text), second;
    if (!rest.n || !yaml_documents_next(&rest, &source.text)) return E_NOTFOUND;
    if (yaml_documents_next(&rest, &second)) return E_EXISTS;
    for (const char *c = out->text.data; c < source.text.p; c++) source.skipped += *c == '\n';
    out->place = (struct yaml_place){.text = source.text, .skipped = source.skipped};
    int rc = yaml_parse_source(&source, &out->packed, err);
    return rc || !repeated.len ? rc : refuse_duplicate(mp_read_buf(&repeated), err);
}
