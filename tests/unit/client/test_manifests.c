/* Manifests are read as `kubectl apply -f` of Kubernetes 1.34 reads them. */
#include "base/mem.h"
#include "client/manifests.h"
#include "proto/document_helper.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TYPE       "apiVersion: v1\nkind: Pod\n"
#define JSON(name) "{\"apiVersion\": \"v1\", \"kind\": \"Pod\",\n \"name\": \"" name "\"}"

static int note_spec(void *out, const struct yaml_place *, struct mp object, struct error *)
{
    mp_put(out, mp_get(object, "spec"));
    return 0;
}

static int note_line(void *out, const struct yaml_place *place, struct mp object, struct error *)
{
    buf_printf(out, "%.*s/%.*s:%zu ", STR_ARGS(mp_get(object, "kind").s),
               STR_ARGS(mp_get(object, "name").s), yaml_place_line(place, STR("name")));
    return 0;
}

static void values_are_those_of_kubectl(void **)
{
    static const char *const rows[][2] = {
        {"{a: {b: 1}, a: {c: 2}}", "{'a':{'c':2}}"},
        {"{a: 1, <<: {a: 2, b: 2}, b: 3}", "{'a':2,'b':3}"},
        {"{a: 0, <<: [{a: 1}, {a: 2, b: 2}], <<: {b: 3}}", "{'a':1,'b':3}"},
        {"{on: 1, n: 2, 'y': 3, 010: 4, 1.50: 5}", "{'true':1,'false':2,'y':3,'8':4,'1.5':5}"},
        {"{a: &k b, *k : 1, '': 2}", "{'a':'b','b':1,'':2}"},
        {"[0X1F, !mine 12, !!binary aGk=, !!timestamp 2001-01-01]", "[31,'12','hi','2001-01-01']"},
        {"|\n  no line feed", "'no line feed\\n'"},
        {"caf\xe9 \xc3\xa9 # \xfc", "'caf\xef\xbf\xbd \xc3\xa9'"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf spec = BUF_INIT;
        mem_auto char *text = mem_printf(TYPE "spec: %s", rows[i][0]);
        struct error err;
        if (manifests_parse("f", str_of(text), note_spec, &spec, &err)) fail_msg("%s", err.text);
        assert_doc(doc_mp(&spec), rows[i][1]);
    }
}

static void objects_are_found_with_their_lines(void **)
{
    static const char *const rows[][2] = {
        {JSON("a") "\n" JSON("}\\\"{") JSON("c") " \n# end", "Pod/a:2 Pod/}\"{:4 Pod/c:5 "},
        {JSON("a") "\n" TYPE "name: b\n---#\n" JSON("c"), "Pod/a:2 Pod/b:5 Pod/c:8 "},
        {"{\"apiVersion\": v1, kind: Pod, name: '}'}\n\n", "Pod/}:1 "},
        {TYPE "name: a\nname: b\n", "Pod/b:4 "},
        {"apiVersion: v1\nkind: PodList\nitems:\n- name: a\n- name: b\n", "Pod/a:4 Pod/b:5 "},
        {"apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: PodList, items: [{name: "
         "a},\n"
         "  {name: b}]}\n- {apiVersion: v1, kind: List, items: null}\n- " JSON("c"),
         "Pod/a:4 Pod/b:5 Pod/c:8 "},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf found = BUF_INIT;
        struct error err;
        if (manifests_parse("f", str_of(rows[i][0]), note_line, &found, &err))
            fail_msg("%s", err.text);
        assert_string_equal(found.data, rows[i][1]);
    }
}

static void errors_say_what_to_do(void **)
{
    static const char *const rows[][3] = {
        {"d/kustomization.yaml", "resources: [a.yaml]", "use -k DIR"},
        {"-", "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization", "use -k DIR"},
        {"f", "apiVersion: v1\nkind: PodList\nitems:\n- kind: Pod", "f:4: a document has no"},
        {"f", JSON("a") "\n" JSON("b") "\n{\"a\": [}", "f, document 3: line 5"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf found = BUF_INIT;
        struct error err;
        assert_int_equal(manifests_parse(rows[i][0], str_of(rows[i][1]), note_line, &found, &err),
                         E_INVALID);
        if (!strstr(err.text, rows[i][2])) fail_msg("%s", err.text);
    }
}

static void patterns_and_hidden_files_are_read(void **)
{
    static const char *const files[][2] = {{".a.yaml", JSON("a")},
                                           {".linter.yaml", "rules: []"},
                                           {"b.json", JSON("b")},
                                           {"[b].json", JSON("c")}};
    static const char *const rows[][2] = {
        {".", "Pod/a:2 Pod/c:2 Pod/b:2 "},
        {"*.json", "Pod/c:2 Pod/b:2 "},
        {"[b].json", "Pod/c:2 "},
        {"*a.y?ml", "Pod/a:2 "},
        {"*.yml", NULL},
    };
    char dir[] = "/tmp/manifests-XXXXXX";
    int before = open(".", O_PATH | O_CLOEXEC);
    assert_non_null(mkdtemp(dir));
    assert_int_equal(chdir(dir), 0);
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        FILE *file = fopen(files[i][0], "w");
        assert_non_null(file);
        fputs(files[i][1], file);
        fclose(file);
    }
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf found = BUF_INIT;
        struct error err;
        assert_int_equal(!manifests_read(rows[i][0], false, note_line, &found, &err), !!rows[i][1]);
        if (rows[i][1]) assert_string_equal(found.data, rows[i][1]);
    }
    for (size_t i = 0; i < COUNT_OF(files); i++) unlink(files[i][0]);
    assert_int_equal(fchdir(before), 0);
    close(before);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_those_of_kubectl),
        cmocka_unit_test(objects_are_found_with_their_lines),
        cmocka_unit_test(errors_say_what_to_do),
        cmocka_unit_test(patterns_and_hidden_files_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
