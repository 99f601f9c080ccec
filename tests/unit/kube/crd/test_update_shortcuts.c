/* The shortcuts of an update give the same results as the long way, for random schemas and random pairs of similar
 * documents. */
#include "kube/apply/managed.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/definition_type.h"
#include "kube/structural/structural_helper.h"
#include "kube/validation/structural_internal.h"
#include "proto/codec/mp_memo.h"
#include "proto/object/edit.h"

#include <stdlib.h>

enum { ROUNDS = 150, DEPTH_MAX = 3, MANY = 17 };

static unsigned draw(unsigned *seed, unsigned below)
{
    return (unsigned)(rand_r(seed) >> 7) % below;
}

static void put_schema(unsigned *seed, unsigned depth, struct buf *out);

static void put_object_schema(unsigned *seed, unsigned depth, struct buf *out)
{
    static const char *const options[] = {"",
                                          "",
                                          "'default':{},",
                                          "'nullable':true,",
                                          "'x-kubernetes-map-type':'atomic',",
                                          "'x-kubernetes-preserve-unknown-fields':true,"};
    buf_printf(out, "{%s'type':'object','properties':{'id':{'type':'string'}",
               options[depth ? draw(seed, COUNT_OF(options)) : 0]);
    for (unsigned i = 0, count = !depth || !draw(seed, 8) ? MANY : 3; i < count; i++) {
        buf_printf(out, ",'field%u':", i);
        put_schema(seed, depth + 1, out);
    }
    buf_puts(out, "}}");
}

static void put_schema(unsigned *seed, unsigned depth, struct buf *out)
{
    static const char *const scalars[] = {"{'type':'string'}", "{'type':'string','default':'d'}",
                                          "{'type':'string','maxLength':7}"};
    unsigned choice = draw(seed, depth < DEPTH_MAX ? 6 : 3);
    if (choice < COUNT_OF(scalars)) {
        buf_puts(out, scalars[choice]);
    } else if (choice == 3) {
        put_object_schema(seed, depth, out);
    } else {
        buf_printf(out, "{'type':'array',%s'items':",
                   choice == 4
                       ? ""
                       : "'x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':['id'],");
        put_object_schema(seed, depth + 1, out);
        buf_putc(out, '}');
    }
}

/* Appends a value that mostly fits the schema. It depends only on `seed`, except for a few parts that `noise` picks. */
static void put_value(const struct structural *s, unsigned seed, unsigned *noise, struct buf *out)
{
    if (!draw(noise, 40)) seed += draw(noise, 1000);
    if (s->type == STRUCTURAL_STRING) {
        mem_auto char *text =
            mem_printf("%s%u", draw(&seed, 20) ? "v" : "<long>", draw(&seed, 500));
        mp_put_z(out, text);
    } else if (s->type == STRUCTURAL_ARRAY) {
        unsigned count = draw(&seed, 8) ? draw(&seed, 4) : 3 * MANY;
        mp_put_array(out, count);
        while (count--) put_value(s->items, (unsigned)rand_r(&seed), noise, out);
    } else {
        size_t mark = mp_begin(out);
        uint32_t pairs = 0;
        for (uint32_t i = 0; i < s->property_count; i++) {
            unsigned choice = draw(&seed, 16);
            if (choice == 0) continue;
            mem_auto char *key =
                mem_printf("%.*s%s", STR_ARGS(s->properties[i].name), choice == 1 ? "unknown" : "");
            mp_put_z(out, key);
            if (choice == 2)
                mp_put_nil(out);
            else
                put_value(s->properties[i].schema, (unsigned)rand_r(&seed), noise, out);
            pairs++;
        }
        mp_end_map(out, mark, pairs);
    }
}

/* The long way to prune and default, which rebuilds every value. */
static void put_conforming(const struct structural *s, struct mp v, struct buf *out)
{
    if (v.type == MP_END || (v.type == MP_NIL && !s->nullable)) v = s->default_value;
    if (v.type != MP_MAP && v.type != MP_ARRAY) {
        mp_put(out, v);
        return;
    }
    size_t mark = mp_begin(out);
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it);) {
        const struct structural *below = s->items;
        for (uint32_t i = 0; i < s->property_count; i++)
            if (str_eq(s->properties[i].name, it.key)) below = s->properties[i].schema;
        if (!below && !s->preserve_unknown) continue;
        if (below && it.value.type == MP_NIL && !below->nullable &&
            below->default_value.type == MP_END)
            continue;
        if (it.map) mp_put_str(out, it.key);
        if (below)
            put_conforming(below, it.value, out);
        else
            mp_put(out, it.value);
        count++;
    }
    for (uint32_t i = 0; i < s->property_count; i++) {
        const struct structural_property *p = &s->properties[i];
        if (p->schema->default_value.type == MP_END || mp_get_str(v, p->name).type != MP_END)
            continue;
        mp_put_str(out, p->name);
        put_conforming(p->schema, (struct mp){0}, out);
        count++;
    }
    (v.type == MP_MAP ? mp_end_map : mp_end_array)(out, mark, count);
}

struct update {
    unsigned seed;
    struct arena *memory;
    const struct structural *schema;
    struct mp old, sent,
        next; /* `old` conforms to the schema, and `next` is the conforming form of `sent`. */
};

static void for_random_updates(void (*check)(const struct update *u))
{
    for (unsigned round = 1; round <= ROUNDS; round++) {
        unsigned seed = round;
        buf_auto struct buf text = BUF_INIT, first = BUF_INIT, old = BUF_INIT, sent = BUF_INIT,
                            next = BUF_INIT;
        put_object_schema(&seed, 0, &text);
        buf_auto struct buf schema = doc_of(text.data);
        struct update u = {.seed = round, .memory = arena_new()};
        assert_int_equal(structural_compile(u.memory, doc_mp(&schema), &u.schema, NULL), 0);
        put_value(u.schema, round, &seed, &first);
        put_value(u.schema, round, &seed, &sent);
        put_conforming(u.schema, doc_mp(&first), &old);
        put_conforming(u.schema, doc_mp(&sent), &next);
        u.old = doc_mp(&old);
        u.sent = doc_mp(&sent);
        u.next = doc_mp(&next);
        check(&u);
        arena_free(u.memory);
    }
}

static void assert_bytes(const struct update *u, struct str got, struct str wanted)
{
    if (!str_eq(got, wanted)) fail_msg("the results differ for seed %u", u->seed);
}

static void assert_same_causes(struct causes *got, struct causes *wanted)
{
    assert_int_equal(got->count, wanted->count);
    for (size_t i = 0; i < got->count && i < wanted->count; i++) {
        assert_string_equal(got->items[i].field, wanted->items[i].field);
        assert_string_equal(got->items[i].message, wanted->items[i].message);
    }
    causes_free(got);
    causes_free(wanted);
}

static void check_conforming(const struct update *u)
{
    struct causes unknown[2] = {0};
    for (int knows = 0; knows < 2; knows++) {
        buf_auto struct buf pruned = BUF_INIT, defaulted = BUF_INIT;
        struct str known = knows ? u->old.raw : (struct str){0};
        struct mp doc =
            structural_pruned(u->schema, u->sent, known, PRUNE_OBJECT, &unknown[knows], &pruned);
        assert_bytes(u, structural_defaulted(u->schema, doc, known, &defaulted).raw, u->next.raw);
        doc = structural_pruned(u->schema, u->next, known, PRUNE_OBJECT, NULL, &pruned);
        assert_ptr_equal(structural_defaulted(u->schema, doc, known, &defaulted).raw.p,
                         u->next.raw.p);
    }
    assert_same_causes(&unknown[0], &unknown[1]);
}

static void pruning_and_defaulting_skip_only_what_conforms(void **state)
{
    (void)state;
    for_random_updates(check_conforming);
}

/* Appends an equal value whose containers have wider headers, so that comparing bytes never finds them equal. */
static void put_disguised(struct mp v, struct buf *out)
{
    if (v.type != MP_MAP && v.type != MP_ARRAY) {
        mp_put(out, v);
        return;
    }
    const char head[] = {v.type == MP_MAP ? '\xdf' : '\xdd', 0, 0, 0, (char)v.count};
    buf_append(out, head, sizeof head);
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it);) {
        if (it.map) mp_put_str(out, it.key);
        put_disguised(it.value, out);
    }
}

static void check_validation(const struct update *u)
{
    struct causes got = {0}, wanted = {0};
    buf_auto struct buf old = BUF_INIT;
    put_disguised(u->old, &old);
    assert_int_equal(structural_validate(u->schema, u->next, u->old, "", &got),
                     structural_validate(u->schema, u->next, doc_mp(&old), "", &wanted));
    assert_same_causes(&got, &wanted);
    /* The first pass must not miss an error that the walk with paths finds. Whole objects nearly always have one. */
    for (struct mp_iter it = mp_items(u->sent); mp_iter_next(&it);) {
        const struct structural_property *p = structural_property(u->schema, it.key);
        struct structural_walk w = {.causes = &wanted};
        if (!p) continue;
        structural_validate(p->schema, it.value, (struct mp){0}, "", &got);
        structural_check_value(&w, p->schema, it.value);
        buf_free(&w.path);
        assert_same_causes(&got, &wanted);
    }
}

static void validation_skips_only_what_ratcheting_excuses(void **state)
{
    (void)state;
    for_random_updates(check_validation);
}

/* In every other round, the object is created under another schema, in which other values are atomic. A few rounds have
 * enough managers for the oldest to be merged. */
static void check_owners(const struct update *u)
{
    const struct structural *earlier = u->schema;
    if (u->seed % 2)
        assert_int_equal(structural_compile(u->memory, (struct mp){0}, &earlier, NULL), 0);
    struct writer w = {.type = definition_type(u->memory, earlier, "T"),
                       .manager = STR("first"),
                       .api_version = STR("v1")};
    buf_auto struct buf owners = BUF_INIT, doc = BUF_INIT;
    managed_track(&w, (struct mp){0}, u->old, (struct mp){0}, &owners);
    edit_put(&doc, u->old, "metadata.managedFields", buf_str(&owners));
    w.type = definition_type(u->memory, u->schema, "T");
    for (unsigned noise = u->seed; w.now_s < (u->seed % 15 ? 2 : 24); w.now_s++) {
        buf_auto struct buf next = BUF_INIT, wanted = BUF_INIT;
        w.manager = (struct str){&"abcdefghijklmnopqrstuvwx"[w.now_s], 1};
        put_value(u->schema, u->seed, &noise, &next);
        struct managers m = managers_load(u->memory, doc_mp(&doc), (struct mp){0});
        managers_fit_schema(&m, &w);
        managers_track_update(&m, &w, doc_mp(&doc), doc_mp(&next));
        managers_write(&m, &wanted);
        buf_clear(&owners);
        managed_track(&w, doc_mp(&doc), doc_mp(&next), (struct mp){0}, &owners);
        assert_bytes(u, buf_str(&owners), buf_str(&wanted));
        buf_clear(&doc);
        edit_put(&doc, doc_mp(&next), "metadata.managedFields", buf_str(&owners));
    }
}

static void untouched_owners_need_no_parsing(void **state)
{
    (void)state;
    for_random_updates(check_owners);
}

/* Random starts and ends make the input damaged too. */
static void check_memo(const struct update *u)
{
    mp_memo_auto struct mp_memo *memo = mp_memo_begin(u->old.raw.n + (16 << 10));
    assert_non_null(memo);
    for (unsigned i = 0, seed = u->seed; i < 60; i++) {
        struct str doc = i % 2 ? u->old.raw : u->next.raw;
        unsigned half = (unsigned)doc.n / 2, values = i % 3 ? 1 : draw(&seed, 70);
        struct mp_cursor got = {doc.p + (i % 3 ? 0 : draw(&seed, half)),
                                doc.p + doc.n - (i % 5 ? 0 : draw(&seed, half))},
                         wanted = got;
        assert_int_equal(mp_skip(&got, values), mp_skip_each(&wanted, values));
        assert_ptr_equal(got.p, wanted.p);
    }
}

static void a_memo_does_not_change_where_values_end(void **state)
{
    (void)state;
    for_random_updates(check_memo);
}

/* A trailing space makes step_read parse the JSON. */
static void plain_steps_are_canonical(void **state)
{
    static const char *const values[] = {
        "\"a\"", "\"b\"", "\"ab\"", "\"\"", "\"<\"", "\"\\u0061\"", "\"\xe2\x80\xa8\"",
        "\"",    "80",    "08",     "1.0",  "1e2",   "-0",          "123456789012345678901234",
        "true"};
    struct arena *a = arena_new();
    (void)state;
    for (unsigned i = 0, seed = 1; i < 3000; i++) {
        buf_auto struct buf key = BUF_INIT;
        unsigned count = i % 3 * 2;
        buf_printf(&key, "%s%s",
                   count ? "k:{" : "v:", values[draw(&seed, count ? 6 : COUNT_OF(values))]);
        for (unsigned k = 1; k < count; k++)
            buf_printf(&key, "%c%s", k % 2 ? ':' : ',',
                       values[draw(&seed, k % 2 ? COUNT_OF(values) : 6)]);
        buf_puts(&key, count ? "} " : " ");
        struct step got = {0}, wanted = {0};
        assert_int_equal(step_read(a, (struct str){key.data, key.len - 1}, &got, NULL),
                         step_read(a, buf_str(&key), &wanted, NULL));
        assert_true(got.kind == wanted.kind && str_eq(got.text, wanted.text));
    }
    arena_free(a);
}

static void a_message_sees_the_previous_value_of_an_unchanged_field(void **state)
{
    (void)state;
    buf_auto struct buf schema =
        doc_of(OF_A("'type':'string','maxLength':9,'x-kubernetes-validations':[{'rule':'size(self) "
                    "> 5','messageExpression':'oldSelf + self'}]"));
    buf_auto struct buf doc = doc_of("{'a':'xy'}");
    struct arena *a = arena_new();
    const struct structural *s;
    struct causes errors = {0}, warnings = {0};
    assert_int_equal(structural_compile(a, doc_mp(&schema), &s, NULL), 0);
    const struct cel_rules_options options = {CEL_VERSION_ALL, true, NULL};
    cel_rules_check(cel_rules_compile(a, doc_mp(&schema), s, &options, "", &errors), doc_mp(&doc),
                    doc_mp(&doc), &errors, &warnings);
    assert_int_equal(errors.count, 0);
    assert_true(warnings.count == 1 && strstr(warnings.items[0].message, "xyxy"));
    causes_free(&errors);
    causes_free(&warnings);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pruning_and_defaulting_skip_only_what_conforms),
        cmocka_unit_test(validation_skips_only_what_ratcheting_excuses),
        cmocka_unit_test(untouched_owners_need_no_parsing),
        cmocka_unit_test(a_memo_does_not_change_where_values_end),
        cmocka_unit_test(a_message_sees_the_previous_value_of_an_unchanged_field),
        cmocka_unit_test(plain_steps_are_canonical),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
