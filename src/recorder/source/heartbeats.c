#include "recorder/source/heartbeats.h"

#include "base/hash.h"
#include "base/mem.h"

struct heartbeat {
    char *name;
    uint64_t content;
    int64_t recorded_ms, seen_ms;
    struct observation held;
};

static void heartbeat_put_content(struct mp value, struct buf *out)
{
    if (value.type != MP_MAP && value.type != MP_ARRAY) mp_put(out, value);
    mp_each(it, value) {
        if (str_is(it.key, "renewTime") || str_is(it.key, "lastHeartbeatTime") ||
            str_is(it.key, "resourceVersion") || str_is(it.key, "managedFields"))
            continue;
        if (it.map) mp_put_str(out, it.key);
        if (str_is(it.key, "labels") || str_is(it.key, "annotations"))
            mp_put(out, it.value);
        else
            heartbeat_put_content(it.value, out);
        mp_put_nil(out);
    }
}

static void heartbeat_forget(struct heartbeats *h, struct heartbeat *beat)
{
    map_del(&h->objects, beat->name, strlen(beat->name));
    h->held -= beat->held.object != NULL;
    doc_unref(beat->held.object);
    mem_free(beat->name);
    mem_free(beat);
}

bool heartbeats_hold(struct heartbeats *h, const struct observation *o, int64_t now_ms)
{
    if (o->kind != kind_lease && o->kind != kind_node) return false;
    mem_auto char *name =
        mem_printf("%.*s/%.*s", STR_ARGS(mp_str(doc_path(o->object, "metadata.namespace"))),
                   STR_ARGS(mp_str(doc_path(o->object, "metadata.name"))));
    buf_auto struct buf bytes = BUF_INIT;
    heartbeat_put_content(doc_root(o->object), &bytes);
    uint64_t content = hash_bytes(bytes.data, bytes.len);
    struct heartbeat *beat = map_get(&h->objects, name, strlen(name));
    if (beat && !o->is_deleted && o->how <= OBSERVED_LATE && beat->content == content &&
        now_ms - beat->recorded_ms < HEARTBEAT_EVERY_MS) {
        h->held += !beat->held.object;
        doc_unref(beat->held.object);
        beat->held = *o;
        beat->held.how = OBSERVED_LATE;
        beat->seen_ms = now_ms;
        doc_ref(o->object);
        return true;
    }
    if (beat) heartbeat_forget(h, beat);
    if (o->is_deleted) return false;
    beat = mem_new(struct heartbeat);
    *beat = (struct heartbeat){.name = mem_strdup(name), .content = content, .recorded_ms = now_ms};
    map_put(&h->objects, beat->name, strlen(name), beat);
    return false;
}

void heartbeats_release(struct heartbeats *h, int64_t now_ms, struct buf *out)
{
    struct heartbeat *beat;
    for (size_t at = 0; h->held && (beat = map_next(&h->objects, &at));) {
        if (!beat->held.object || now_ms - beat->seen_ms < HEARTBEAT_QUIET_MS) continue;
        doc_ref(beat->held.object);
        buf_append(out, &beat->held, sizeof beat->held);
        /* The next renewal ends a silence, so it is recorded at once. */
        heartbeat_forget(h, beat);
    }
}

void heartbeats_free(struct heartbeats *h)
{
    struct heartbeat *beat;
    for (size_t at = 0; (beat = map_next(&h->objects, &at));) heartbeat_forget(h, beat);
    map_free(&h->objects);
}
