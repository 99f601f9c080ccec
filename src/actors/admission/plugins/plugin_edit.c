/* Edits the body of an admission request. Each edit copies the body from one of two buffers to the other, so that no
 * intermediate documents are allocated. */
#include "actors/admission/plugins/plugin.h"

#include "proto/object/edit.h"
#include "proto/record/record.h"

static struct mp page_root(const struct buf *page)
{
    struct mp root = {0};
    struct mp_cursor c = {page->data, page->data + page->len};
    mp_step(&c, &root);
    root.raw = buf_str(page);
    return root;
}

void admission_set(struct admission_request *r, const char *path, const struct buf *value)
{
    bool in_first = r->changed && r->body.raw.p == r->pages[0].data;
    struct buf *page = &r->pages[in_first];
    buf_clear(page);
    edit_put(page, r->body, path, value ? buf_str(value) : (struct str){0});
    r->body = page_root(page);
    r->changed = true;
}

void admission_put_with(struct buf *out, struct mp map, const char *key, const struct buf *value)
{
    record_write(out, RECORD(FIELD_OTHERS(map), FIELD_VALUE(key, value)));
}

void admission_set_field(struct admission_request *r, struct record_field field)
{
    buf_auto struct buf value = BUF_INIT;
    record_write(&value, field);
    admission_set(r, field.name, &value);
}

bool admission_each_container(struct admission_request *r, const char *list, container_fn *one,
                              void *ctx)
{
    struct mp containers = mp_path(r->body, list);
    if (containers.type != MP_ARRAY || !containers.count) return false;
    record_list_auto struct record_list out = {.count = containers.count};
    bool changed = false;
    mp_each(it, containers) changed |= one(ctx, it.value, &out.items);
    if (changed) admission_set_field(r, FIELD_LIST(list, &out));
    return changed;
}
