#include "kube/devices/taint_rules.h"

#include "base/mem.h"

enum { ID_PARTS = 3 };
static const char *const part_fields[ID_PARTS] = {"driver", "pool", "device"};

struct device_id device_id_of_result(struct mp result)
{
    struct device_id id;
    for (unsigned i = 0; i < ID_PARTS; i++) id.parts[i] = mp_str(mp_get(result, part_fields[i]));
    return id;
}

/* Returns a bit for each part that the selector names, or -1 if it matches nothing. */
static int selector_parts(struct mp selector)
{
    unsigned parts = 0;
    for (unsigned i = 0; i < ID_PARTS; i++)
        parts |= (unsigned)(mp_get(selector, part_fields[i]).type == MP_STR) << i;
    bool is_known =
        selector.type == MP_MAP && selector.count == (uint32_t)__builtin_popcount(parts);
    return is_known ? (int)parts : -1;
}

bool taint_selector_matches(struct mp selector, const struct device_id *id)
{
    int parts = selector_parts(selector);
    struct device_id wanted = device_id_of_result(selector);
    for (unsigned i = 0; parts > 0 && i < ID_PARTS; i++)
        if (parts >> i & 1 && !str_eq(wanted.parts[i], id->parts[i])) return false;
    return parts >= 0;
}

static void selector_key(const struct device_id *id, unsigned parts, struct buf *out)
{
    buf_clear(out);
    buf_putc(out, (char)parts);
    for (unsigned i = 0; i < ID_PARTS; i++)
        if (parts >> i & 1) mp_put_str(out, id->parts[i]);
}

/* Returns NULL for a rule without an effect. */
static struct taint_rule *rule_new(struct str name, struct mp spec)
{
    struct mp selector = mp_get(spec, "deviceSelector"), taint = mp_get(spec, "taint"),
              effect = mp_get(taint, "effect");
    int parts = selector_parts(selector);
    if (parts < 0 || !(mp_is(effect, "NoSchedule") || mp_is(effect, "NoExecute"))) return NULL;
    struct taint_rule *rule = mem_new(struct taint_rule);
    struct device_id id = device_id_of_result(selector);
    rule->parts = (unsigned)parts;
    selector_key(&id, rule->parts, &rule->key);
    buf_append(&rule->bytes, name.p, name.n);
    mp_put(&rule->bytes, taint);
    rule->name = (struct str){rule->bytes.data, name.n};
    rule->taint = mp_whole(rule->bytes.data + name.n, taint.raw.n);
    return rule;
}

static void rule_free(struct taint_rule *rule)
{
    if (!rule) return;
    buf_free(&rule->key);
    buf_free(&rule->bytes);
    mem_free(rule);
}

/* Adds the rule to both maps if `sign` is 1, or removes it if it is -1. */
static void rules_link(struct taint_rules *set, struct taint_rule *rule, int sign)
{
    /* The map borrows the key of a list's first rule, so the list is put back afterward. */
    struct taint_rule *first = map_del(&set->by_selector, rule->key.data, rule->key.len),
                      **at = &first;
    while (*at && str_cmp((*at)->name, rule->name) < 0) at = &(*at)->next;
    if (sign > 0) {
        rule->next = *at;
        *at = rule;
        map_put(&set->by_name, rule->name.p, rule->name.n, rule);
    } else {
        *at = rule->next;
        map_del(&set->by_name, rule->name.p, rule->name.n);
    }
    set->counts[rule->parts] += (uint32_t)sign;
    if (first) map_put(&set->by_selector, first->key.data, first->key.len, first);
}

bool taint_rules_set(struct taint_rules *set, struct str name, const struct doc *body)
{
    struct taint_rule *old = map_get(&set->by_name, name.p, name.n),
                      *rule = rule_new(name, doc_path(body, "spec"));
    bool is_same = old && rule ? str_eq(buf_str(&old->key), buf_str(&rule->key)) &&
                                     str_eq(old->taint.raw, rule->taint.raw)
                               : old == rule;
    if (old) rules_link(set, old, -1);
    rule_free(old);
    if (rule) rules_link(set, rule, 1);
    return !is_same;
}

const struct taint_rule *taint_rules_next(struct taint_rules *set, const struct device_id *id,
                                          const struct taint_rule *previous)
{
    const struct taint_rule *rule = previous ? previous->next : NULL;
    for (unsigned parts = previous ? previous->parts + 1 : 0;
         !rule && parts < COUNT_OF(set->counts); parts++) {
        if (!set->counts[parts]) continue;
        selector_key(id, parts, &set->key);
        rule = map_get(&set->by_selector, set->key.data, set->key.len);
    }
    return rule;
}

void taint_rules_free(struct taint_rules *set)
{
    struct taint_rule *rule;
    for (size_t i = 0; (rule = map_next(&set->by_name, &i));) rule_free(rule);
    map_free(&set->by_name);
    map_free(&set->by_selector);
    buf_free(&set->key);
    *set = (struct taint_rules){0};
}
