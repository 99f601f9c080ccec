#include "api/encoding/accept.h"

#include <ctype.h>
#include <strings.h>

#define PROTOBUF "application/vnd.kubernetes.protobuf"

static struct str accept_trim(struct str s)
{
    while (s.n && (s.p[0] == ' ' || s.p[0] == '\t')) s.p++, s.n--;
    while (s.n && (s.p[s.n - 1] == ' ' || s.p[s.n - 1] == '\t')) s.n--;
    return s;
}

static bool accept_same(struct str a, const char *z)
{
    return a.n == strlen(z) && strncasecmp(a.p, z, a.n) == 0;
}

bool media_next(struct str *rest, struct media *out)
{
    struct str range;
    while (str_split(rest, ',', &range)) {
        range = accept_trim(range);
        if (range.n == 0) continue;
        const char *cut = memchr(range.p, ';', range.n);
        size_t n = cut ? (size_t)(cut - range.p) : range.n;
        out->type = accept_trim((struct str){range.p, n});
        out->params = (struct str){range.p + n, range.n - n};
        return true;
    }
    return false;
}

struct str media_param(const struct media *m, const char *name)
{
    struct str rest = m->params, pair, key;
    while (str_split(&rest, ';', &pair)) {
        if (!str_split(&pair, '=', &key) || !accept_same(accept_trim(key), name)) continue;
        struct str value = accept_trim(pair);
        if (value.n >= 2 && value.p[0] == '"' && value.p[value.n - 1] == '"')
            value = (struct str){value.p + 1, value.n - 2};
        return value;
    }
    return (struct str){0};
}

static bool accept_is_json(const struct media *m)
{
    return accept_same(m->type, "application/json") || accept_same(m->type, "application/*") ||
           accept_same(m->type, "*/*");
}

/* Returns the range's weight in thousandths. An unreadable one counts as 1. */
static unsigned accept_weight(const struct media *m)
{
    struct str q = media_param(m, "q");
    if (!str_is(q, "0") && !str_starts(q, "0.")) return 1000;
    unsigned weight = 0;
    for (size_t i = 2; i < 5; i++)
        weight = weight * 10 +
                 (i < q.n && isdigit((unsigned char)q.p[i]) ? (unsigned)(q.p[i] - '0') : 0);
    return weight;
}

/* Orders ranges by weight, and then by how specific they are. A refused range has the rank 0. */
static unsigned accept_rank(const struct media *m)
{
    unsigned weight = accept_weight(m);
    return weight ? weight * 3 + !str_starts(m->type, "*") + !str_ends(m->type, "*") : 0;
}

/* Returns whether Kubernetes would understand the parameters that accept_transform ignores or only partly reads. */
static bool accept_is_exact(const struct media *m)
{
    struct str as = media_param(m, "as"), stream = media_param(m, "stream");
    if (media_param(m, "sv").n || (stream.n && !str_is(stream, "watch"))) return false;
    if (!as.p) return !media_param(m, "g").p && !media_param(m, "v").p;
    return str_is(as, "Table") || str_is(as, "PartialObjectMetadata") ||
           str_is(as, "PartialObjectMetadataList");
}

static bool accept_transform(const struct media *m, struct form *out)
{
    struct str as = media_param(m, "as");
    if (!as.p) {
        *out = (struct form){.kind = FORM_OBJECT};
        return true;
    }
    struct str version = media_param(m, "v");
    bool beta = str_is(version, "v1beta1");
    if (!str_is(media_param(m, "g"), "meta.k8s.io") || (!beta && !str_is(version, "v1")))
        return false;
    if (str_is(as, "Table"))
        *out = (struct form){.kind = FORM_TABLE, .beta = beta};
    else if (str_starts(as, "PartialObjectMetadata"))
        *out = (struct form){.kind = FORM_PARTIAL, .beta = beta};
    else
        return false;
    return true;
}

/* Returns whether the range names a form that can be served. */
static bool accept_range(const struct media *m, unsigned limits, struct form *out)
{
    if ((limits & ACCEPT_EXACT && !accept_is_exact(m)) || !accept_transform(m, out)) return false;
    out->yaml = accept_same(m->type, "application/yaml");
    out->protobuf = accept_same(m->type, PROTOBUF);
    if (out->yaml) return !(limits & ACCEPT_STREAM);
    return out->protobuf ? out->kind != FORM_TABLE : accept_is_json(m);
}

bool accept_form(struct str accept, struct str include_object, unsigned limits, struct form *out)
{
    /* These are the best form in JSON or YAML, and the best one in protobuf. */
    struct form text = {.kind = FORM_OBJECT}, binary = text, form;
    unsigned text_rank = accept_trim(accept).n == 0, binary_rank = 0;
    bool prefers_protobuf = false;
    for (struct media m; media_next(&accept, &m);) {
        unsigned rank = accept_rank(&m);
        if (rank <= text_rank || !accept_range(&m, limits, &form)) continue;
        if (!form.protobuf) {
            text = form;
            text_rank = rank;
            prefers_protobuf = binary_rank >= rank;
        } else if (rank > binary_rank) {
            binary = form;
            binary_rank = rank;
            prefers_protobuf = true;
        }
    }
    if (!text_rank && !binary_rank) return false;
    /* Protobuf is converted from JSON, which is cheap enough for metadata but not for whole objects. A list
     * that turns out to be large can change to JSON only if the client accepts the same form in it. */
    bool can_fall_back =
        !(limits & ACCEPT_LIST) || (!text.yaml && form_id(text) == form_id(binary));
    bool is_cheap = binary.kind == FORM_PARTIAL && can_fall_back;
    form = !text_rank || (prefers_protobuf && is_cheap) ? binary : text;
    form.prefers_protobuf =
        prefers_protobuf && text_rank && !text.yaml && form_id(text) == form_id(form);
    if (form.kind == FORM_TABLE && str_is(include_object, "None")) form.include = INCLUDE_NONE;
    if (form.kind == FORM_TABLE && str_is(include_object, "Object")) form.include = INCLUDE_OBJECT;
    *out = form;
    return true;
}

bool accept_plain(struct str accept)
{
    struct media m;
    if (accept_trim(accept).n == 0) return true;
    while (media_next(&accept, &m))
        if ((accept_is_json(&m) || accept_same(m.type, "application/yaml") ||
             accept_same(m.type, PROTOBUF)) &&
            accept_weight(&m) && !media_param(&m, "as").p)
            return true;
    return false;
}

unsigned form_id(struct form f)
{
    return (((f.kind * 3u + f.include) * 2u + f.beta) * 2u + f.without_legacy) * 2u +
           f.hides_secrets;
}

const char *accept_aggregated(struct str accept)
{
    struct media m;
    while (media_next(&accept, &m)) {
        if (!accept_is_json(&m)) continue;
        struct str as = media_param(&m, "as");
        if (!as.p) return NULL; /* The client prefers plain JSON. */
        if (!str_is(as, "APIGroupDiscoveryList")) continue;
        if (!str_is(media_param(&m, "g"), "apidiscovery.k8s.io")) continue;
        if (str_is(media_param(&m, "v"), "v2")) return "v2";
        if (str_is(media_param(&m, "v"), "v2beta1")) return "v2beta1";
    }
    return NULL;
}

bool accept_gzip(struct str accept_encoding)
{
    struct media coding;
    while (media_next(&accept_encoding, &coding))
        if (accept_same(coding.type, "gzip")) return accept_weight(&coding) > 0;
    return false;
}
