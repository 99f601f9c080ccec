#include "proto/log/erasure.h"

#include "base/mem.h"
#include "proto/log/event.h"
#include "proto/object/edit.h"

#define APPLIED "kubectl.kubernetes.io/last-applied-configuration"

bool erasure_read(const struct doc *body, struct erasure *out)
{
    struct mp root = doc_root(body);
    *out = (struct erasure){
        .by = mp_str(mp_get(root, "by")),
        .time = mp_str(mp_get(root, "time")),
        .after = (uint64_t)mp_i64(mp_get(root, "after"), 0),
        .head = (uint64_t)mp_i64(mp_get(root, "head"), 0),
        .documents = (uint64_t)mp_i64(mp_get(root, "documents"), 0),
        .fields = mp_get(root, "fields"),
        .expired = mp_bool(mp_get(root, "expired"), false),
        .shared = mp_bool(mp_get(root, "shared"), false),
        .deltas = mp_bool(mp_get(root, "deltas"), false),
        .others = mp_get(root, "others"),
        .entries = mp_get(root, "entries"),
    };
    return out->by.n && out->time.n && out->entries.type == MP_ARRAY;
}

bool erasure_entry_read(struct mp v, struct erasure_entry *out)
{
    struct str digest = mp_str(mp_at(v, 1));
    out->index = (uint64_t)mp_i64(mp_at(v, 0), 0);
    out->versions = mp_at(v, 2);
    out->bases = mp_at(v, 3);
    if (digest.n != sizeof out->digest || !out->index || out->versions.type != MP_ARRAY)
        return false;
    memcpy(&out->digest, digest.p, sizeof out->digest);
    return true;
}

/* --- fields --- */

/* Returns whether the dotted path starts with this key, and stores the remainder of the path in *rest. */
static bool path_enters(struct str path, struct str key, struct str *rest)
{
    if (!key.n || path.n < key.n || memcmp(path.p, key.p, key.n) != 0) return false;
    *rest = (struct str){path.p + key.n, path.n - key.n};
    if (!rest->n) return true;
    bool enters = rest->p[0] == '.' && rest->n > 1;
    rest->p++, rest->n--;
    return enters;
}

void field_values(struct mp v, struct str path, struct buf *out)
{
    struct str rest;
    mp_each(it, v) {
        if (v.type == MP_ARRAY)
            field_values(it.value, path, out);
        else if (path_enters(path, it.key, &rest) && !rest.n)
            mp_put(out, it.value);
        else if (path_enters(path, it.key, &rest))
            field_values(it.value, rest, out);
    }
}

static void put_without(struct mp v, struct str path, struct buf *out)
{
    uint32_t count = 0;
    struct str rest;
    if (v.type != MP_MAP && v.type != MP_ARRAY) {
        mp_put(out, v);
        return;
    }
    size_t mark = mp_begin(out);
    mp_each(it, v) {
        bool enters = v.type == MP_MAP && path_enters(path, it.key, &rest);
        /* An erased field that is not a string is dropped, because the ERASED_VALUE string would be invalid in its
         * place. */
        if (enters && !rest.n && it.value.type != MP_STR) continue;
        count++;
        if (v.type == MP_MAP) mp_put_str(out, it.key);
        if (enters && !rest.n)
            mp_put_z(out, ERASED_VALUE);
        else if (enters || v.type == MP_ARRAY)
            put_without(it.value, enters ? rest : path, out);
        else
            mp_put(out, it.value);
    }
    if (v.type == MP_MAP)
        mp_end_map(out, mark, count);
    else
        mp_end_array(out, mark, count);
}

/* --- what remains of a document --- */

static void put_note(const struct erasure *e, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "by %.*s at %.*s", STR_ARGS(e->by), STR_ARGS(e->time));
    mp_put_str(out, buf_str(&text));
}

/* Adds the annotation that marks the body as erased. It also removes the last-applied-configuration annotation of
 * kubectl apply, which contains a copy of the erased fields. */
static void put_marked(const struct erasure *e, struct mp body, struct buf *out)
{
    buf_auto struct buf note = BUF_INIT, notes = BUF_INIT;
    put_note(e, &note);
    const struct edit edits[] = {{APPLIED, {0}}, {ERASED_ANNOTATION, buf_str(&note)}};
    edit_map(mp_path(body, "metadata.annotations"), edits, 2, &notes);
    edit_put(out, body, "metadata.annotations", buf_str(&notes));
}

static void put_type(struct mp body, struct buf *out)
{
    /* An erased body keeps these fields if it has them, as the body of a custom resource can. */
    static const char *const names[] = {"apiVersion", "kind"};
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        struct mp v = mp_get(body, names[i]);
        if (v.type == MP_END) continue;
        mp_put_z(out, names[i]);
        mp_put(out, v);
        count++;
    }
    mp_end_map(out, mark, count);
}

struct doc *erasure_keep_body(const struct erasure *e, const struct doc *body)
{
    buf_auto struct buf rest = BUF_INIT, marked = BUF_INIT;
    if (e->fields.type != MP_ARRAY) put_type(doc_root(body), &rest);
    if (e->fields.type == MP_ARRAY) mp_put(&rest, doc_root(body));
    mp_each(it, e->fields) {
        buf_auto struct buf less = BUF_INIT;
        put_without(mp_read_buf(&rest), mp_str(it.value), &less);
        buf_clear(&rest);
        buf_append(&rest, less.data, less.len);
    }
    put_marked(e, mp_read_buf(&rest), &marked);
    return doc_new_erased(doc_digest(body), buf_str(&marked));
}

struct doc *erasure_keep_status(const struct doc *status)
{
    return doc_new_erased(doc_digest(status), STR("\x80"));
}

bool erased_wholly(const struct doc *d)
{
    struct mp root = doc_root(d);
    if (!d->stored) return false;
    mp_each(it, root)
        if (!str_is(it.key, "metadata") && !str_is(it.key, "apiVersion") && !str_is(it.key, "kind"))
            return false;
    return mp_get(root, "metadata").count <= 1 && mp_path(root, "metadata.annotations").count <= 1;
}

/* --- the base of a delta --- */

static bool has_field(struct mp fields, struct str path)
{
    mp_each(it, fields)
        if (str_eq(mp_str(it.value), path)) return true;
    return false;
}

void erasure_base_put(const struct erasure *e, struct str before, struct buf *out)
{
    struct mp earlier = before.n ? mp_at(mp_read(before.p, before.n), 2) : (struct mp){0};
    uint32_t count = 0;
    mp_put_array(out, 3);
    mp_put_str(out, e->by);
    mp_put_str(out, e->time);
    size_t mark = mp_begin(out);
    for (struct mp_iter it = mp_items(earlier); mp_iter_next(&it); count++) mp_put(out, it.value);
    mp_each(it, e->fields) {
        if (has_field(earlier, mp_str(it.value))) continue;
        mp_put(out, it.value);
        count++;
    }
    mp_end_array(out, mark, count);
}

bool erasure_base_apply(struct str description, struct str body, struct buf *out)
{
    if (!mp_valid(description.p, description.n)) return false;
    struct mp parts = mp_read(description.p, description.n);
    const struct erasure e = {
        .by = mp_str(mp_at(parts, 0)), .time = mp_str(mp_at(parts, 1)), .fields = mp_at(parts, 2)};
    if (!e.by.n || !e.time.n || e.fields.type != MP_ARRAY) return false;
    doc_auto struct doc *before = doc_load(body);
    if (!before) return false;
    doc_auto struct doc *after = erasure_keep_body(&e, before);
    doc_store(after, out);
    return true;
}

/* --- an entry --- */

struct applying {
    const struct erasure *erasure;
    struct mp_iter versions;
    struct erased_version *out;
    size_t count;
};

static struct doc *replacement_of(const struct applying *a, struct mp named, struct doc *now,
                                  bool is_status)
{
    struct digest was;
    if (named.type != MP_BIN || named.s.n != sizeof was) return NULL;
    memcpy(&was, named.s.p, sizeof was);
    if (now && digest_equal(doc_digest(now), &was))
        return is_status ? erasure_keep_status(now) : erasure_keep_body(a->erasure, now);
    /* The named document is not in the entry, because the fold derives it from the event's document. None of its
     * content is kept. */
    struct doc *made = doc_new_placeholder(&was);
    struct doc *kept = is_status ? erasure_keep_status(made) : erasure_keep_body(a->erasure, made);
    doc_unref(made);
    return kept;
}

static uint64_t next_revision(struct applying *a)
{
    if (!mp_iter_next(&a->versions)) return 0;
    struct mp v = a->versions.value;
    return (uint64_t)mp_i64(a->erasure->expired ? v : mp_at(v, 0), 0);
}

static int apply_version(void *ctx, const struct entry_head *head, const struct txn *txn,
                         uint64_t revision, const struct event *e)
{
    struct applying *a = ctx;
    (void)head, (void)txn, (void)revision;
    struct erased_version *v = &a->out[a->count];
    struct mp named = a->versions.value;
    v->body =
        a->erasure->expired && e->body
            ? expired_body(doc_digest(e->body))
            : replacement_of(a, mp_at(named, 1), e->made_body ? e->made_body : e->body, false);
    v->status =
        replacement_of(a, mp_at(named, 2), e->made_status ? e->made_status : e->status, true);
    a->count++;
    a->out[a->count].revision = next_revision(a);
    return 0;
}

static bool is_next_version(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *e)
{
    const struct applying *a = ctx;
    (void)txn, (void)e;
    return revision == a->out[a->count].revision;
}

int erasure_apply(const struct erasure *e, struct mp versions, struct str entry,
                  const struct digest *chain, struct buf *out, struct error *err)
{
    struct applying a = {.erasure = e, .versions = mp_items(versions)};
    a.out = mem_zalloc(((size_t)versions.count + 1) * sizeof *a.out);
    a.out[0].revision = next_revision(&a);
    int rc = entry_find(entry, is_next_version, apply_version, &a, err);
    if (!rc && a.count != versions.count)
        rc = error_set(err, E_CORRUPT, "the entry lacks a version that was to be erased");
    if (!rc && e->deltas && e->fields.type == MP_ARRAY)
        rc = erased_entry_write_in_place(entry, chain, e->head, a.out, a.count, out, err);
    else if (!rc && (e->shared || e->deltas))
        rc = erased_entry_write_shared(entry, chain, e->head, a.out, a.count, out, err);
    else if (!rc)
        rc = erased_entry_write(entry, chain, e->head, a.out, a.count, out, err);
    for (size_t i = 0; i < a.count; i++) {
        doc_unref(a.out[i].body);
        doc_unref(a.out[i].status);
    }
    mem_free(a.out);
    return rc;
}
