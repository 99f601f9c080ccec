/* Turns the objects of templates into requests, and records what a run has created. */
#include "bench/run/run_internal.h"

#include "bench/workload/workload_devices.h"
#include "net/http_client/http_client.h"
#include "proto/schema/schema.h"

static char *resource_key(struct mp object)
{
    return mem_printf("%.*s %.*s", STR_ARGS(mp_str(mp_get(object, "apiVersion"))),
                      STR_ARGS(mp_str(mp_get(object, "kind"))));
}

static char *api_prefix(struct mp object)
{
    struct str version = mp_str(mp_get(object, "apiVersion"));
    struct buf prefix = BUF_INIT;
    buf_puts(&prefix, str_is(version, "v1") ? "/api/" : "/apis/");
    http_put_escaped(version, "/", &prefix);
    return buf_detach(&prefix);
}

static const struct api_resource *add_resource(struct run *r, struct mp object, struct str plural,
                                               bool namespaced)
{
    mem_auto char *key = resource_key(object), *prefix = api_prefix(object);
    struct api_resource *resource = arena_new_of(r->arena, struct api_resource);
    *resource = (struct api_resource){.prefix = arena_text(r->arena, str_of(prefix)),
                                      .plural = arena_text(r->arena, plural),
                                      .namespaced = namespaced};
    map_put(&r->resources, arena_text(r->arena, str_of(key)), strlen(key), resource);
    return resource;
}

static const struct api_resource *known_resource(struct run *r, struct mp object)
{
    mem_auto char *key = resource_key(object);
    const struct api_resource *found = map_get(&r->resources, key, strlen(key));
    if (found) return found;
    const struct kind *k =
        kind_by_gvk(mp_str(mp_get(object, "apiVersion")), mp_str(mp_get(object, "kind")), NULL);
    return k ? add_resource(r, object, str_of(k->resource), k->namespaced) : NULL;
}

const struct api_resource *run_discover(struct run *r, struct mp object)
{
    const struct api_resource *found = known_resource(r, object);
    mem_auto char *prefix = api_prefix(object);
    buf_auto struct buf list = BUF_INIT;
    if (found || api_call(&r->api, "GET", prefix, FIELD_NONE, &list) != 200) return found;
    mp_each(it, mp_get(mp_read_buf(&list), "resources")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n && !memchr(name.p, '/', name.n) &&
            mp_same(mp_get(it.value, "kind"), mp_get(object, "kind")))
            return add_resource(r, object, name, mp_bool(mp_get(it.value, "namespaced"), false));
    }
    return NULL;
}

int run_path(struct run *r, struct mp object, const char *ns, struct str name, struct buf *out)
{
    const struct api_resource *resource = known_resource(r, object);
    if (!resource || (resource->namespaced && !ns)) {
        mem_auto char *key = resource_key(object);
        if (!resource)
            return api_fail(&r->api, E_UNSUPPORTED, "the cluster does not serve %s", key);
        return api_fail(&r->api, E_INVALID, "%s is namespaced, so the step needs a namespace", key);
    }
    buf_puts(out, resource->prefix);
    if (resource->namespaced) buf_printf(out, "/namespaces/%s", ns);
    buf_printf(out, "/%s%s", resource->plural, name.n ? "/" : "");
    http_put_escaped(name, ":", out);
    return 0;
}

void run_label(struct buf *object)
{
    workload_object_set_entry(object, "metadata.labels", BENCH_LABEL, STR("true"));
}

int run_expand(struct run *r, const struct plan_step *step, const struct step_template *source,
               uint64_t index, struct buf *out, struct buf *classes)
{
    buf_auto struct buf expanded = BUF_INIT, object = BUF_INIT;
    struct error err = {0};
    struct mp objects = source->first;
    if (index) {
        if (workload_objects_expand(source->text, step, source->kind, index, &expanded, &err))
            return api_fail(&r->api, err.code, "%s, for index %llu: %s", source->path,
                            (unsigned long long)index, err.text);
        objects = mp_read_buf(&expanded);
    }
    record_list_auto struct record_list adapted = {0};
    mp_each(it, objects) {
        buf_clear(&object);
        mp_put(&object, it.value);
        if (!known_resource(r, it.value)) workload_upgrade_device_api(&object);
        workload_adapt_pod(&object, r->adaptation, classes);
        if (r->adaptation.confined) workload_reserve_node(&object);
        record_list_add(&adapted, FIELD_VALUE(NULL, &object));
    }
    record_write(out, FIELD_LIST(NULL, &adapted));
    return 0;
}

bool run_object(struct run *r, const struct plan_step *step, size_t which, uint64_t index,
                uint32_t position, struct buf *out)
{
    const struct prepared_template *t = &r->templates[step->index][which];
    buf_auto struct buf expanded = BUF_INIT, classes = BUF_INIT;
    if (go_template_is_constant(t->source->text)) index = 0;
    if (index >= t->kept_count && run_expand(r, step, t->source, index, &expanded, &classes))
        return false;
    struct mp objects = index < t->kept_count ? t->kept[index] : mp_read_buf(&expanded);
    if (position >= objects.count) return false;
    buf_clear(out);
    mp_put(out, mp_at(objects, position));
    return true;
}

void run_name(struct api_task *t, struct mp object)
{
    struct run *r = t->job->owner;
    buf_clear(&t->name);
    workload_object_name(object, ++r->serial, &t->name);
}

void run_create(struct api_task *t, struct buf *object, const char *ns, unsigned tolerance)
{
    struct run *r = t->job->owner;
    buf_auto struct buf path = BUF_INIT;
    const struct api_resource *resource = known_resource(r, mp_read_buf(object));
    if (run_path(r, mp_read_buf(object), ns, (struct str){0}, &path) || !resource) return;
    if (!resource->namespaced) run_label(object);
    struct mp whole = mp_whole(object->data, object->len);
    api_request(t, "POST", tolerance,
                FIELD_EDIT(NULL, whole,
                           FIELD_EDIT("metadata", mp_get(whole, "metadata"),
                                      OMIT_EMPTY(FIELD_TEXT("name", &t->name)))),
                "%s?fieldValidation=Strict", path.data);
}

void run_record_creation(struct api_task *t)
{
    struct run *r = t->job->owner;
    const char *query = t->stage ? strstr(t->path.data, "?fieldValidation") : NULL;
    /* A conflict after a retry may come from an earlier attempt or from somebody else's object. Any other rejection has
     * created nothing. */
    if (!query || (t->status / 100 == 4 && (t->status != 409 || !t->retries))) return;
    buf_auto struct buf path = BUF_INIT;
    buf_append(&path, t->path.data, (size_t)(query - t->path.data));
    if (str_ends(buf_str(&path), "/pods")) return;
    r->measurement.slices += str_ends(buf_str(&path), "/resourceslices");
    buf_putc(&path, '/');
    http_put_escaped(buf_str(&t->name), ":", &path);
    if (!t->name.len || map_get(&r->created_set, path.data, path.len)) return;
    char *kept = arena_text(r->arena, buf_str(&path));
    /* Everything in the workload's namespaces belongs to the run. */
    if (t->status != 201 && !strstr(t->path.data, "/namespaces/")) {
        pointers_add(&r->uncertain, kept);
        return;
    }
    pointers_add(&r->created, kept);
    map_put(&r->created_set, kept, path.len, kept);
}
