/* Pruning keeps all that a schema allows. Random schemas and documents are pruned, and every value is
 * compared with what the schema says about its path alone. */
#include "kube/structural/structural_helper.h"
#include "proto/schema/schema.h"

#include <stdlib.h>

enum { ROUNDS = 20000, DEPTH_MAX = 5 };

#define PRESERVE "'x-kubernetes-preserve-unknown-fields':true"

struct generator {
    unsigned seed;
    struct buf text; /* JSON with ' in place of " */
};

static unsigned draw(struct generator *g, unsigned below)
{
    return (unsigned)(rand_r(&g->seed) >> 7) % below;
}

static void put_schema(struct generator *g, unsigned depth, const char *type);

static void put_properties(struct generator *g, unsigned depth)
{
    buf_puts(&g->text, ",'properties':{");
    unsigned first = draw(g, 3), count = 1 + draw(g, 3 - first);
    for (unsigned i = 0; i < count; i++) {
        buf_printf(&g->text, "%s'%c':", i ? "," : "", 'a' + (int)(first + i));
        put_schema(g, depth + 1, NULL);
    }
    buf_puts(&g->text, "}");
}

/* Appends a schema of this type, or of any. */
static void put_schema(struct generator *g, unsigned depth, const char *type)
{
    static const char *const types[] = {"object", "object", "array", "array", "string"};
    if (!type) type = depth < DEPTH_MAX ? types[draw(g, 5)] : "string";
    if (depth && draw(g, 12) == 0) {
        buf_puts(&g->text, draw(g, 2) ? "{" PRESERVE "}" : "{'x-kubernetes-int-or-string':true}");
        return;
    }
    buf_printf(&g->text, "{'type':'%s'", type);
    if (*type != 's' && draw(g, 3) == 0) buf_puts(&g->text, "," PRESERVE);
    if (*type == 'a') {
        buf_puts(&g->text, ",'items':");
        put_schema(g, depth + 1, NULL);
    } else if (*type == 'o' && depth && draw(g, 4) == 0) {
        buf_puts(&g->text, ",'additionalProperties':");
        if (draw(g, 3) == 0)
            buf_puts(&g->text, "true");
        else
            put_schema(g, depth + 1, NULL);
    } else if (*type == 'o' && draw(g, 8)) {
        if (depth && draw(g, 4) == 0) buf_puts(&g->text, ",'x-kubernetes-embedded-resource':true");
        put_properties(g, depth);
    }
    buf_puts(&g->text, "}");
}

/* Appends a value that may or may not fit the schema: pruning comes before validation. */
static void put_value(struct generator *g, unsigned depth)
{
    unsigned what = depth > DEPTH_MAX ? 0 : depth ? draw(g, 5) : 4, count = draw(g, 4);
    if (what < 2) {
        buf_puts(&g->text, what ? "'x'" : "1");
        return;
    }
    buf_puts(&g->text, what == 2 ? "[" : "{");
    for (unsigned i = 0; i < count; i++) {
        if (i) buf_puts(&g->text, ",");
        if (what > 2) buf_printf(&g->text, "'%s':", (const char *[]){"a", "b", "c", "kind"}[i]);
        put_value(g, depth + 1);
    }
    buf_puts(&g->text, what == 2 ? "]" : "}");
}

/* What a schema says about one value. */
struct rule {
    struct mp schema; /* MP_END: nothing */
    bool keeps;       /* unknown fields */
    bool object;      /* has a kind */
    bool all;         /* whatever is in the value stays */
};

static struct rule rule_of(struct mp schema)
{
    return (struct rule){
        .schema = schema,
        .keeps = mp_bool(mp_get(schema, "x-kubernetes-preserve-unknown-fields"), false),
        .object = mp_bool(mp_get(schema, "x-kubernetes-embedded-resource"), false),
    };
}

/* False: the field is dropped. */
static bool rule_of_field(const struct rule *r, struct str key, struct rule *out)
{
    struct mp named = mp_get_str(mp_get(r->schema, "properties"), key);
    struct mp others = mp_get(r->schema, "additionalProperties");
    *out = (struct rule){.all = true};
    if (r->all || (r->object && str_is(key, "kind"))) return true;
    *out = rule_of(named.type == MP_MAP ? named : others);
    if (out->schema.type == MP_MAP) return true;
    *out = (struct rule){.all = r->keeps};
    return r->keeps || mp_bool(others, false);
}

static void assert_kept(const struct rule *r, struct mp given, struct mp got)
{
    assert_int_equal(given.type, got.type);
    if (given.type == MP_MAP) {
        uint32_t kept = 0;
        for (struct mp_iter it = mp_items(given); mp_iter_next(&it);) {
            struct rule below;
            struct mp there = mp_get_str(got, it.key);
            bool allowed = rule_of_field(r, it.key, &below);
            assert_int_equal(there.type != MP_END, allowed);
            if (allowed) assert_kept(&below, it.value, there);
            kept += allowed;
        }
        assert_int_equal(got.count, kept);
    } else if (given.type == MP_ARRAY) {
        struct rule item = rule_of(mp_get(r->schema, "items"));
        item.keeps |= r->keeps;
        item.all = r->all;
        assert_int_equal(given.count, got.count);
        for (uint32_t i = 0; i < given.count; i++)
            assert_kept(&item, mp_at(given, i), mp_at(got, i));
    } else {
        assert_true(mp_same(given, got));
    }
}

static void check_round(struct generator *g)
{
    struct arena *memory = arena_new();
    const struct structural *s;
    struct error err = {0};
    buf_clear(&g->text);
    put_schema(g, 0, "object");
    struct buf schema buf_auto = doc_of(g->text.data);
    buf_clear(&g->text);
    put_value(g, 0);
    struct buf doc buf_auto = doc_of(g->text.data);
    struct buf once buf_auto = BUF_INIT, twice buf_auto = BUF_INIT;
    assert_int_equal(structural_compile(memory, doc_mp(&schema), &s, &err), 0);
    structural_prune(s, doc_mp(&doc), PRUNE_OBJECT, NULL, &once);
    structural_prune(s, doc_mp(&once), PRUNE_OBJECT, NULL, &twice);
    struct rule root = rule_of(doc_mp(&schema));
    root.object = true;
    assert_kept(&root, doc_mp(&doc), doc_mp(&once));
    assert_true(mp_same(doc_mp(&once), doc_mp(&twice)));
    arena_free(memory);
}

static void all_that_a_schema_allows_is_kept(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= ROUNDS; seed++) {
        struct generator g = {.seed = seed};
        print_message("%s", seed == 1 ? "seeds 1 to 20000\n" : "");
        check_round(&g);
        buf_free(&g.text);
    }
}

/* Also as they are served: {schema of a, value of a, what is kept of it}. */
static void unknown_fields_are_kept_below_lists(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *given, *kept;
    } cases[] = {
        {"'type':'array'," PRESERVE ",'items':{'type':'object'}", "[{'id':'main'}]",
         "[{'id':'main'}]"},
        {"'type':'array'," PRESERVE
         ",'items':{'type':'object','properties':{'n':{'type':'object'}}}",
         "[{'id':{'x':1},'n':{'x':1}}]", "[{'id':{'x':1},'n':{}}]"},
        {"'type':'array'," PRESERVE ",'items':{'type':'array','items':{'type':'object'}}",
         "[[{'id':'main'}]]", "[[{'id':'main'}]]"},
        {"'type':'array','items':{'type':'object'," PRESERVE "}", "[{'id':'main'}]",
         "[{'id':'main'}]"},
        {"'type':'array','items':{'type':'array'," PRESERVE ",'items':{'type':'object'}}",
         "[[{'id':'main'}]]", "[[{'id':'main'}]]"},
        {"'type':'object','additionalProperties':{'type':'array'," PRESERVE
         ",'items':{'type':'object'}}",
         "{'k':[{'id':'main'}]}", "{'k':[{'id':'main'}]}"},
        {"'type':'array'," PRESERVE
         ",'items':{'type':'object','x-kubernetes-embedded-resource':true"
         ",'properties':{'spec':{'type':'object'}}}",
         "[{'kind':'Pod','metadata':{'name':'p'},'spec':{'x':1},'id':1}]",
         "[{'kind':'Pod','metadata':{'name':'p'},'spec':{},'id':1}]"},
        {"'type':'array','items':{'type':'object'}", "[{'id':'main'}]", "[{}]"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct arena *memory = arena_new();
        const struct structural *s;
        struct error err = {0};
        mem_auto char *text = mem_printf(OF_A("%s"), cases[i].schema);
        mem_auto char *in = mem_printf("{'a':%s}", cases[i].given);
        mem_auto char *out = mem_printf("{'a':%s}", cases[i].kept);
        struct buf schema buf_auto = doc_of(text), doc buf_auto = doc_of(in),
                          got buf_auto = BUF_INIT;
        assert_int_equal(structural_compile(memory, doc_mp(&schema), &s, &err), 0);
        structural_prune(s, doc_mp(&doc), PRUNE_OBJECT, NULL, &got);
        assert_doc(doc_mp(&got), out);
        arena_free(memory);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_that_a_schema_allows_is_kept),
        cmocka_unit_test(unknown_fields_are_kept_below_lists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
