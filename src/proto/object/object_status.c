#include "proto/object/object_status.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/str_inline.h"
#include "proto/codec/mp_pairs.h"

/* Classifies the fields of a pod's status. FIELD_OWN is a string that differs between pods, and FIELD_ABOVE is a map or
 * array that can contain such strings. The table must be sorted by the length of the names. */
enum field { FIELD_SHARED, FIELD_OWN, FIELD_ABOVE };
static const struct {
    struct str name;
    enum field field;
} fields[] = {
    {.name = STR("ip"), .field = FIELD_OWN},
    {.name = STR("podIP"), .field = FIELD_OWN},
    {.name = STR("state"), .field = FIELD_ABOVE},
    {.name = STR("hostIP"), .field = FIELD_OWN},
    {.name = STR("podIPs"), .field = FIELD_ABOVE},
    {.name = STR("hostIPs"), .field = FIELD_ABOVE},
    {.name = STR("running"), .field = FIELD_ABOVE},
    {.name = STR("lastState"), .field = FIELD_ABOVE},
    {.name = STR("startTime"), .field = FIELD_OWN},
    {.name = STR("startedAt"), .field = FIELD_OWN},
    {.name = STR("conditions"), .field = FIELD_ABOVE},
    {.name = STR("finishedAt"), .field = FIELD_OWN},
    {.name = STR("terminated"), .field = FIELD_ABOVE},
    {.name = STR("containerID"), .field = FIELD_OWN},
    {.name = STR("containerStatuses"), .field = FIELD_ABOVE},
    {.name = STR("resourceClaimName"), .field = FIELD_OWN},
    {.name = STR("lastTransitionTime"), .field = FIELD_OWN},
    {.name = STR("initContainerStatuses"), .field = FIELD_ABOVE},
    {.name = STR("resourceClaimStatuses"), .field = FIELD_ABOVE},
    {.name = STR("ephemeralContainerStatuses"), .field = FIELD_ABOVE},
};
enum { FIELDS = COUNT_OF(fields) };
enum { FORMS_SWEPT = 256 }; /* The minimum number of forms that are added between two sweeps. */

/* A pod's own values, stored as consecutive encoded strings in the order of their hole numbers. */
struct own_values {
    atomic_uint refs;
    uint32_t len;
    char bytes[];
};

struct object_status status_ref(struct object_status s)
{
    doc_ref(s.form);
    if (s.own) atomic_fetch_add_explicit(&s.own->refs, 1, memory_order_relaxed);
    return s;
}

void status_unref(struct object_status s)
{
    doc_unref(s.form);
    if (s.own && atomic_fetch_sub_explicit(&s.own->refs, 1, memory_order_acq_rel) == 1)
        mem_free(s.own);
}

void status_replace(struct object_status *s, struct doc *whole)
{
    status_unref(*s);
    *s = (struct object_status){.form = whole};
}

struct mp status_value(struct object_status s, struct mp v)
{
    if (v.type != MP_HOLE) return v;
    assert(s.own);
    struct mp_cursor c = {s.own->bytes, s.own->bytes + s.own->len};
    bool there = mp_skip(&c, (uint64_t)v.i) && mp_next(&c, &v);
    assert(there);
    return v;
}

/* --- joining --- */

void status_fill(struct object_status s, struct mp part, struct buf *out)
{
    if (!s.own) {
        mp_put(out, part);
        return;
    }
    struct mp own[OWN_VALUES_MAX], v;
    struct mp_cursor values = {s.own->bytes, s.own->bytes + s.own->len};
    unsigned count = 0;
    while (count < OWN_VALUES_MAX && mp_next(&values, &own[count])) count++;
    struct mp_cursor c = {part.raw.p, part.raw.p + part.raw.n};
    const char *copied = c.p, *start = c.p;
    for (; mp_step(&c, &v); start = c.p) {
        /* mp_step enters containers, so every nested value is visited. */
        if (v.type != MP_HOLE) continue;
        assert(v.i < count);
        buf_append(out, copied, (size_t)(start - copied));
        mp_put(out, own[v.i]);
        copied = c.p;
    }
    buf_append(out, copied, (size_t)(c.end - copied));
}

size_t status_size(struct object_status s)
{
    return (s.form ? s.form->len : 0) + (s.own ? s.own->len : 0);
}

struct doc *status_whole(struct object_status s)
{
    if (!s.own) return doc_ref(s.form);
    buf_auto struct buf whole = BUF_INIT;
    buf_reserve(&whole, status_size(s) * 2);
    status_fill(s, doc_root(s.form), &whole);
    return doc_from_buf(&whole);
}

struct digest status_digest(struct object_status s)
{
    if (!s.own) return *doc_digest(s.form);
    buf_auto struct buf whole = BUF_INIT;
    buf_reserve(&whole, status_size(s) * 2);
    status_fill(s, doc_root(s.form), &whole);
    return digest_of(whole.data, whole.len);
}

bool status_same(struct object_status s, const struct doc *other)
{
    struct doc *whole = status_whole(s);
    bool same = mp_same(doc_root(whole), doc_root(other));
    doc_unref(whole);
    return same;
}

/* --- splitting --- */

struct splitter {
    struct mp_cursor c;
    const char *copied; /* The status has been copied to the form up to this position. */
    struct buf *form;
    struct str own[OWN_VALUES_MAX];
    unsigned count;
    /* Writes the log's encoding, which has no holes because they are valid only in this process. */
    bool for_log;
};

static enum field field_of(struct str key)
{
    for (unsigned i = 0; i < FIELDS && fields[i].name.n <= key.n; i++)
        if (str_eq_inline(fields[i].name, key)) return fields[i].field;
    return FIELD_SHARED;
}

static void split_piece(struct splitter *s, const char *end)
{
    if (s->for_log)
        mp_put_bin(s->form, s->copied, (size_t)(end - s->copied));
    else
        buf_append(s->form, s->copied, (size_t)(end - s->copied));
}

/* Equal values share one hole, because most of a pod's timestamps are identical. */
static bool split_value(struct splitter *s, struct str value)
{
    unsigned i = 0;
    while (i < s->count && !str_eq_inline(s->own[i], value)) i++;
    if (i == OWN_VALUES_MAX) return false;
    if (i == s->count) s->own[s->count++] = value;
    split_piece(s, value.p);
    if (s->for_log)
        mp_put_uint(s->form, i);
    else
        mp_put_hole(s->form, (uint8_t)i);
    s->copied = s->c.p;
    return true;
}

static bool take_key(struct mp_cursor *c, struct str *key)
{
    struct mp v;
    if (mp_take_short_str(c, key)) return true;
    if (!mp_step(c, &v)) return false;
    *key = v.s;
    return true;
}

static bool split_next(struct splitter *s, enum field field)
{
    const char *start = s->c.p;
    struct mp v;
    struct str key;
    if (field == FIELD_SHARED) return mp_skip(&s->c, 1);
    if (!mp_step(&s->c, &v)) return false;
    if (v.type == MP_STR && field == FIELD_OWN)
        return split_value(s, (struct str){start, (size_t)(s->c.p - start)});
    if (v.type != MP_MAP && v.type != MP_ARRAY) return true;
    if (field == FIELD_OWN)
        return mp_skip(&s->c, v.type == MP_MAP ? 2 * (uint64_t)v.count : v.count);
    for (uint32_t i = 0; i < v.count; i++) {
        if (v.type == MP_MAP && !take_key(&s->c, &key)) return false;
        if (!split_next(s, v.type == MP_MAP ? field_of(key) : FIELD_ABOVE)) return false;
    }
    return true;
}

/* Splits a pod's status into the part that pods can share (`form`) and the pod's own values (`own`), replacing the
 * contents of both buffers. Returns false if the status has no own values, or too many. */
static bool split_status(const struct doc *whole, bool for_log, struct buf *form, struct buf *own)
{
    struct splitter s = {
        {whole->own, whole->own + whole->len}, whole->own, form, {{0}}, 0, for_log};
    buf_clear(form);
    buf_clear(own);
    if (!split_next(&s, FIELD_ABOVE) || !s.count) return false;
    split_piece(&s, s.c.end);
    for (unsigned i = 0; i < s.count; i++) buf_append(own, s.own[i].p, s.own[i].n);
    return true;
}

bool status_split_for_log(const struct doc *whole, struct buf *form, struct buf *own)
{
    return split_status(whole, true, form, own);
}

/* --- forms --- */

static uint64_t form_hash(const void *item)
{
    const struct doc *form = item;
    return hash_bytes(form->own, form->len);
}

static bool form_is(const void *item, const void *key)
{
    const struct doc *form = item;
    const struct buf *bytes = key;
    return form->len == bytes->len && memcmp(form->own, bytes->data, bytes->len) == 0;
}

static void sweep_forms(struct status_forms *forms)
{
    struct doc *form;
    for (size_t i = 0; (form = hash_set_next(&forms->all, &i));) {
        if (atomic_load_explicit(&form->refs, memory_order_acquire) != 1) continue;
        hash_set_remove(&forms->all, form_hash(form), form);
        doc_unref(form);
    }
    forms->sweep_at = forms->all.count * 2 + FORMS_SWEPT;
}

void status_share(struct status_forms *forms, struct object_status *s)
{
    if (!s->form || s->own || s->form->stored) return;
    if (!split_status(s->form, false, &forms->form, &forms->own)) return;
    uint64_t hash = hash_bytes(forms->form.data, forms->form.len);
    struct doc *form = hash_set_find(&forms->all, hash, form_is, &forms->form);
    if (!form) {
        if (forms->all.count >= forms->sweep_at) sweep_forms(forms);
        forms->all.hash = form_hash;
        hash_set_add(&forms->all, hash, doc_new(forms->form.data, forms->form.len));
        return;
    }
    struct own_values *own = mem_alloc(sizeof *own + forms->own.len);
    own->refs = 1;
    own->len = (uint32_t)forms->own.len;
    memcpy(own->bytes, forms->own.data, own->len);
    status_unref(*s);
    *s = (struct object_status){doc_ref(form), own};
}

void status_forms_free(struct status_forms *forms)
{
    struct doc *form;
    for (size_t i = 0; (form = hash_set_next(&forms->all, &i));) doc_unref(form);
    hash_set_free(&forms->all);
    buf_free(&forms->form);
    buf_free(&forms->own);
    *forms = (struct status_forms){0};
}
