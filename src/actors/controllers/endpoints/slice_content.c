#include "actors/controllers/endpoints/slices.h"
#include "base/mem.h"
#include "proto/record/record.h"

#include <arpa/inet.h>

struct slice_endpoint *slice_content_add(struct slice_content *c)
{
    if (c->count == c->cap) {
        c->cap = c->cap ? 2 * c->cap : 16;
        c->items = mem_resize(c->items, c->cap * sizeof *c->items);
    }
    struct slice_endpoint *e = &c->items[c->count++];
    *e = (struct slice_endpoint){0};
    return e;
}

void slice_content_free(struct slice_content *c)
{
    mem_free(c->items);
    buf_free(&c->arena);
}

const char *slice_address_type(struct str address)
{
    unsigned char bytes[16];
    char text[INET6_ADDRSTRLEN];
    if (!address.n || address.n >= sizeof text) return NULL;
    memcpy(text, address.p, address.n);
    text[address.n] = 0;
    if (inet_pton(AF_INET, text, bytes) == 1) return "IPv4";
    return inet_pton(AF_INET6, text, bytes) == 1 ? "IPv6" : NULL;
}

struct slice_span slice_content_put_ports(struct slice_content *c, struct mp ports)
{
    record_list_auto struct record_list list = {0};
    size_t start = c->arena.len;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it);)
        record_list_add(&list,
                        RECORD(FIELD_TEXT("name", mp_get(it.value, "name")),
                               FIELD_COPY("appProtocol", it.value), FIELD_COPY("port", it.value),
                               FIELD_COPY("protocol", it.value)));
    record_write(&c->arena, FIELD_LIST(NULL, &list));
    return (struct slice_span){start, c->arena.len - start};
}
