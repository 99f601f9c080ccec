#include "api/encoding/part_json.h"

#include "base/mem.h"
#include "proto/codec/json.h"

struct part_json {
    struct doc *part;
    size_t len;
    char text[];
};

/* The cache maps a part's address to its struct part_json. The limit also counts the parts, which
 * the cache may be the last to hold. */
enum { PART_JSON_BYTES_MAX = 8 << 20 };
static thread_local struct map part_jsons;
static thread_local size_t part_json_bytes;

void part_json_forget(void)
{
    struct part_json *p;
    for (size_t i = 0; (p = map_next(&part_jsons, &i));) {
        doc_unref(p->part);
        mem_free(p);
    }
    map_free(&part_jsons);
    part_json_bytes = 0;
}

void part_json_put(struct doc *part, struct buf *out)
{
    struct part_json *p = map_get(&part_jsons, &part, sizeof(struct doc *));
    if (p) {
        buf_append(out, p->text, p->len);
        return;
    }
    size_t from = out->len;
    json_write(doc_root(part), out);
    size_t len = out->len - from, bytes = sizeof *p + len + part->len;
    if (part_json_bytes + bytes > PART_JSON_BYTES_MAX) part_json_forget();
    p = mem_alloc(sizeof *p + len);
    *p = (struct part_json){doc_ref(part), len};
    memcpy(p->text, out->data + from, len);
    map_put(&part_jsons, &p->part, sizeof(struct doc *), p);
    part_json_bytes += bytes;
}
