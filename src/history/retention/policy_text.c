#include "history/retention/policy_text.h"

#include "base/mem.h"

/* A table of units is sorted from the largest to the smallest, which divides every amount. */
struct policy_unit {
    const char *name;
    uint64_t size;
};
static const struct policy_unit age_units[] = {{.name = "y", .size = UINT64_C(365) * 86400},
                                               {.name = "d", .size = 86400},
                                               {.name = "h", .size = 3600},
                                               {.name = "m", .size = 60},
                                               {.name = "s", .size = 1}};
static const struct policy_unit size_units[] = {{.name = "Ti", .size = UINT64_C(1) << 40},
                                                {.name = "Gi", .size = 1 << 30},
                                                {.name = "G", .size = 1000000000},
                                                {.name = "Mi", .size = 1 << 20},
                                                {.name = "M", .size = 1000000},
                                                {.name = "Ki", .size = 1 << 10},
                                                {.name = "", .size = 1}};

static void put_amount(uint64_t amount, const struct policy_unit *unit, struct buf *out)
{
    while (amount % unit->size) unit++;
    buf_put_uint(out, amount / unit->size);
    buf_puts(out, unit->name);
}

static const char *rule_name(const struct keep_rule *rule)
{
    return rule->kind ? rule->kind->key : KEPT_PEOPLE;
}

static int compare_rules(const void *a, const void *b)
{
    const struct keep_rule *x = a, *y = b;
    return strcmp(x->kind ? x->kind->key : "", y->kind ? y->kind->key : "");
}

static void put_policy(struct keep_policy *p, struct buf *out)
{
    buf_puts(out, "");
    if (p->age_ms != KEEP_FOREVER) put_amount((uint64_t)p->age_ms / 1000, age_units, out);
    if (p->bytes) {
        buf_puts(out, out->len ? ",size=" : "size=");
        put_amount(p->bytes, size_units, out);
    }
    qsort(p->rules, p->rule_count, sizeof *p->rules, compare_rules);
    for (const struct keep_rule *rule = p->rules; rule < p->rules + p->rule_count; rule++) {
        buf_printf(out, "%s%s=", out->len ? "," : "", rule_name(rule));
        if (rule->age_ms == KEEP_FOREVER)
            buf_puts(out, "forever");
        else
            put_amount((uint64_t)rule->age_ms / 1000, age_units, out);
    }
}

int keep_policy_put_canonical(const char *text, struct buf *out, struct error *err)
{
    buf_auto struct buf canonical = BUF_INIT;
    struct keep_policy policy;
    int rc = keep_policy_parse(text, &policy, err);
    if (rc) return rc;
    put_policy(&policy, &canonical);
    /* With the full names of its kinds, a policy may be too long. It then keeps its spelling. */
    buf_puts(out, keep_policy_parse(canonical.data, &policy, NULL) ? text : canonical.data);
    return 0;
}

bool keep_policy_same(const char *a, const char *b)
{
    buf_auto struct buf x = BUF_INIT, y = BUF_INIT;
    if (strcmp(a, b) == 0) return true;
    return !keep_policy_put_canonical(a, &x, NULL) && !keep_policy_put_canonical(b, &y, NULL) &&
           str_eq(buf_str(&x), buf_str(&y));
}
