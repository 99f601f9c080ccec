/* Writes and reads the two stored forms of grants. The checkpoint is a line with a checksum, followed by msgpack. The
 * annotation is JSON, and lacks the plugins' responses. Agents of other versions read both. */
#include "node/devices/ledger.h"

#include "base/digest.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#include <stdio.h>

enum { CHECKSUM_LINE = 9 };

static void stored_add(const struct ledger *l, const char *uid, bool responses,
                       struct record_list *out)
{
    for (const struct device_grant *g = ledger_grants(l, uid); g; g = g->next) {
        if (g->state == GRANT_RESERVED) continue;
        record_list_auto struct record_list ids = {0};
        for (size_t i = 0; i < g->ids.count; i++)
            record_list_add(&ids, FIELD_TEXT(NULL, g->ids.items[i]));
        record_list_add(
            out,
            RECORD(FIELD_TEXT("pod", uid), FIELD_TEXT("container", g->need.container),
                   FIELD_INT("order", g->need.order), FIELD_BOOL("transient", g->need.transient),
                   FIELD_TEXT("resource", g->need.resource), FIELD_LIST("ids", &ids),
                   FIELD_IF(responses && g->response.len,
                            FIELD_GROUP(FIELD_BYTES("response", g->response.data, g->response.len),
                                        FIELD_BOOL("preStart", g->pre_start)))));
    }
}

static int stored_read(struct ledger *l, struct mp grants, enum grant_state state, bool responses,
                       struct error *err)
{
    if (grants.type != MP_ARRAY) return error_set(err, E_CORRUPT, "it has no list of devices");
    mp_each(it, grants) {
        struct str pod = mp_str(mp_get(it.value, "pod"));
        struct str container = mp_str(mp_get(it.value, "container"));
        struct str resource = mp_str(mp_get(it.value, "resource"));
        struct str response = mp_str(mp_get(it.value, "response"));
        struct device_need need = {.order = (unsigned)mp_i64(mp_get(it.value, "order"), 0),
                                   .transient = mp_bool(mp_get(it.value, "transient"), false),
                                   .count = mp_items(mp_get(it.value, "ids")).left};
        if (!pod.n || !need.count || container.n >= sizeof need.container ||
            resource.n >= sizeof need.resource)
            return error_set(err, E_CORRUPT, "an entry is not valid");
        snprintf(need.container, sizeof need.container, "%.*s", STR_ARGS(container));
        snprintf(need.resource, sizeof need.resource, "%.*s", STR_ARGS(resource));
        struct device_grant *g = mem_new(struct device_grant);
        g->need = need;
        g->state = state;
        g->pre_start = mp_bool(mp_get(it.value, "preStart"), false);
        mp_each(id, mp_get(it.value, "ids")) device_ids_add(&g->ids, mp_str(id.value));
        if (responses && response.n) buf_append(&g->response, response.p, response.n);
        mem_auto char *uid = mem_strndup(pod.p, pod.n);
        ledger_restore(l, uid, g);
    }
    return 0;
}

void ledger_put_checkpoint(const struct ledger *l, const char *boot_id, struct buf *out)
{
    record_list_auto struct record_list grants = {0}, unmanaged = {0};
    buf_auto struct buf body = BUF_INIT;
    const struct device_holder *h;
    for (size_t i = 0; (h = map_next(&l->holders, &i));) stored_add(l, h->uid, true, &grants);
    const char *name;
    for (size_t i = 0; (name = map_next(&l->unmanaged, &i));)
        record_list_add(&unmanaged, FIELD_TEXT(NULL, name));
    record_write(&body, RECORD(FIELD_TEXT("boot", boot_id), FIELD_LIST("grants", &grants),
                               FIELD_LIST("unmanaged", &unmanaged)));
    buf_printf(out, "%08x\n", crc32c(0, body.data, body.len));
    buf_append(out, body.data, body.len);
}

int ledger_read_checkpoint(struct ledger *l, const char *boot_id, struct str bytes,
                           struct error *err)
{
    char line[CHECKSUM_LINE + 1];
    if (bytes.n <= CHECKSUM_LINE) return error_set(err, E_CORRUPT, "it is truncated");
    struct str body = {bytes.p + CHECKSUM_LINE, bytes.n - CHECKSUM_LINE};
    snprintf(line, sizeof line, "%08x\n", crc32c(0, body.p, body.n));
    if (!str_starts(bytes, line) || !mp_valid(body.p, body.n))
        return error_set(err, E_CORRUPT, "its checksum does not match");
    struct mp root = mp_read(body.p, body.n);
    mp_each(it, mp_get(root, "unmanaged")) ledger_set_unmanaged(l, mp_str(it.value), true);
    return stored_read(l, mp_get(root, "grants"), GRANT_COMMITTED,
                       mp_is(mp_get(root, "boot"), boot_id), err);
}

void ledger_put_annotation(const struct ledger *l, const char *uid, struct buf *out)
{
    record_list_auto struct record_list grants = {0};
    stored_add(l, uid, false, &grants);
    record_write_json(out, FIELD_LIST(NULL, &grants));
}

int ledger_read_annotation(struct ledger *l, struct str text, struct error *err)
{
    buf_auto struct buf grants = BUF_INIT;
    int rc = json_parse_response(text, &grants, err);
    return rc < 0 ? rc : stored_read(l, mp_read_buf(&grants), GRANT_OBSERVED, false, err);
}
