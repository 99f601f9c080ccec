#include "kube/network/service_spec.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "kube/network/network_record.h"

enum { AFFINITY_DEFAULT_S = 3 * 60 * 60 };

enum spec_type {
    SPEC_IS,
    SPEC_TEXT,
    SPEC_PORT,
    SPEC_IP,
    SPEC_TWO_IPS,
    SPEC_IPS,
    SPEC_RANGES,
    SPEC_AFFINITY
};

#define SPEC(as, member) .type = SPEC_##as, .offset = offsetof(struct service_spec, member)
static const struct spec_field {
    const char *name;
    const char *usual; /* The most common value, which is omitted when the field is written. */
    const char *is;    /* For SPEC_IS, this is the value that makes the boolean member true. */
    enum spec_type type;
    size_t offset;
} spec_fields[] = {
    {.name = "clusterIP", SPEC(IP, cluster_ips)},
    {.name = "clusterIPs", SPEC(TWO_IPS, cluster_ips)},
    {.name = "type", .usual = "ClusterIP", .is = "ExternalName", SPEC(IS, is_external_name)},
    {.name = "externalName", SPEC(TEXT, external_name)},
    {.name = "externalIPs", SPEC(IPS, external_ips)},
    {.name = "sessionAffinity", .usual = "None", .is = "ClientIP", SPEC(IS, has_affinity)},
    {.name = "sessionAffinityConfig", SPEC(AFFINITY, affinity_s)},
    {.name = "internalTrafficPolicy", .usual = "Cluster", .is = "Local", SPEC(IS, internal_local)},
    {.name = "externalTrafficPolicy", .usual = "Cluster", .is = "Local", SPEC(IS, external_local)},
    {.name = "healthCheckNodePort", SPEC(PORT, health_port)},
    {.name = "loadBalancerSourceRanges", SPEC(RANGES, sources)},
};
enum { SPEC_FIELDS = COUNT_OF(spec_fields) };

/* Users may write spaces around a CIDR range. They are trimmed here because nodes do not expect them. */
static struct mp spec_trim_ranges(struct mp given, struct record_list *trimmed)
{
    mp_each(it, given) record_list_add(trimmed, FIELD_TEXT(NULL, text_trim(mp_str(it.value))));
    return record_list_end(trimmed);
}

void service_spec_write(struct mp spec, struct buf *out)
{
    record_list_auto struct record_list ranges = {0};
    struct record_field table[SPEC_FIELDS + 1] = {0};
    for (size_t i = 0; i < SPEC_FIELDS; i++) {
        const struct spec_field *f = &spec_fields[i];
        struct mp v = mp_get(spec, f->name);
        if (f->type == SPEC_RANGES && v.count) v = spec_trim_ranges(v, &ranges);
        table[i] = FIELD_IF(!f->usual || !mp_is(v, f->usual), OMIT_EMPTY(FIELD_VALUE(f->name, v)));
    }
    /* clusterIP repeats the first item of clusterIPs, so it is sent only for old Services that lack the list. */
    if (mp_get(spec, "clusterIPs").type == MP_ARRAY) table[0] = FIELD_NONE;
    record_write(out, RECORD_FIELD(NULL, MAP, .fields = table));
}

static void spec_field_read(const struct spec_field *f, struct mp v, void *at)
{
    struct ip *ips = at;
    switch (f->type) {
    case SPEC_IS:
        *(bool *)at = mp_is(v, f->is);
        break;
    case SPEC_TEXT:
        if (v.type == MP_STR) *(char **)at = mem_strndup(v.s.p, v.s.n);
        break;
    case SPEC_PORT:
        *(uint16_t *)at = (uint16_t)mp_i64(v, 0);
        break;
    case SPEC_IP:
        if (v.type == MP_STR && !ip_parse(v.s, ips)) *ips = (struct ip){0};
        break;
    case SPEC_TWO_IPS:
        for (struct mp_iter it = mp_items(v); ips < (struct ip *)at + 2 && mp_iter_next(&it);)
            ips += ip_parse(mp_str(it.value), ips);
        break;
    case SPEC_IPS:
        ((struct spec_ips *)at)->at = network_ips_read(v, &((struct spec_ips *)at)->count);
        break;
    case SPEC_RANGES:
        ((struct spec_ranges *)at)->at = network_ranges_read(v, &((struct spec_ranges *)at)->count);
        break;
    case SPEC_AFFINITY:
        *(uint32_t *)at =
            (uint32_t)mp_i64(mp_path(v, "clientIP.timeoutSeconds"), AFFINITY_DEFAULT_S);
        break;
    }
}

void service_spec_read(struct mp fields, struct service_spec *out)
{
    for (const struct spec_field *f = spec_fields; f < spec_fields + SPEC_FIELDS; f++)
        spec_field_read(f, mp_get(fields, f->name), (char *)out + f->offset);
    if (!out->has_affinity) out->affinity_s = 0;
    if (out->is_external_name && !out->external_name) out->external_name = mem_strdup("");
}

void service_spec_free(struct service_spec *spec)
{
    for (const struct spec_field *f = spec_fields; f < spec_fields + SPEC_FIELDS; f++) {
        void *at = (char *)spec + f->offset;
        if (f->type == SPEC_TEXT) mem_free(*(char **)at);
        if (f->type == SPEC_IPS) mem_free(((struct spec_ips *)at)->at);
        if (f->type == SPEC_RANGES) mem_free(((struct spec_ranges *)at)->at);
    }
    *spec = (struct service_spec){0};
}
