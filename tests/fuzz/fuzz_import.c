/* Input: a JSON array of objects, as a source cluster might send them to `logship import`. Whatever they contain, they
 * can be planned, and every request body is a valid document. */
#include "change/client/import/advice.h"
#include "change/client/import/body.h"
#include "change/client/import/choose.h"
#include "change/client/import/report.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/schema/schema.h"

#include <assert.h>

/* An object names its type in the extra field `resource`. */
static void add_object(struct import_plan *p, struct mp object)
{
    const char *key = import_text(p, "%.*s", STR_ARGS(mp_str(mp_get(object, "resource"))));
    const struct api_type api = {
        .key = key,
        .resource = key,
        .group = "",
        .api_version = "v1",
        .kind = import_text(p, "%.*s", STR_ARGS(mp_str(mp_get(object, "kind")))),
        .namespaced = mp_path(object, "metadata.namespace").type == MP_STR};
    import_add(p, import_add_type(p, &api), object);
}

static void write_bodies(struct import_plan *p, struct import_item *i, struct mp live)
{
    struct buf bodies[5] = {0};
    buf_auto struct buf dropped = BUF_INIT;
    import_create_body(p, i, &bodies[0]);
    for (int n = 0; import_drop_address(&bodies[0], live, &dropped); n++) assert(n < 100000);
    import_update_body(p, i, live, &bodies[1]);
    import_owner_references(p, i, live, &bodies[2]);
    import_managed_fields(p, i, live, &bodies[3]);
    bool has_status = mp_get(i->source, "status").type == MP_MAP;
    if (has_status) import_status(i, live, &bodies[4]);
    for (size_t k = 0; k < COUNT_OF(bodies); k++) {
        assert(mp_valid(bodies[k].data, bodies[k].len) || (k == 4 && !has_status));
        buf_free(&bodies[k]);
    }
    i->uid = i->name;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT;
    struct import_plan plan;
    if (json_parse(size ? (const char *)data : "", size, &packed, NULL)) return 0;
    import_plan_init(&plan);
    import_add_namespace(&plan, STR("n"));
    for (struct mp_iter it = mp_items(mp_read_buf(&packed)); mp_iter_next(&it);)
        add_object(&plan, it.value);
    int rc = import_choose(&plan, NULL);
    assert(rc == 0);
    import_advise(&plan, &(struct import_surroundings){.nodes = mp_read_buf(&packed)});
    for (size_t k = 0; k < plan.count; k++)
        write_bodies(&plan, plan.items[k], plan.items[(k + 1) % plan.count]->source);
    import_put_preview(&plan, false, &text);
    assert(!text.len || !memchr(text.data, '\x1b', text.len));
    import_plan_free(&plan);
    return 0;
}
