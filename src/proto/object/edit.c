#include "proto/object/edit.h"

#include <assert.h>

/* Checks the first byte first, because it decides most comparisons. */
static bool edit_is(struct str key, const char *name)
{
    return key.n && key.p[0] == name[0] && str_is(key, name);
}

/* Runs of unchanged pairs are copied in one piece. */
void edit_map(struct mp map, const struct edit *edits, size_t count, struct buf *out)
{
    assert(count <= EDITS_MAX);
    bool done[EDITS_MAX] = {false};
    if (map.type != MP_MAP) map = (struct mp){0};
    buf_reserve(out, map.raw.n + 64);
    size_t mark = mp_begin(out);
    uint32_t pairs = 0;
    struct mp_iter it = mp_items(map);
    const char *same = it.c.p, *pair = same;
    for (; mp_iter_next(&it); pair = it.c.p) {
        size_t i = 0;
        while (i < count && !edit_is(it.key, edits[i].key)) i++;
        pairs++;
        if (i == count) continue;
        done[i] = true;
        mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
        same = it.c.p;
        pairs -= !edits[i].value.p;
        if (!edits[i].value.p) continue;
        mp_put_str(out, it.key);
        mp_put_raw(out, edits[i].value);
    }
    mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
    for (size_t i = 0; i < count; i++) {
        if (done[i] || !edits[i].value.p) continue;
        mp_put_z(out, edits[i].key);
        mp_put_raw(out, edits[i].value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

static void edit_level(struct buf *out, struct mp map, struct str path, struct str value)
{
    struct str key;
    str_split(&path, '.', &key);
    bool leaf = path.p == NULL, found = false;
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    for (struct mp_iter it = mp_items(map); map.type == MP_MAP && mp_iter_next(&it);) {
        bool here = str_eq(it.key, key);
        found |= here;
        if (here && leaf && !value.p) continue;
        mp_put_str(out, it.key);
        if (here && leaf)
            mp_put_raw(out, value);
        else if (here)
            edit_level(out, it.value, path, value);
        else
            mp_put(out, it.value);
        pairs++;
    }
    if (!found && value.p) {
        mp_put_str(out, key);
        if (leaf)
            mp_put_raw(out, value);
        else
            edit_level(out, (struct mp){0}, path, value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

void edit_put(struct buf *out, struct mp map, const char *path, struct str value)
{
    edit_level(out, map, str_of(path), value);
}

struct doc *edit_doc(const struct doc *d, const char *path, struct str value)
{
    buf_auto struct buf out = BUF_INIT;
    doc_auto struct doc *whole = doc_whole(d);
    edit_put(&out, doc_root(whole), path, value);
    return doc_from_buf(&out);
}
