#include "proto/log/split_status.h"

#include "base/mem.h"
#include "proto/codec/mp_pairs.h"
#include "proto/object/object_status.h"

struct form {
    /* The number of statuses that use the form, and its index in the list of documents (0 until it has one). */
    uint32_t uses, number;
    size_t len;
    char bytes[];
};

struct parts {
    struct form *form; /* The status's form, or NULL if the document is not split. */
    size_t own_at, own_len;
};

struct splitting {
    struct parts *parts; /* The parts of each document, by document index. */
    struct map forms;    /* The distinct forms, keyed by their bytes. */
    struct buf own;      /* The pods' own values from all statuses, concatenated. */
    struct buf listed;   /* The shared forms, encoded as elements of the list of documents. */
};

static struct form *form_get(struct splitting *s, const struct buf *bytes)
{
    struct form *f = map_get(&s->forms, bytes->data, bytes->len);
    if (f) return f;
    f = mem_alloc(sizeof *f + bytes->len);
    *f = (struct form){.len = bytes->len};
    memcpy(f->bytes, bytes->data, f->len);
    map_put(&s->forms, f->bytes, f->len, f);
    return f;
}

static void split_all(struct splitting *s, struct doc *const *docs, const uint32_t *statuses,
                      uint32_t count)
{
    buf_auto struct buf form = BUF_INIT, own = BUF_INIT;
    size_t joined = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct doc *d = docs[statuses[i]];
        joined += d->len;
        if (joined > SPLIT_STATUS_BYTES_MAX) return;
        if (!status_split_for_log(d, &form, &own)) continue;
        struct form *f = form_get(s, &form);
        f->uses++;
        s->parts[statuses[i]] = (struct parts){f, s->own.len, own.len};
        buf_append(&s->own, own.data, own.len);
    }
}

/* Assigns a list index to each form that at least two statuses use. Returns the length of the list, including the
 * forms. */
static uint32_t list_forms(struct splitting *s, uint32_t docs)
{
    uint32_t count = docs;
    for (uint32_t i = 0; i < docs; i++) {
        struct form *f = s->parts[i].form;
        if (!f || f->uses < 2 || f->number) continue;
        f->number = count++;
        mp_put_array(&s->listed, 1);
        mp_put_bin(&s->listed, f->bytes, f->len);
    }
    return count;
}

void split_status_put_docs(struct doc *const *docs, const struct str *deltas, uint32_t count,
                           const uint32_t *statuses, uint32_t status_count, struct buf *out)
{
    struct splitting s = {.parts = mem_zalloc(((size_t)count + 1) * sizeof *s.parts)};
    if (status_count > 1) split_all(&s, docs, statuses, status_count);
    mp_put_array(out, list_forms(&s, count));
    for (uint32_t i = 0; i < count; i++) {
        const struct parts *p = &s.parts[i];
        if (deltas[i].n) {
            buf_append(out, deltas[i].p, deltas[i].n);
            continue;
        }
        if (!p->form || !p->form->number) {
            doc_put_bin(docs[i], out);
            continue;
        }
        mp_put_array(out, 2);
        mp_put_uint(out, p->form->number);
        mp_put_bin(out, s.own.data + p->own_at, p->own_len);
    }
    buf_append(out, s.listed.data, s.listed.len);
    struct form *f;
    for (size_t i = 0; (f = map_next(&s.forms, &i));) mem_free(f);
    map_free(&s.forms);
    buf_free(&s.own);
    buf_free(&s.listed);
    mem_free(s.parts);
}

bool split_status_join(struct str form, struct str own, size_t most, struct buf *out)
{
    struct mp values[OWN_VALUES_MAX], v;
    struct mp_cursor c = {own.p, own.p + own.n};
    int64_t count = 0;
    for (; c.p < c.end; count++)
        if (count == OWN_VALUES_MAX || !mp_next(&c, &values[count])) return false;
    c = (struct mp_cursor){form.p, form.p + form.n};
    for (bool is_piece = true; c.p < c.end; is_piece = !is_piece) {
        if (!mp_step(&c, &v) || v.type != (is_piece ? MP_BIN : MP_INT)) return false;
        if (!is_piece && (v.i < 0 || v.i >= count)) return false;
        struct str next = is_piece ? v.s : values[v.i].raw;
        if (out->len + next.n > most) return false;
        buf_append(out, next.p, next.n);
    }
    return true;
}
