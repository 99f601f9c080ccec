#include "client/drift/compare.h"

#include "kube/manifest/noise.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"
#include "terminal/who.h"

struct comparing {
    const struct drift_question *q;
    struct record_list fields;
    bool unnamed; /* This pass looks for fields that the manifest does not mention. */
};

/* Returns whether both paths name the same field, or one names a part of the other. */
static bool overlap(struct str a, struct str b)
{
    struct str shorter = a.n < b.n ? a : b, longer = a.n < b.n ? b : a;
    if (!shorter.n || memcmp(shorter.p, longer.p, shorter.n) != 0) return false;
    return shorter.n == longer.n || longer.p[shorter.n] == '.' || longer.p[shorter.n] == '[';
}

bool drift_change_touches(struct mp change, struct str path)
{
    mp_each(it, mp_get(change, "fields"))
        if (overlap(mp_str(mp_get(it.value, "path")), path)) return true;
    return false;
}

/* Returns the newest change of the field, or MP_END if there is none. */
static struct mp find_change(struct mp changes, struct str path)
{
    mp_each(it, changes)
        if (drift_change_touches(it.value, path)) return it.value;
    return (struct mp){0};
}

static void take(void *ctx, const struct difference *d)
{
    struct comparing *c = ctx;
    struct mp change = find_change(c->q->changes, d->path);
    if (field_is_noise(d)) return;
    if (c->unnamed) {
        /* Defaults and fields added by controllers are not drift. */
        struct str who = mp_str(mp_get(change, "who"));
        bool added = !mp_is(mp_get(change, "change"), "Created") && who.n && !who_is_cluster(who);
        if (d->before.type != MP_END || !added) return;
    }
    record_list_add(&c->fields,
                    RECORD(FIELD_TEXT("path", d->path), OMIT_EMPTY(FIELD_VALUE("old", d->before)),
                           OMIT_EMPTY(FIELD_VALUE("new", d->after)), FIELD_COPY("who", change),
                           FIELD_COPY("caller", change), FIELD_COPY("time", change),
                           FIELD_COPY("revision", change)));
}

/* Writes the manifest as the cluster would store it: a Secret's plain-text stringData is merged into its base64
 * data. */
static void put_as_kept(struct mp file, struct buf *out)
{
    struct mp plain = mp_get(file, "stringData"), coded = mp_get(file, "data");
    record_list_auto struct record_list data = {0};
    if (plain.type != MP_MAP) {
        mp_put(out, file);
        return;
    }
    mp_each(it, plain) {
        buf_auto struct buf text = BUF_INIT;
        base64_encode(mp_str(it.value), &text);
        record_list_add_pair(&data, it.key, FIELD_TEXT(NULL, &text));
    }
    for (struct mp_iter it = mp_items(coded); coded.type == MP_MAP && mp_iter_next(&it);)
        if (mp_get_str(plain, it.key).type == MP_END)
            record_list_add_pair(&data, it.key, FIELD_VALUE(NULL, it.value));
    record_write(out, FIELD_EDIT(NULL, file, FIELD_MAP("data", FIELD_PAIRS(&data))));
}

uint32_t drift_compare(const struct drift_question *q, struct buf *out)
{
    struct comparing c = {.q = q};
    difference_each(q->type, q->applied, q->live, take, &c);
    buf_auto struct buf file = BUF_INIT;
    put_as_kept(q->file, &file);
    c.unnamed = true;
    difference_each(q->type, mp_read_buf(&file), q->live, take, &c);
    record_list_auto struct record_list fields = c.fields;
    record_write(out, FIELD_LIST(NULL, &fields));
    return fields.count;
}
