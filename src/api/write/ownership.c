#include "api/write/ownership.h"

#include "api/server/reply.h"
#include "base/arena.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"

#include <ctype.h>

static bool ownership_refuse(struct request *r, const char *reason, const char *param,
                             const char *message)
{
    reply_invalid_param(r, reason, param, message);
    return false;
}

/* Rejects a name with control characters, including the two-byte ones in UTF-8. */
static bool ownership_printable(struct request *r, struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i];
        bool wide = c == 0xc2 && i + 1 < name.n;
        if (wide) c = (unsigned char)name.p[i + 1];
        if (wide ? c >= 0xa0 : c >= 0x20 && c != 0x7f) continue;
        buf_auto struct buf message = BUF_INIT;
        buf_puts(&message, "Invalid value: ");
        json_write_str(name, &message);
        buf_printf(&message, ": invalid character U+%04X (at position %zu)", c, i);
        return ownership_refuse(r, "FieldValueInvalid", "fieldManager", message.data);
    }
    return true;
}

bool ownership_check(struct request *r, bool applies)
{
    struct str manager = http_param(r->x, "fieldManager"), force = http_param(r->x, "force");
    if (manager.n > MANAGER_NAME_MAX)
        return ownership_refuse(r, "FieldValueTooLong", "fieldManager",
                                "Too long: may not be more than 128 bytes");
    if (!ownership_printable(r, manager)) return false;
    if (applies && !manager.n)
        return ownership_refuse(r, "FieldValueRequired", "fieldManager",
                                "Required value: is required for apply patch");
    if (!applies && force.p && str_is(http_method(r->x), "PATCH"))
        return ownership_refuse(r, "FieldValueForbidden", "force",
                                "Forbidden: may not be specified for non-apply patch");
    return true;
}

static struct str ownership_agent(struct request *r)
{
    struct str agent = http_header(r->x, "User-Agent"), first = {0};
    str_split(&agent, '/', &first);
    size_t n = 0;
    while (n < first.n && n < MANAGER_NAME_MAX && isprint((unsigned char)first.p[n])) n++;
    return n ? (struct str){first.p, n} : STR("unknown");
}

struct writer ownership_writer(struct request *r)
{
    struct str manager = http_param(r->x, "fieldManager");
    return (struct writer){
        .type = r->route.served->type,
        .served = r->route.served,
        .manager = manager.n ? manager : ownership_agent(r),
        .api_version = str_of(r->route.served->api_version),
        .subresource = r->route.sub ? str_of(r->route.sub->name) : (struct str){0},
        .now_s = gate_wall_s(r->api->options.gate),
    };
}

void ownership_put(struct mp doc, const struct buf *managed, struct buf *out)
{
    buf_auto struct buf metadata = BUF_INIT;
    struct edit fields = {"managedFields", managed->len ? buf_str(managed) : (struct str){0}};
    edit_map(mp_get(doc, "metadata"), &fields, 1, &metadata);
    struct edit edit = {"metadata", buf_str(&metadata)};
    edit_map(doc, &edit, 1, out);
}

void ownership_take_admitted(struct request *r, struct mp doc, struct buf *managed)
{
    struct mp list = mp_path(doc, "metadata.managedFields");
    if (mp_same(list, mp_read_buf(managed))) return;
    struct arena *arena = arena_new();
    struct managers managers;
    struct error err = {0};
    if (list.count && managers_read(arena, list, &managers, &err)) {
        mem_auto char *text = mem_printf(".metadata.managedFields was in an invalid state after "
                                         "admission; this could be caused by an outdated mutating "
                                         "admission controller; please fix your requests: %s",
                                         err.text);
        reply_warn(r, str_of(text));
    } else {
        buf_clear(managed);
        if (list.count) mp_put(managed, list);
    }
    arena_free(arena);
}
