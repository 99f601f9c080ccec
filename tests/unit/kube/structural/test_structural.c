/* Pruning, defaulting and validation by structural schemas, with Kubernetes' messages. */
#include "kube/structural/structural_helper.h"

struct fixture {
    struct arena *memory;
    struct buf schema;
    const struct structural *s;
};

static struct fixture compiled(const char *schema)
{
    struct error err = {0};
    struct fixture f = {.memory = arena_new(), .schema = doc_of(schema)};
    if (structural_compile(f.memory, doc_mp(&f.schema), &f.s, &err))
        fail_msg("%s: %s", schema, err.text);
    return f;
}

static void done(struct fixture *f)
{
    arena_free(f->memory);
    buf_free(&f->schema);
}

static void assert_pruned(const char *schema, const char *in, const char *out, const char *unknown)
{
    struct fixture f = compiled(schema);
    struct causes causes = {0};
    struct buf doc buf_auto = doc_of(in), got buf_auto = BUF_INIT, text buf_auto = BUF_INIT;
    structural_prune(f.s, doc_mp(&doc), PRUNE_OBJECT, &causes, &got);
    for (size_t i = 0; i < causes.count; i++) buf_printf(&text, "%s ", causes.items[i].field);
    assert_true(mp_valid(got.data, got.len));
    assert_doc(doc_mp(&got), out);
    assert_string_equal(text.data ? text.data : "", unknown);
    causes_free(&causes);
    done(&f);
}

static void assert_defaulted(const char *schema, const char *in, const char *out)
{
    struct fixture f = compiled(schema);
    struct buf doc buf_auto = doc_of(in), got buf_auto = BUF_INIT;
    structural_default(f.s, doc_mp(&doc), &got);
    assert_true(mp_valid(got.data, got.len));
    assert_doc(doc_mp(&got), out);
    done(&f);
}

static void assert_invalid(const char *schema, const char *in, const char *want)
{
    struct fixture f = compiled(schema);
    struct causes causes = {0};
    struct buf doc buf_auto = doc_of(in), text buf_auto = BUF_INIT;
    structural_validate(f.s, doc_mp(&doc), (struct mp){0}, "", &causes);
    causes_print(&causes, &text);
    causes_free(&causes);
    done(&f);
    if (strcmp(text.data, want) != 0)
        fail_msg("\n%s\n%s\ngot:\n%s\nwant:\n%s", schema, in, text.data, want);
}

/* Of an update, only what it changes. */
static void assert_update(const char *schema, const char *old, const char *in, const char *want)
{
    struct fixture f = compiled(schema);
    struct causes causes = {0};
    struct buf doc buf_auto = doc_of(in), before buf_auto = doc_of(old), text buf_auto = BUF_INIT;
    bool fits = structural_validate(f.s, doc_mp(&doc), doc_mp(&before), "", &causes);
    for (size_t i = 0; i < causes.count; i++) buf_printf(&text, "%s ", causes.items[i].field);
    causes_free(&causes);
    done(&f);
    if (strcmp(text.len ? text.data : "", want) != 0 || fits != !*want)
        fail_msg("\n%s\n%s\ngot: %s\nwant: %s", schema, in, text.data, want);
}

static void an_update_may_leave_broken_what_it_does_not_touch(void **state)
{
    (void)state;
    const char *schema = OBJECT(
        "'a':{'type':'string','enum':['x']},'b':{'type':'string','enum':['x']},"
        "'m':{'type':'object','additionalProperties':{'type':'string','enum':['x']}},"
        "'l':{'type':'array','items':{'type':'string','enum':['x']}},"
        "'k':{'type':'array','x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':['n'],"
        "'items':{'type':'object','properties':{'n':{'type':'string'},'v':{'type':'string',"
        "'enum':['x']}}}}");
    assert_update(schema, "{'a':'1','b':'x'}", "{'a':'1','b':'x'}", "");
    assert_update(schema, "{'a':'1','b':'x'}", "{'a':'1','b':'2'}", "b ");
    assert_update(schema, "{'a':'1','b':'1'}", "{'a':'2','b':'1'}", "a ");
    assert_update(schema, "{'m':{'a':'1'}}", "{'m':{'a':'1','b':'2'}}", "m.b ");
    /* Items of a plain list have no value before, but the whole list may stay as it was. */
    assert_update(schema, "{'l':['1'],'b':'x'}", "{'l':['1']}", "");
    assert_update(schema, "{'l':['1']}", "{'l':['1','x']}", "l[0] ");
    assert_update(schema, "{'k':[{'n':'a','v':'1'},{'n':'b'}]}",
                  "{'k':[{'n':'b','v':'2'},{'n':'a','v':'1'}]}", "k[0].v ");
}

static void what_must_not_fit_may_stay_only_as_it_was(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'object','properties':{'x':{'type':'string'},'y':{'type':"
                              "'string'}},'not':{'properties':{'x':{'enum':['bad']}},'required':"
                              "['x']}");
    assert_update(schema, "{'a':{'x':'bad'}}", "{'a':{'x':'bad'}}", "");
    assert_update(schema, "{'a':{'x':'good'}}", "{'a':{'x':'good','y':'1'}}", "");
}

static void a_list_that_had_duplicates_may_keep_them(void **state)
{
    (void)state;
    const char *schema =
        OF_A("'type':'array','x-kubernetes-list-type':'set','items':{'type':'string'}");
    assert_update(schema, "{'a':['1','1']}", "{'a':['1','1','2']}", "");
    struct fixture f = compiled(schema);
    struct causes causes = {0};
    struct buf doc buf_auto = doc_of("{'a':['1','1']}"), old buf_auto = doc_of("{'a':['1']}");
    assert_true(structural_validate(f.s, doc_mp(&doc), doc_mp(&old), "", &causes));
    assert_int_equal(causes.count, 1);
    causes_free(&causes);
    done(&f);
}

static void unknown_fields_are_dropped(void **state)
{
    (void)state;
    assert_pruned(OF_A("'type':'object','properties':{'b':{'type':'string'}}"),
                  "{'apiVersion':'v','kind':'k','metadata':{'x':1},'a':{'b':'1','c':2},'d':[]}",
                  "{'apiVersion':'v','kind':'k','metadata':{'x':1},'a':{'b':'1'}}", "a.c d ");
}

static void unknown_fields_can_be_preserved(void **state)
{
    (void)state;
    assert_pruned(OF_A("'type':'object','x-kubernetes-preserve-unknown-fields':true,"
                       "'properties':{'b':{'type':'object'}}"),
                  "{'a':{'b':{'gone':1},'kept':{'all':[1,{'x':2}]}}}",
                  "{'a':{'b':{},'kept':{'all':[1,{'x':2}]}}}", "a.b.gone ");
}

static void values_of_maps_and_lists_are_pruned(void **state)
{
    (void)state;
    assert_pruned(OBJECT("'m':{'type':'object','additionalProperties':{'type':'object',"
                         "'properties':{'x':{'type':'integer'}}}},"
                         "'l':{'type':'array','items':{'type':'object','properties':{'y':{"
                         "'type':'integer'}}}}"),
                  "{'m':{'k':{'x':1,'z':2}},'l':[{'y':1},{'z':1}]}",
                  "{'m':{'k':{'x':1}},'l':[{'y':1},{}]}", "m.k.z l[1].z ");
}

static void nulls_are_dropped_unless_nullable(void **state)
{
    (void)state;
    const char *schema = OBJECT(
        "'n':{'type':'integer'},'z':{'type':'string','nullable':true},"
        "'d':{'type':'integer','default':1},'any':{'x-kubernetes-preserve-unknown-fields':true},"
        "'l':{'type':'array','items':{'type':'object','properties':{'y':{'type':'integer'}}}},"
        "'m':{'type':'object','additionalProperties':{'type':'string'}}");
    assert_pruned(schema,
                  "{'n':null,'z':null,'d':null,'any':{'x':null},'l':[{'y':null},null],"
                  "'m':{'k':null,'v':'1'}}",
                  "{'z':null,'d':null,'any':{'x':null},'l':[{},null],'m':{'v':'1'}}", "");
    assert_pruned(schema, "{'l':null,'m':null,'any':null}", "{}", "");
}

static void an_embedded_object_keeps_kind_and_metadata(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'object','x-kubernetes-embedded-resource':true,"
                              "'properties':{'spec':{'type':'object'}}");
    assert_pruned(schema, "{'a':{'kind':'Pod','metadata':{'name':'p'},'spec':{},'other':1}}",
                  "{'a':{'kind':'Pod','metadata':{'name':'p'},'spec':{}}}", "a.other ");
    assert_pruned(schema, "{'a':{'metadata':{'name':'p','other':1}}}",
                  "{'a':{'metadata':{'name':'p'}}}", "a.metadata.other ");
}

static void metadata_of_embedded_objects_is_validated(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'object','x-kubernetes-embedded-resource':true");
    assert_invalid(schema, "{'a':{'kind':'Pod'}}",
                   "a.apiVersion|FieldValueRequired|Required value: must not be empty\n");
    assert_invalid(schema, "{'a':{'apiVersion':'v1','kind':'Pod','metadata':{'labels':{'b':'c'}}}}",
                   "");
    assert_invalid(
        schema, "{'a':{'apiVersion':'v1','kind':'','metadata':{'name':'a/b'}}}",
        "a.kind|FieldValueInvalid|Invalid value: \"\": must not be empty\n"
        "a.metadata.name|FieldValueInvalid|Invalid value: \"a/b\": may not contain '/'\n");
}

static void defaults_replace_missing_values_and_nulls(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'object','default':{},'properties':{"
                              "'n':{'type':'integer','default':3},"
                              "'z':{'type':'string','nullable':true,'default':'x'}}");
    assert_defaulted(schema, "{}", "{'a':{'n':3,'z':'x'}}");
    assert_defaulted(schema, "{'a':{'n':null,'z':null}}", "{'a':{'n':3,'z':null}}");
    assert_defaulted(schema, "{'a':{'n':0}}", "{'a':{'n':0,'z':'x'}}");
    assert_defaulted(OF_A("'type':'array','items':{'type':'object','properties':{'p':{"
                          "'type':'string','default':'TCP'}}}"),
                     "{'a':[{},{'p':'UDP'}]}", "{'a':[{'p':'TCP'},{'p':'UDP'}]}");
    assert_defaulted(OF_A("'type':'object','additionalProperties':{'type':'integer','default':7}"),
                     "{'a':{'k':null,'l':1}}", "{'a':{'k':7,'l':1}}");
}

static void a_wrong_type_names_both_types(void **state)
{
    (void)state;
    assert_invalid(OF_A("'type':'integer'"), "{'a':'x'}",
                   "a|FieldValueTypeInvalid|Invalid value: \"string\": a in body must be of type "
                   "integer: \"string\"\n");
    assert_invalid(OF_A("'type':'integer'"), "{'a':2.0}", "");
    assert_invalid(OF_A("'type':'integer'"), "{'a':2.5}",
                   "a|FieldValueTypeInvalid|Invalid value: \"number\": a in body must be of type "
                   "integer: \"number\"\n");
    assert_invalid(OF_A("'type':'string'"), "{'a':null}",
                   "a|FieldValueTypeInvalid|Invalid value: \"null\": a in body must be of type "
                   "string: \"null\"\n");
    assert_invalid(OF_A("'type':'string','nullable':true"), "{'a':null}", "");
    assert_invalid(OF_A("'x-kubernetes-int-or-string':true"), "{'a':'1'}", "");
    assert_invalid(OF_A("'x-kubernetes-int-or-string':true"), "{'a':true}",
                   "a|FieldValueTypeInvalid|Invalid value: \"boolean\": a in body must be of type "
                   "integer,string: \"boolean\"\n");
    assert_invalid(OF_A("'type':'string','enum':['x']"), "{'a':1}",
                   "a|FieldValueTypeInvalid|Invalid value: \"integer\": a in body must be of type "
                   "string: \"integer\"\n"
                   "a|FieldValueNotSupported|Unsupported value: 1: supported values: \"x\"\n");
}

static void bounds_have_kubernetes_messages(void **state)
{
    (void)state;
    const char *number = OF_A("'type':'number','minimum':1,'maximum':1000000,'multipleOf':0.5");
    assert_invalid(
        number, "{'a':0.5}",
        "a|FieldValueInvalid|Invalid value: 0.5: a in body should be greater than or equal "
        "to 1\n");
    assert_invalid(
        number, "{'a':2000000}",
        "a|FieldValueInvalid|Invalid value: 2000000: a in body should be less than or equal "
        "to 1000000\n");
    assert_invalid(
        number, "{'a':2000000.5}",
        "a|FieldValueInvalid|Invalid value: 2.0000005e+06: a in body should be less than or equal "
        "to 1e+06\n");
    assert_invalid(
        number, "{'a':1.25}",
        "a|FieldValueInvalid|Invalid value: 1.25: a in body should be a multiple of 0.5\n");
    assert_invalid(OF_A("'type':'integer','minimum':1,'exclusiveMinimum':true"), "{'a':1}",
                   "a|FieldValueInvalid|Invalid value: 1: a in body should be greater than 1\n");
    assert_invalid(OF_A("'type':'string','maxLength':2,'minLength':2"), "{'a':'äö'}", "");
    assert_invalid(OF_A("'type':'string','maxLength':2"), "{'a':'abc'}",
                   "a|FieldValueTooLong|Too long: may not be more than 2 bytes\n");
    assert_invalid(OF_A("'type':'string','minLength':1,'pattern':'^a'"), "{'a':''}",
                   "a|FieldValueInvalid|Invalid value: \"\": a in body should be at least 1 chars "
                   "long\n");
    assert_invalid(
        OF_A("'type':'array','items':{'type':'integer'},'minItems':2"), "{'a':[1]}",
        "a|FieldValueInvalid|Invalid value: 1: a in body should have at least 2 items\n");
    assert_invalid(OF_A("'type':'array','items':{'type':'integer'},'maxItems':1"), "{'a':[1,2]}",
                   "a|FieldValueTooMany|Too many: 2: must have at most 1 item\n");
    assert_invalid(OF_A("'type':'object','additionalProperties':true,'maxProperties':1"),
                   "{'a':{'x':1,'y':2}}",
                   "a|FieldValueTooMany|Too many: 2: must have at most 1 item\n");
}

static void numbers_must_fit_their_format(void **state)
{
    (void)state;
    const char *small = OF_A("'type':'integer','format':'int32'");
    assert_invalid(small, "{'a':2147483647}", "");
    assert_invalid(small, "{'a':-2147483649}",
                   "<nil>|FieldValueInvalid|Invalid value: \"\": Checked value must be of type "
                   "integer with format int32 in a\n");
    assert_invalid(OF_A("'type':'integer','format':'int64'"), "{'a':2147483648}", "");
    assert_invalid(OF_A("'type':'number','format':'int32'"), "{'a':2147483648}", "");
    assert_invalid(OF_A("'type':'number','format':'double'"), "{'a':1e300}", "");
    assert_invalid(OF_A("'type':'number','format':'float'"), "{'a':1e300}",
                   "<nil>|FieldValueInvalid|Invalid value: \"\": Checked value must be of type "
                   "number with format float in a\n");
}

static void patterns_enums_and_required_fields(void **state)
{
    (void)state;
    assert_invalid(OF_A("'type':'string','pattern':'^[a-z]+$'"), "{'a':'A'}",
                   "a|FieldValueInvalid|Invalid value: \"A\": a in body should match '^[a-z]+$'\n");
    assert_invalid(OF_A("'type':'string','pattern':'b'"), "{'a':'abc'}", "");
    assert_invalid(
        OF_A("'type':'string','enum':['x','y']"), "{'a':'z'}",
        "a|FieldValueNotSupported|Unsupported value: \"z\": supported values: \"x\", \"y\"\n");
    assert_invalid("{'type':'object','required':['a','b'],'properties':{'a':{'type':'string'},"
                   "'b':{'type':'string'}}}",
                   "{'b':'x'}", "a|FieldValueRequired|Required value\n");
    assert_invalid(OF_A("'type':'array','x-kubernetes-list-type':'set','items':{'type':'string'}"),
                   "{'a':['x','y','x','x']}", "a[2]|FieldValueDuplicate|Duplicate value: \"x\"\n");
    assert_invalid(
        OF_A("'type':'array','x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':"
             "['n'],'items':{'type':'object','properties':{'n':{'type':'integer'},'v':{"
             "'type':'integer'}}}"),
        "{'a':[{'n':1,'v':1},{'n':2},{'n':1,'v':2}]}",
        "a[2]|FieldValueDuplicate|Duplicate value: {\"n\":1}\n");
}

static void known_formats_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *format, *good, *bad;
    } all[] = {
        {"date", "2026-11-23", "2026-13-23"},
        {"date-time", "2026-11-23T20:00:00Z", "yesterday"},
        {"byte", "aGk=", "?"},
        {"byte", "aGl=", "aGl"},
        {"ipv4", "10.0.0.1", "10.0.0.256"},
        {"ipv6", "fe80::1", "10.0.0.1"},
        {"cidr", "10.0.0.0/8", "10.0.0.0/33"},
        {"mac", "00:1b:44:11:3a:b7", "00:1b"},
        {"uuid", "123e4567-e89b-12d3-a456-426614174000", "123"},
        {"email", "a@example.com", "a"},
        {"hostname", "a.example.com", "-"},
        {"uri", "http://example.com/", "x y"},
        {"duration", "1h30m", "soon"},
        {"k8s-short-name", "a-1", "a.b"},
        {"k8s-long-name", "a.b-1", "A.b"},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        const struct structural_format *f = structural_format(str_of(all[i].format));
        if (!f || !structural_format_matches(f, str_of(all[i].good)) ||
            structural_format_matches(f, str_of(all[i].bad)))
            fail_msg("format %s", all[i].format);
    }
    assert_null(structural_format(STR("int32")));
    assert_invalid(
        OF_A("'type':'string','format':'date'"), "{'a':'x'}",
        "a|FieldValueTypeInvalid|Invalid value: \"x\": a in body must be of type date: \"x\"\n");
}

static void any_of_one_of_all_of_and_not(void **state)
{
    (void)state;
    const char *any = OF_A("'type':'integer','anyOf':[{'minimum':10},{'maximum':5}]");
    assert_invalid(any, "{'a':3}", "");
    assert_invalid(
        any, "{'a':7}",
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"a\" must validate at least one "
        "schema (anyOf)\n"
        "a|FieldValueInvalid|Invalid value: 7: a in body should be greater than or equal to "
        "10\n");
    const char *one = "{'type':'object','properties':{'a':{'type':'integer'},'b':{'type':"
                      "'integer'}},'oneOf':[{'required':['a']},{'required':['b']}]}";
    assert_invalid(one, "{'a':1}", "");
    assert_invalid(
        one, "{'a':1,'b':1}",
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"\" must validate one and only one "
        "schema (oneOf). Found 2 valid alternatives\n");
    assert_invalid(
        OF_A("'type':'integer','not':{'enum':[3]}"), "{'a':3}",
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"a\" must not validate the schema "
        "(not)\n");
    const char *all = OF_A("'type':'integer','allOf':[{'minimum':2},{'maximum':4}]");
    assert_invalid(all, "{'a':3}", "");
    assert_invalid(
        all, "{'a':5}",
        "a|FieldValueInvalid|Invalid value: 5: a in body should be less than or equal to "
        "4\n"
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"a\" must validate all the "
        "schemas (allOf)\n");
}

/* Kubernetes reports that schema of which most checks applied, not the one with the fewest errors. */
static void the_nearest_of_several_schemas_is_reported(void **state)
{
    (void)state;
    const char *address =
        OF_A("'type':'object','properties':{'t':{'type':'string'},'v':{'type':'string'}},"
             "'oneOf':[{'properties':{'t':{'not':{'enum':['IP']}}}},"
             "{'properties':{'t':{'enum':['IP']},'v':{'anyOf':[{'format':'ipv4'},{'format':"
             "'ipv6'}]}}}]");
    assert_invalid(address, "{'a':{'t':'IP','v':'::1'}}", "");
    assert_invalid(
        address, "{'a':{'t':'IP','v':'x'}}",
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"a\" must validate one and only one "
        "schema (oneOf). Found none valid\n"
        "<nil>|FieldValueInvalid|Invalid value: \"\": \"a.v\" must validate at least one "
        "schema (anyOf)\n"
        "a.v|FieldValueTypeInvalid|Invalid value: \"x\": a.v in body must be of type ipv4: "
        "\"x\"\n");
}

static void put_names(struct buf *out, const char *after_each, int count)
{
    for (int i = 0; i < count; i++) buf_printf(out, "%s'k%d'%s", i ? "," : "", i, after_each);
}

/* Each of 4,000 items has to match 4,000 schemas. */
static void the_work_of_a_schema_is_bounded(void **state)
{
    (void)state;
    struct buf schema buf_auto = BUF_INIT, in buf_auto = BUF_INIT;
    buf_puts(&schema, "{'type':'array','items':{'type':'string','allOf':[{}");
    for (int i = 1; i < 4000; i++) buf_puts(&schema, ",{}");
    buf_puts(&schema, "]}}");
    buf_puts(&in, "[");
    put_names(&in, "", 4000);
    buf_puts(&in, "]");
    assert_invalid(
        schema.data, in.data,
        "|FieldValueInvalid|Invalid value: the schema needs more checks than are allowed\n");
}

/* A search through all fields for each name would exceed the limit of work. */
static void many_required_names_are_checked_within_the_limit(void **state)
{
    (void)state;
    struct buf schema buf_auto = BUF_INIT, in buf_auto = BUF_INIT;
    buf_puts(&schema, "{'type':'object','additionalProperties':true,'required':[");
    put_names(&schema, "", 4001);
    buf_puts(&schema, "]}");
    buf_puts(&in, "{");
    put_names(&in, ":1", 4000);
    buf_puts(&in, "}");
    assert_invalid(schema.data, in.data, "k4000|FieldValueRequired|Required value\n");
}

static void many_values_of_an_enum_are_checked_within_the_limit(void **state)
{
    (void)state;
    struct buf schema buf_auto = BUF_INIT, in buf_auto = BUF_INIT;
    buf_puts(&schema, "{'type':'array','items':{'enum':[{'a':1,'b':2},7,");
    put_names(&schema, "", 4000);
    buf_puts(&schema, "]}}");
    buf_puts(&in, "[7,{'b':2,'a':1},"); /* The order of a map's keys does not count. */
    put_names(&in, "", 4000);
    buf_puts(&in, "]");
    assert_invalid(schema.data, in.data, "");
}

#define KEYED(more)                                                                                \
    "{'type':'array','x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':['k']," more      \
    "'items':" OBJECT("'k':{'type':'integer'},'v':{'type':'integer'}") "}"

static void reordering_a_keyed_list_is_no_change(void **state)
{
    (void)state;
    const char *schema = OBJECT("'a':" KEYED("'maxItems':1,")), *old = "{'a':[{'k':1},{'k':2}]}";
    assert_update(schema, old, "{'a':[{'k':2},{'k':1}]}", "");
    assert_update(schema, old, "{'a':[{'k':2},{'k':1,'v':1}]}", "a ");
    assert_update(schema, old, "{'a':[{'k':2},{'k':2}]}", "a a[1] ");
}

static void duplicates_in_one_list_excuse_those_in_another(void **state)
{
    (void)state;
    assert_update(OBJECT("'a':" KEYED("") ",'b':" KEYED("")), "{'a':[{'k':1},{'k':1}]}",
                  "{'b':[{'k':2},{'k':2}]}", "");
}

static void a_closed_object_refuses_fields(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'object','additionalProperties':false");
    assert_pruned(schema, "{'a':{'b':1}}", "{'a':{'b':1}}", "");
    assert_invalid(
        schema, "{'a':{'b':1}}",
        "a|FieldValueInvalid|Invalid value: \"b\": a.b in body is a forbidden property\n");
}

static void decimal_numbers_may_be_rounded(void **state)
{
    (void)state;
    const char *schema = OF_A("'type':'number','multipleOf':0.1");
    assert_invalid(schema, "{'a':0.3}", "");
    assert_invalid(
        schema, "{'a':0.25}",
        "a|FieldValueInvalid|Invalid value: 0.25: a in body should be a multiple of 0.1\n");
    assert_invalid(OF_A("'type':'number','format':'float'"), "{'a':3.4028235e38}", "");
}

static void formats_accept_the_rarer_forms(void **state)
{
    (void)state;
    static const struct {
        const char *format, *good, *bad;
    } cases[] = {
        {.format = "uri", .good = "https://a/b c", .bad = "https://a b/c"},
        {.format = "email", .good = "Ann Lee <ann@example.com>", .bad = "Ann Lee@example.com"},
        {.format = "hostname", .good = "bücher.example", .bad = "a..example"},
        {.format = "ipv4", .good = "010.0.0.001", .bad = "::1"},
        {.format = "cidr", .good = "010.0.0.0/08", .bad = "10.0.0.0/33"},
        {.format = "mac", .good = "02:00:5e:10:00:00:00:01", .bad = "02:00:5e:10:00:00:00"},
        {.format = "creditcard", .good = "4111 1111 1111 1111", .bad = "4111 1111"},
        {.format = "duration", .good = "1d 12H", .bad = "1 year"},
        {.format = "date-time", .good = "2020-02-29T00:00:00,5Z", .bad = "2021-02-29T00:00:00Z"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct structural_format *f = structural_format(str_of(cases[i].format));
        if (!structural_format_matches(f, str_of(cases[i].good)) ||
            structural_format_matches(f, str_of(cases[i].bad)))
            fail_msg("%s", cases[i].format);
    }
}

static void a_default_brings_no_unknown_metadata(void **state)
{
    (void)state;
    assert_defaulted(OF_A("'type':'object','x-kubernetes-embedded-resource':true,'properties':{"
                          "'metadata':{'type':'object','default':{'name':'n','unknown':1}}}"),
                     "{'a':{}}", "{'a':{'metadata':{'name':'n'}}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_may_leave_broken_what_it_does_not_touch),
        cmocka_unit_test(what_must_not_fit_may_stay_only_as_it_was),
        cmocka_unit_test(a_list_that_had_duplicates_may_keep_them),
        cmocka_unit_test(unknown_fields_are_dropped),
        cmocka_unit_test(unknown_fields_can_be_preserved),
        cmocka_unit_test(values_of_maps_and_lists_are_pruned),
        cmocka_unit_test(nulls_are_dropped_unless_nullable),
        cmocka_unit_test(an_embedded_object_keeps_kind_and_metadata),
        cmocka_unit_test(metadata_of_embedded_objects_is_validated),
        cmocka_unit_test(defaults_replace_missing_values_and_nulls),
        cmocka_unit_test(a_wrong_type_names_both_types),
        cmocka_unit_test(bounds_have_kubernetes_messages),
        cmocka_unit_test(numbers_must_fit_their_format),
        cmocka_unit_test(patterns_enums_and_required_fields),
        cmocka_unit_test(known_formats_are_checked),
        cmocka_unit_test(any_of_one_of_all_of_and_not),
        cmocka_unit_test(the_nearest_of_several_schemas_is_reported),
        cmocka_unit_test(many_required_names_are_checked_within_the_limit),
        cmocka_unit_test(many_values_of_an_enum_are_checked_within_the_limit),
        cmocka_unit_test(the_work_of_a_schema_is_bounded),
        cmocka_unit_test(reordering_a_keyed_list_is_no_change),
        cmocka_unit_test(duplicates_in_one_list_excuse_those_in_another),
        cmocka_unit_test(a_closed_object_refuses_fields),
        cmocka_unit_test(decimal_numbers_may_be_rounded),
        cmocka_unit_test(formats_accept_the_rarer_forms),
        cmocka_unit_test(a_default_brings_no_unknown_metadata),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
