#include "base/mem.h"
#include "kube/network/network_record.h"
#include "proto/record/layout.h"

#include <netinet/in.h>

enum { LENGTH_BYTES = 4, ENDPOINT_EXTRA = 3 };

static int record_parse(struct mp m, struct network_record *out, struct error *err)
{
    struct mp type = mp_at(m, 0), body = mp_at(m, 3);
    if (m.type != MP_ARRAY || m.count < 4 || type.type != MP_INT || type.i <= 0 ||
        mp_at(m, 1).type != MP_STR || mp_at(m, 2).type != MP_STR)
        return error_set(err, E_INVALID, "a network update is damaged");
    *out = (struct network_record){.type = type.i < NETWORK_TYPES ? (enum network_type)type.i : 0,
                                   .ns = mp_str(mp_at(m, 1)),
                                   .name = mp_str(mp_at(m, 2)),
                                   .body = body};
    if (out->type != NETWORK_REVISION) return 0;
    if (body.type != MP_INT || body.i < 0)
        return error_set(err, E_INVALID, "a network update has no revision");
    out->revision = (uint64_t)body.i;
    int64_t types = mp_i64(mp_at(m, 4), NETWORK_REVISION + 1);
    out->types = types < 0 ? 0 : types > NETWORK_VERSION ? NETWORK_VERSION : (unsigned)types;
    return 0;
}

int network_record_read(struct str bytes, struct network_record *out, size_t *used,
                        struct error *err)
{
    size_t n = 0;
    if (bytes.n < LENGTH_BYTES) return 0;
    for (int i = 0; i < LENGTH_BYTES; i++) n = n << 8 | (unsigned char)bytes.p[i];
    if (n > NETWORK_RECORD_MAX)
        return error_set(err, E_INVALID, "a network update has %zu bytes, more than %d", n,
                         NETWORK_RECORD_MAX);
    if (bytes.n < LENGTH_BYTES + n) return 0;
    if (!mp_valid(bytes.p + LENGTH_BYTES, n))
        return error_set(err, E_INVALID, "a network update is damaged");
    int rc = record_parse(mp_whole(bytes.p + LENGTH_BYTES, n), out, err);
    if (rc) return rc;
    *used = LENGTH_BYTES + n;
    out->raw = (struct str){bytes.p, *used};
    return 1;
}

struct ip *network_ips_read(struct mp list, unsigned *count)
{
    *count = 0;
    if (list.type != MP_ARRAY || !list.count) return NULL;
    struct ip *ips = mem_zalloc(list.count * sizeof *ips);
    mp_each(it, list)
        if (ip_parse(mp_str(it.value), &ips[*count])) ++*count;
    return ips;
}

struct ip_range *network_ranges_read(struct mp list, unsigned *count)
{
    *count = 0;
    if (list.type != MP_ARRAY || !list.count) return NULL;
    struct ip_range *ranges = mem_zalloc(list.count * sizeof *ranges);
    mp_each(it, list)
        if (ip_range_parse(mp_str(it.value), &ranges[*count])) ++*count;
    return ranges;
}

bool network_port_read(struct mp port, struct network_port *out)
{
    *out = (struct network_port){0};
    if (record_read(&network_service_port_layout, port, out, NULL)) return false;
    bool known = out->protocol == IPPROTO_TCP || out->protocol == IPPROTO_UDP ||
                 out->protocol == IPPROTO_SCTP;
    return known && out->port >= 0 && out->port <= UINT16_MAX;
}

static void slice_next_record(struct network_slice *s)
{
    s->record = (struct network_endpoint){.index = UINT32_MAX};
    if (mp_iter_next(&s->records))
        record_read_with_defaults(&network_endpoint_layout, s->records.value, &s->record);
}

bool network_slice_read(struct mp body, struct network_slice *out)
{
    *out = (struct network_slice){0};
    if (record_read(&network_slice_layout, body, out, NULL)) return false;
    size_t size = (size_t)out->ip_size + ENDPOINT_EXTRA;
    if ((out->ip_size != 4 && out->ip_size != 16) || out->node_names.type != MP_ARRAY ||
        out->entry_list.type != MP_ARRAY || out->packed.n % size)
        return false;
    out->endpoint_count = (uint32_t)(out->packed.n / size);
    out->records = mp_items(out->entry_list);
    slice_next_record(out);
    return true;
}

bool network_slice_next(struct network_slice *s, struct network_endpoint *out)
{
    if (s->next == s->endpoint_count) return false;
    const unsigned char *p =
        (const unsigned char *)s->packed.p + (size_t)s->next * (s->ip_size + ENDPOINT_EXTRA);
    *out = (struct network_endpoint){.index = s->next};
    if (s->record.index == s->next) {
        *out = s->record;
        slice_next_record(s);
    }
    out->ip.size = s->ip_size;
    memcpy(out->ip.bytes, p, s->ip_size);
    p += s->ip_size;
    out->node = (uint16_t)(p[0] << 8 | p[1]);
    out->flags = p[2];
    s->next++;
    return true;
}
