/* Validation of the schemas in CustomResourceDefinitions: they must be structural. */
#include "kube/structural/structural_helper.h"

static void a_bad_pattern_and_deep_schemas_are_refused(void **state)
{
    (void)state;
    struct arena *memory = arena_new();
    const struct structural *s;
    struct error err = {0};
    struct buf bad buf_auto = doc_of("{'type':'string','pattern':'(a'}");
    assert_int_equal(structural_compile(memory, doc_mp(&bad), &s, &err), E_INVALID);
    assert_non_null(strstr(err.text, "error parsing regexp: missing"));
    arena_free(memory);
}

static struct buf schema_errors(const char *schema, bool is_legacy)
{
    struct buf doc buf_auto = doc_of(schema), text = BUF_INIT;
    struct causes causes = {0};
    struct checker c = {.causes = &causes, .is_legacy = is_legacy};
    struct arena *memory = arena_new();
    buf_puts(&c.path, "s");
    crd_schema_check(&c, doc_mp(&doc), memory);
    arena_free(memory);
    buf_free(&c.path);
    buf_free(&c.quoted);
    causes_print(&causes, &text);
    causes_free(&causes);
    return text;
}

static void assert_schema(const char *schema, const char *want)
{
    struct buf text buf_auto = schema_errors(schema, false);
    if (strcmp(text.data, want) != 0)
        fail_msg("\n%s\ngot:\n%s\nwant:\n%s", schema, text.data, want);
}

static void a_structural_schema_is_accepted(void **state)
{
    (void)state;
    assert_schema(
        OBJECT("'spec':{'type':'object','required':['n'],'properties':{'n':{'type':"
               "'integer','default':1},'p':{'type':'string','x-kubernetes-int-or-string':true,'"
               "anyOf':[{"
               "'type':'integer'},{'type':'string'}]},'any':{"
               "'x-kubernetes-preserve-unknown-fields':true}},'anyOf':[{'properties':{'n':"
               "{'minimum':3}}}]}"),
        "");
}

static void every_value_needs_a_type(void **state)
{
    (void)state;
    assert_schema("{}",
                  "s.type|FieldValueRequired|Required value: must not be empty at the root\n");
    assert_schema(
        "{'type':'string'}",
        "s.type|FieldValueInvalid|Invalid value: \"string\": must be object at the root\n");
    assert_schema(OBJECT("'a':{}"), "s.properties[a].type|FieldValueRequired|Required value: must "
                                    "not be empty for specified object fields\n");
    assert_schema(OF_A("'type':'array'"),
                  "s.properties[a].items|FieldValueRequired|Required value: must be specified\n");
    assert_schema(OF_A("'type':'array','items':{}"),
                  "s.properties[a].items.type|FieldValueRequired|Required value: must not be empty "
                  "for specified array items\n");
    assert_schema(
        OF_A("'type':'text'"),
        "s.properties[a].type|FieldValueNotSupported|Unsupported value: \"text\": supported "
        "values: \"array\", \"boolean\", \"integer\", \"number\", \"object\", \"string\"\n");
}

static void nested_schemas_cannot_have_skeleton_keywords(void **state)
{
    (void)state;
    assert_schema(
        "{'type':'object','properties':{'a':{'type':'integer'}},'allOf':[{'type':'object',"
        "'properties':{'a':{'default':1},'b':{'minimum':1}}}]}",
        "s.allOf[0].type|FieldValueForbidden|Forbidden: must be empty to be structural\n"
        "s.allOf[0].properties[a].default|FieldValueForbidden|Forbidden: must be undefined "
        "to be structural\n"
        "s.properties[b]|FieldValueRequired|Required value: because it is defined in "
        "s.allOf[0].properties[b]\n");
}

static void unsupported_keywords_are_forbidden(void **state)
{
    (void)state;
    assert_schema("{'type':'object','$ref':'x'}",
                  "s.$ref|FieldValueForbidden|Forbidden: $ref is not supported\n");
    assert_schema(
        OF_A("'type':'array','items':{'type':'string'},'uniqueItems':true"),
        "s.properties[a].uniqueItems|FieldValueForbidden|Forbidden: uniqueItems cannot be "
        "set to true since the runtime complexity becomes quadratic\n");
    assert_schema(
        "{'type':'object','additionalProperties':false}",
        "s.additionalProperties|FieldValueForbidden|Forbidden: must not be used at the root\n");
    assert_schema(OBJECT("'metadata':{'type':'object','properties':{'labels':{'type':'object'}}}"),
                  "s.properties[metadata]|FieldValueForbidden|Forbidden: must not specify anything "
                  "other than name and generateName, but metadata is implicitly specified\n");
}

static void a_default_must_fit_its_schema(void **state)
{
    (void)state;
    assert_schema(OF_A("'type':'integer','default':'x'"),
                  "s.properties[a].default|FieldValueTypeInvalid|Invalid value: \"string\": "
                  " in body must be of type integer: \"string\"\n");
    assert_schema(
        OF_A("'type':'object','default':{'x':1}"),
        "s.properties[a].default|FieldValueInvalid|Invalid value: {\"x\":1}: must not have "
        "unknown fields\n");
}

static void list_keys_must_be_required_or_have_defaults(void **state)
{
    (void)state;
    assert_schema(
        OF_A("'type':'array','x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':["
             "'n','m'],'items':{'type':'object','properties':{'n':{'type':'string'}}}"),
        "s.properties[a].items.properties[n].default|FieldValueRequired|Required value: "
        "this property is in x-kubernetes-list-map-keys, so it must have a default or be a "
        "required property\n"
        "s.properties[a].x-kubernetes-list-map-keys|FieldValueInvalid|Invalid value: "
        "[\"n\",\"m\"]: entries must all be names of item properties\n");
    assert_schema(
        OF_A("'type':'array','x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':['n'],"
             "'items':{'type':'object','nullable':true,'required':['n'],'properties':{'n':{"
             "'type':'string','nullable':true}}}"),
        "s.properties[a].items.nullable|FieldValueForbidden|Forbidden: cannot be nullable when "
        "x-kubernetes-list-type is map\n"
        "s.properties[a].items.properties[n].nullable|FieldValueForbidden|Forbidden: this property "
        "is in x-kubernetes-list-map-keys, so it cannot be nullable\n");
}

static void each_wrong_default_is_reported(void **state)
{
    (void)state;
    assert_schema(OBJECT("'a':{'type':'integer','default':'x'},'b':{'type':'string','default':1}"),
                  "s.properties[a].default|FieldValueTypeInvalid|Invalid value: \"string\": "
                  " in body must be of type integer: \"string\"\n"
                  "s.properties[b].default|FieldValueTypeInvalid|Invalid value: \"integer\": "
                  " in body must be of type string: \"integer\"\n");
}

static void validation_rules_are_checked_for_their_form(void **state)
{
    (void)state;
    assert_schema(OF_A("'type':'integer','x-kubernetes-validations':[{'rule':'self > 1','message':"
                       "'too few','reason':'FieldValueForbidden','fieldPath':'.b',"
                       "'optionalOldSelf':true,'messageExpression':'string(self)'}]"),
                  "");
    assert_schema(
        OF_A("'type':'integer','x-kubernetes-validations':[{'rule':' '},{'rule':'a\\nb'},{'rule':"
             "'a','message':'b\\nc','reason':'No','fieldPath':'b'}]"),
        "s.properties[a].x-kubernetes-validations[0].rule|FieldValueRequired|Required value: rule "
        "is not specified\n"
        "s.properties[a].x-kubernetes-validations[1].message|FieldValueRequired|Required value: "
        "message must be specified if rule contains line breaks\n"
        "s.properties[a].x-kubernetes-validations[2].message|FieldValueInvalid|Invalid value: "
        "\"b\\nc\": must not contain line breaks\n"
        "s.properties[a].x-kubernetes-validations[2].reason|FieldValueNotSupported|Unsupported "
        "value: \"No\": supported values: \"FieldValueDuplicate\", \"FieldValueForbidden\", "
        "\"FieldValueInvalid\", \"FieldValueRequired\"\n"
        "s.properties[a].x-kubernetes-validations[2].fieldPath|FieldValueInvalid|Invalid value: "
        "\"b\": must be a valid path\n");
    assert_schema(
        OF_A("'type':'integer','anyOf':[{'x-kubernetes-validations':[{'rule':'a'}]}]"),
        "s.properties[a].anyOf[0].x-kubernetes-validations|FieldValueForbidden|Forbidden: "
        "must be empty to be structural\n");
}

#define TEXT "{'type':'string'}"
#define EMBEDDED(properties)                                                                       \
    OF_A("'type':'object','x-kubernetes-embedded-resource':true,'properties':{" properties "}")
#define LIST(type, more) "'type':'array','x-kubernetes-list-type':'" type "'," more

static void what_kubernetes_accepts_is_accepted(void **state)
{
    (void)state;
    static const char *const schemas[] = {
        "{'x-kubernetes-preserve-unknown-fields':true}",
        OF_A("'type':'object','properties':{'b':" TEXT "},'additionalProperties':true"),
        OF_A("'type':'object','properties':{},'additionalProperties':" TEXT),
        OF_A("'type':'object','additionalProperties':false"),
        OF_A("'type':'object','oneOf':[{'properties':{'undeclared':{'minimum':1}}}]"),
        OF_A("'type':'object','additionalProperties':{'type':'string','default':1}"),
        OF_A("'type':'string','id':'','definitions':{}"),
        OF_A("'type':'string','allOf':[{'anyOf':[{'type':'integer'}," TEXT "]}]"),
        EMBEDDED("'metadata':" OBJECT("'namespace':" TEXT)),
        EMBEDDED(
            "'metadata':" OBJECT("'labels':" OBJECT("'a.b/c':{'type':'string','default':'d'}"))),
        EMBEDDED("'metadata':{'type':'object','default':{'labels':{'k':'v'},'unknown':1}}"),
    };
    for (size_t i = 0; i < COUNT_OF(schemas); i++) assert_schema(schemas[i], "");
}

static void some_mistakes_are_accepted_with_legacy_behavior(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *field;
    } cases[] = {
        {.schema = OF_A(LIST("set", "'items':{'type':'object'}")),
         .field = "s.properties[a].items.x-kubernetes-map-type|"},
        {.schema = OF_A(LIST("map", "'x-kubernetes-list-map-keys':['k'],'items':{'type':'object',"
                                    "'required':['k'],'properties':{'k':{'type':'object'}}}")),
         .field = "s.properties[a].items.properties[k].type|"},
        {.schema = OF_A("'x-kubernetes-int-or-string':true,"
                        "'x-kubernetes-preserve-unknown-fields':true"),
         .field = "s.properties[a].x-kubernetes-preserve-unknown-fields|"},
        {.schema = OF_A("'type':'string','not':{'items':[{}]}"),
         .field = "s.properties[a].not.items|"},
        {.schema = OF_A("'type':'object','not':{'properties':{'metadata':{}}}"),
         .field = "s.properties[a].not.properties[metadata]|"},
        {.schema = OBJECT("'kind':{'type':'integer'}"), .field = "s.properties[kind].type|"},
        {.schema = OBJECT("'kind':{'type':'string','default':'K'}"),
         .field = "s.properties[kind].default|"},
        {.schema = OBJECT("'metadata':{'type':'object','description':'d'}"),
         .field = "s.properties[metadata]|"},
        {.schema = EMBEDDED("'kind':{'type':'string','default':'no kind'}"),
         .field = "s.properties[a].properties[kind].default|"},
        {.schema = OF_A("'type':'object','default':{},'required':['b'],'properties':{'b':"
                        "{'type':'integer','default':1}}"),
         .field = "s.properties[a].default.b|"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf strict = schema_errors(cases[i].schema, false);
        buf_auto struct buf lax = schema_errors(cases[i].schema, true);
        if (!str_starts(buf_str(&strict), cases[i].field) || lax.len)
            fail_msg("%s\n%s\n%s", cases[i].schema, strict.data, lax.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bad_pattern_and_deep_schemas_are_refused),
        cmocka_unit_test(a_structural_schema_is_accepted),
        cmocka_unit_test(every_value_needs_a_type),
        cmocka_unit_test(nested_schemas_cannot_have_skeleton_keywords),
        cmocka_unit_test(unsupported_keywords_are_forbidden),
        cmocka_unit_test(a_default_must_fit_its_schema),
        cmocka_unit_test(each_wrong_default_is_reported),
        cmocka_unit_test(list_keys_must_be_required_or_have_defaults),
        cmocka_unit_test(validation_rules_are_checked_for_their_form),
        cmocka_unit_test(what_kubernetes_accepts_is_accepted),
        cmocka_unit_test(some_mistakes_are_accepted_with_legacy_behavior),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
