#include "recorder/changes/exclusions.h"

#include "base/mem.h"
#include "kube/selector/selector.h"

#include <fnmatch.h>

enum { EXCLUSIONS_MAX = 256 };

static bool exclusion_is_namespace(const char *pattern)
{
    return *pattern && !pattern[strspn(pattern, "abcdefghijklmnopqrstuvwxyz0123456789-*?[]!")];
}

static int exclusion_parse_namespace(const char *text, struct exclusion *rule, struct error *err)
{
    rule->ns = istr_of(text);
    return exclusion_is_namespace(text)
               ? 0
               : error_set(err, E_INVALID, "expected one namespace, or a pattern such as 'ci-*'");
}

static int exclusion_parse_object(const char *text, struct exclusion *rule, struct error *err)
{
    struct str rest = str_of(text), parts[4];
    size_t count = 0;
    bool is_valid = true;
    while (count < COUNT_OF(parts) && str_split(&rest, '/', &parts[count]))
        is_valid &= parts[count++].n > 0;
    if (!is_valid || count < 2 || count > 3)
        return error_set(
            err, E_INVALID,
            "expected RESOURCE/NAME or NAMESPACE/RESOURCE/NAME, such as shop/configmaps/cache");
    rule->resource = istr_get(parts[count - 2]);
    rule->name = istr_get(parts[count - 1]);
    return count == 3 ? exclusion_parse_namespace(istr_get(parts[0]), rule, err) : 0;
}

static int exclusion_parse_selector(const char *text, struct exclusion *rule, struct error *err)
{
    int rc = selector_parse(str_of(text), &rule->selector, err);
    if (rc || !selector_matches(rule->selector, (struct mp){0})) return rc;
    return error_set(
        err, E_INVALID,
        "this would exclude all objects without labels; require a label, as in 'tier,tier!=web'");
}

int exclusions_compile(struct exclusions *e, struct error *err)
{
    const struct {
        const char *name;
        const struct option_list *values;
        int (*parse)(const char *text, struct exclusion *rule, struct error *err);
    } options[] = {
        {.name = "--exclude-namespace",
         .values = &e->namespaces,
         .parse = exclusion_parse_namespace},
        {.name = "--exclude-object", .values = &e->objects, .parse = exclusion_parse_object},
        {.name = "--exclude-selector", .values = &e->selectors, .parse = exclusion_parse_selector},
    };
    size_t count = e->namespaces.count + e->objects.count + e->selectors.count;
    if (count > EXCLUSIONS_MAX)
        return error_set(err, E_INVALID,
                         "there are more than %d exclusions; use patterns or a label",
                         EXCLUSIONS_MAX);
    e->rules = mem_zalloc((count + 1) * sizeof *e->rules);
    for (size_t k = 0; k < COUNT_OF(options); k++)
        for (size_t i = 0; i < options[k].values->count; i++) {
            const char *text = options[k].values->items[i];
            struct exclusion *rule = &e->rules[e->count++];
            mem_auto char *option = mem_printf("%s %s", options[k].name, text);
            rule->option = istr_of(option);
            int rc = str_is_utf8(str_of(text)) ? options[k].parse(text, rule, err)
                                               : error_set(err, E_INVALID, "expected UTF-8");
            if (rc) return error_wrap(err, rc, "%s", rule->option);
        }
    return 0;
}

static bool exclusion_pattern_matches(const char *pattern, struct str text)
{
    if (!pattern || !text.n) return !pattern;
    mem_auto char *copy = mem_strndup(text.p, text.n);
    return fnmatch(pattern, copy, 0) == 0;
}

bool exclusions_match_namespace(const struct exclusions *e, struct str ns)
{
    for (size_t i = 0; i < e->namespaces.count; i++)
        if (exclusion_pattern_matches(e->namespaces.items[i], ns)) return true;
    return false;
}

bool exclusions_match(const struct exclusions *e, const struct kind *kind, struct mp metadata)
{
    if (!exclusions_apply_to(kind)) return false;
    for (size_t i = 0; i < e->count; i++) {
        const struct exclusion *rule = &e->rules[i];
        if ((!rule->resource || str_is(str_of(rule->kind_key), kind->key)) &&
            exclusion_pattern_matches(rule->ns, mp_str(mp_get(metadata, "namespace"))) &&
            exclusion_pattern_matches(rule->name, mp_str(mp_get(metadata, "name"))) &&
            selector_matches(rule->selector, mp_get(metadata, "labels")))
            return true;
    }
    return false;
}

static bool exclusions_have(const struct exclusions *e, struct mp described)
{
    for (size_t i = 0; i < e->count; i++)
        if (mp_is(mp_get(described, "option"), e->rules[i].option)) return true;
    return false;
}

bool exclusions_equal(const struct exclusions *e, struct mp described)
{
    size_t count = 0;
    mp_each(it, described)
        if (!mp_get(it.value, "toMs").type &&
            (count == e->count || !mp_is(mp_get(it.value, "option"), e->rules[count++].option)))
            return false;
    return count == e->count;
}

void exclusions_describe(const struct exclusions *e, struct mp earlier, int64_t to_ms,
                         struct record_list *out)
{
    for (size_t i = 0; i < e->count; i++) {
        const struct exclusion *rule = &e->rules[i];
        record_list_add(out,
                        RECORD(FIELD_TEXT("option", rule->option),
                               OMIT_EMPTY(FIELD_TEXT("namespace", rule->ns)),
                               OMIT_EMPTY(FIELD_TEXT("resource", rule->kind_key ? rule->kind_key
                                                                                : rule->resource)),
                               OMIT_EMPTY(FIELD_TEXT("name", rule->name))));
    }
    mp_each(it, earlier)
        if (!exclusions_have(e, it.value))
            record_list_add(out,
                            FIELD_EDIT(NULL, it.value,
                                       FIELD_INT("toMs", mp_i64(mp_get(it.value, "toMs"), to_ms))));
}
