#include "node/pod/device_source.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/record/record.h"

#include <assert.h>

void device_edits_add(struct device_edits *edits, struct device_edit edit)
{
    struct device_edit **end = &edits->first;
    for (; *end; end = &(*end)->next)
        if ((*end)->kind == edit.kind && !strcmp((*end)->key, edit.key)) return;
    *end = arena_new_of(edits->arena, struct device_edit);
    **end = (struct device_edit){
        .kind = edit.kind,
        .key = arena_text(edits->arena, str_of(edit.key)),
        .value = arena_text(edits->arena, str_of(str_not_null(edit.value))),
        .permissions = arena_text(edits->arena, str_of(str_not_null(edit.permissions))),
        .readonly = edit.readonly,
    };
}

bool device_edits_need_cdi(const struct device_edits *edits)
{
    for (const struct device_edit *e = edits->first; e; e = e->next) {
        if (e->kind == DEVICE_EDIT_CDI) return true;
        if (e->kind == DEVICE_EDIT_ANNOTATION && str_starts(str_of(e->key), "cdi.k8s.io/"))
            return true;
    }
    return false;
}

void device_sources_add(struct device_sources *all, struct device_source source)
{
    assert(all->count < COUNT_OF(all->items));
    all->items[all->count++] = source;
}

int device_sources_prepare(const struct device_sources *all, const struct device_pod *pod,
                           const char **reason, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < all->count; i++)
        rc = all->items[i].prepare(all->items[i].ctx, pod, reason, err);
    return rc;
}

int device_sources_edit(const struct device_sources *all, const struct device_pod *pod,
                        struct mp container, struct device_edits *edits, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < all->count; i++)
        rc = all->items[i].edit(all->items[i].ctx, pod, container, edits, err);
    return rc;
}

int device_sources_release(const struct device_sources *all, const char *uid, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < all->count; i++)
        rc = all->items[i].release(all->items[i].ctx, uid, err);
    return rc;
}

bool device_sources_hold(const struct device_sources *all, const char *uid)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->items[i].holds(all->items[i].ctx, uid)) return true;
    return false;
}

void device_sources_each_pod(const struct device_sources *all,
                             void (*fn)(void *arg, struct str uid), void *arg)
{
    for (unsigned i = 0; i < all->count; i++) all->items[i].each_pod(all->items[i].ctx, fn, arg);
}

void device_sources_each_device(const struct device_sources *all, const struct device_pod *pod,
                                struct mp container, held_device_fn *fn, void *arg)
{
    for (unsigned i = 0; i < all->count; i++)
        all->items[i].each_device(all->items[i].ctx, pod, container, fn, arg);
}

struct device_status {
    struct record_list resources;
    char *name; /* The resource to which `devices` belong. */
    struct record_list devices;
    struct map ids; /* The IDs in `devices`. Each is its own key, and the map owns it. */
};

static void device_status_end_resource(struct device_status *s)
{
    if (!s->name) return;
    record_list_add(&s->resources,
                    RECORD(FIELD_TEXT("name", s->name), FIELD_LIST("resources", &s->devices)));
    record_list_free(&s->devices);
    mem_free(s->name);
    char *id;
    for (size_t i = 0; (id = map_next(&s->ids, &i));) mem_free(id);
    map_free(&s->ids);
    *s = (struct device_status){.resources = s->resources};
}

/* Like the kubelet, this identifies a DRA device by its first CDI name if it has one. An ID may appear only once,
 * although a claim can have several shares of one device. */
static void device_status_add(void *status, const struct held_device *d)
{
    struct device_status *s = status;
    if (!d->health) return;
    if (s->name && strcmp(s->name, d->resource) != 0) device_status_end_resource(s);
    if (!s->name) s->name = mem_strdup(d->resource);
    char *id = d->cdi_count ? mem_strdup(d->cdi_names[0])
               : d->claim   ? mem_printf("%s/%s/%s", d->driver, d->pool, d->id)
                            : mem_strdup(d->id);
    if (map_get(&s->ids, id, strlen(id))) {
        mem_free(id);
        return;
    }
    map_put(&s->ids, id, strlen(id), id);
    record_list_add(&s->devices, RECORD(FIELD_TEXT("health", d->health),
                                        OMIT_EMPTY(FIELD_TEXT("message", d->health_message)),
                                        FIELD_TEXT("resourceID", id)));
}

void device_sources_put_status(const struct device_sources *all, const struct device_pod *pod,
                               struct mp container, struct buf *out)
{
    struct device_status s = {0};
    device_sources_each_device(all, pod, container, device_status_add, &s);
    device_status_end_resource(&s);
    if (s.resources.count) record_write(out, FIELD_LIST(NULL, &s.resources));
    record_list_free(&s.resources);
}
