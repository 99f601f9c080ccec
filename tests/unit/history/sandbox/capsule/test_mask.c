/* What is masked in texts and documents, and what stays. */
#include "proto/document_helper.h"

#include "base/mem.h"
#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/mask_value.h"
#include "history/sandbox/capsule/vocabulary.h"

static struct stand_ins *with_people(void)
{
    struct stand_ins *s = stand_ins_new();
    stand_ins_register_word(s, STAND_IN_PERSON, STR("oidc:alice@corp.example"));
    stand_ins_register_word(s, STAND_IN_PERSON, STR("max"));
    stand_ins_register_word(s, STAND_IN_PERSON, STR("admin"));
    return s;
}

static void texts(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"Alice, alice@corp.example and oidc:alice@corp.example",
         "person-1, person-1@masked.invalid and person-1@masked.invalid"},
        {"max-dev of the admin, maximal malice", "person-2-dev of the admin, maximal malice"},
        {"<eve+x@mail.example.org>, eve+x@mail.example.org.",
         "<person-4@masked.invalid>, person-4@masked.invalid."},
        {"repo@sha256:ab12 left-pad@1.3.0", NULL},
        {"from 203.0.113.9:443, 10.1.1.1 and 203.0.113.9/32.",
         "from 198.18.0.1:443, 198.18.0.2 and 198.18.0.1/32."},
        {"[2a00:1450::5]:80 2a00:1450:0::5", "[2001:db8::1]:80 2001:db8::1"},
        {"10.0.0.0/8 0.0.0.0:80 127.0.0.1 ::1 12:30:45 v1.2.3.4 1.2.3 std::vector", NULL},
        {"web-8flcmjrk6r-htbrc of web-8flcmjrk6r at 2456789245",
         "web-hash-1-htbrc of web-hash-1 at 2456789245"},
        {"c4c2d10b-01fa-4ad2-98c7-cf7d7b7c858f, not 98c7-cf7d7b7c858f",
         "c4c2d10b-01fa-4ad2-98c7-cf7d7b7c858f, not 98c7-hash-1"},
        {"jörg@müller.example, “Ünal@corp.example”",
         "person-4@masked.invalid, person-5@masked.invalid”"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct stand_ins *s = with_people();
        buf_auto struct buf out = BUF_INIT;
        mask_text(s, str_of(cases[i][0]), &out);
        assert_string_equal(out.data, cases[i][1] ? cases[i][1] : cases[i][0]);
        stand_ins_free(s);
    }
}

static void other_spellings_of_a_name_are_masked_and_stay_distinct(void **state)
{
    (void)state;
    static const char *const spellings[] = {
        "jörg-weiß",  "JÖRG Weiß", "joerg-weiss", "jorg_weiss", "weiss-joerg",
        "JoergWeiss", "jweiss",    "j-rg-wei-",   "joerg",      "weiss"};
    struct stand_ins *s = stand_ins_new();
    buf_auto struct buf all = BUF_INIT;
    stand_ins_register_word(s, STAND_IN_PERSON, STR("oidc:Jörg.Weiß@corp.example"));
    for (size_t i = 0; i < COUNT_OF(spellings); i++) {
        buf_auto struct buf out = BUF_INIT;
        mask_text(s, str_of(spellings[i]), &out);
        buf_putc(&out, ' ');
        assert_true(str_starts(buf_str(&out), "person-1-v"));
        assert_int_equal(strspn(out.data + strlen("person-1-v"), "0123456789 "),
                         out.len - strlen("person-1-v"));
        assert_true(!all.len || !strstr(all.data, out.data));
        buf_puts(&all, out.data);
    }
    stand_ins_free(s);
}

/* Masks the body of the object "x" in the namespace "shop", which also has the Service "db". A NULL key stands for a
 * caller. */
static void put_masked(const char *key, const char *keep, const char *given, struct buf *out)
{
    const char *const rules[] = {keep, NULL};
    const struct kind *kind = key ? kind_by_key(str_of(key)) : NULL;
    struct masker *m = masker_new("shop", rules);
    buf_auto struct buf doc = doc_of(given);
    stand_ins_register_word(m->stand_ins, STAND_IN_PERSON, STR("max"));
    masker_note_object(m, kind_service, STR("db"), (struct mp){0});
    if (kind) masker_note_object(m, kind, STR("x"), doc_mp(&doc));
    for (int pass = 0; pass < 2; pass++) {
        if (pass) masker_begin(m);
        buf_clear(out);
        if (kind)
            mask_body(m, kind, STR("x"), doc_mp(&doc), out);
        else
            mask_caller(m, doc_mp(&doc), out);
    }
    masker_free(m);
}

#define CUSTOM "carts.a.example"
#define OWNED  "'metadata':{'ownerReferences':[{'kind':'Job','name':'once'}]}"

static void documents(void **state)
{
    (void)state;
    static const struct {
        const char *kind, *keep, *given, *masked;
    } cases[] = {
        {.kind = "configmaps",
         .given = "{'data':{'a':'one','max.txt':'two','c':'one','d':''},'binaryData':{'e':'AAAA'}}",
         .masked = "{'data':{'a':'value-1','person-1.txt':'value-2','c':'value-1','d':''},'"
                   "binaryData':{'e':'dmFsdWUtMw=='}}"},
        {.kind = "configmaps",
         .given = "{'data':{'a':'u:p@tcp(db.shop.svc:5)','b':'db.other','HOST':'db','PASS':'db'}}",
         .masked = "{'data':{'a':'value-1 http://db','b':'value-2','HOST':'value-3 "
                   "http://db','PASS':'value-4'}}"},
        {.kind = "configmaps",
         .keep = "cm/x:b",
         .given = "{'data':{'a':'one','b':'by max'}}",
         .masked = "{'data':{'a':'value-1','b':'by person-1'}}"},
        {.kind = "configmaps",
         .keep = "cm/y",
         .given = "{'data':{'a':'one'}}",
         .masked = "{'data':{'a':'value-1'}}"},
        {.kind = "configmaps", .keep = "all", .given = "{'data':{'a':'one'}}"},
        {.kind = "pods",
         .keep = "job/once",
         .given = "{" OWNED ",'spec':{'containers':[{'args':['a']}]}}"},
        {.kind = "pods",
         .keep = "B",
         .given = "{'spec':{'containers':[{'image':'i:1','env':[{'name':'A','value':'a'},{'name':'"
                  "B','value':'b'}],"
                  "'livenessProbe':{'httpGet':{'path':'/"
                  "c','port':8080}}}],'tolerations':[{'value':'d'}]}}",
         .masked = "{'spec':{'containers':[{'image':'i:1','env':[{'name':'A','value':'value-1'},{'"
                   "name':'B','value':'b'}],"
                   "'livenessProbe':{'httpGet':{'path':'/"
                   "value-2','port':8080}}}],'tolerations':[{'value':'d'}]}}"},
        {.kind = "pods",
         .given = "{'spec':{'containers':[{'image':'i:1','args':['Zq "
                  "one','4711']}]},'status':{'message':"
                  "'failed to pull i:1 (Zq), exit code 127: 4711 for u:used@db'}}",
         .masked = "{'spec':{'containers':[{'image':'i:1','args':['value-1','value-2']}]},'status':"
                   "{'message':"
                   "'failed to pull i:1 (value-3), exit code 127: value-2 for value-4'}}"},
        {.kind = CUSTOM,
         .given =
             "{'spec':{'pin':4711,'size':3,'port':5432,'serviceName':'db','login':'db2','a=b':true,"
             "'env':[{'name':'A','value':'a'}]},'status':{'conditions':[{'type':'Ready','reason':'"
             "Down'}]}}",
         .masked = "{'spec':{'pin':1001,'size':3,'port':5432,'serviceName':'db','login':'value-2','"
                   "value-3':true,"
                   "'env':[{'name':'A','value':'value-4'}]},'status':{'conditions':[{'type':'Ready'"
                   ",'reason':'Down'}]}}"},
        {.kind = "rolebindings.rbac.authorization.k8s.io",
         .given = "{'metadata':{'annotations':{'a':'b'},'labels':{'owner':'ida','of':'eve'}},'"
                  "subjects':[{'kind':'User','name':'eve'},"
                  "{'kind':'Group','name':'hr'},{'kind':'Group','name':'system:nodes'}]}",
         .masked = "{'metadata':{'annotations':{'a':'value-1'},'labels':{'owner':'person-2','of':'"
                   "person-3'}},'subjects':[{'kind':'User','name':'person-3'},"
                   "{'kind':'Group','name':'group-1'},{'kind':'Group','name':'system:nodes'}]}"},
        {.kind = "pods",
         .given = "{'metadata':{'managedFields':[{'manager':'kubectl-edit'},{'manager':'max'},{'"
                  "manager':'jdoe','fieldsV1':"
                  "{'f:metadata':{'f:labels':{'f:max':{}}}}}]}}",
         .masked = "{'metadata':{'managedFields':[{'manager':'kubectl-edit'},{'manager':'person-1'}"
                   ",{'manager':'program-1','fieldsV1':"
                   "{'f:metadata':{'f:labels':{'f:person-1':{}}}}}]}}"},
        {.kind = "pods",
         .given =
             "{'status':{'message':'10.244.0.5 on "
             "10.0.0.2','hostIP':'10.0.0.2','podIPs':[{'ip':'10.244.0.5'}],'podIP':'203.0.113.9'}}",
         .masked = "{'status':{'message':'10.244.0.5 on "
                   "198.18.0.1','hostIP':'198.18.0.1','podIPs':[{'ip':'10.244.0.5'}],'podIP':'198."
                   "18.0.2'}}"},
        {.given = "{'verb':'patch','user':'admin','groups':['hr','system:masters'],'actingGroups':["
                  "'hr'],"
                  "'credential':'X509SHA256=ab','address':'[::1]','agent':'kubectl/v1.36 "
                  "(linux/amd64)'}",
         .masked = "{'verb':'patch','user':'person-2','groups':['group-1','system:masters'],'"
                   "actingGroups':['group-1'],"
                   "'credential':'masked-1','address':'2001:db8::1','agent':'kubectl/v1.36'}"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf out = BUF_INIT;
        put_masked(cases[i].kind, cases[i].keep, cases[i].given, &out);
        assert_doc(doc_mp(&out), cases[i].masked ? cases[i].masked : cases[i].given);
    }
}

/* Each document has a place for the text, which surrounds a password with random pieces. */
static void a_password_never_stays_however_it_is_written(void **state)
{
    (void)state;
    static const char *const places[][3] = {
        {"configmaps", "{'data':{'a':'", "'}}"},
        {"configmaps",
         "{'metadata':{'annotations':{'kubectl.kubernetes.io/"
         "last-applied-configuration':'{\\'data\\':{\\'a\\':\\'",
         "\\'}}'}}}"},
        {"services", "{'metadata':{'annotations':{'kubernetes.io/change-cause':'", "'}}}"},
        {"pods", "{'spec':{'initContainers':[{'lifecycle':{'preStop':{'exec':{'command':['",
         "']}}}}]}}"},
        {"pods",
         "{'spec':{'containers':[{'startupProbe':{'httpGet':{'httpHeaders':[{'name':'a','value':'",
         "'}]}}}]}}"},
        {"pods", "{'status':{'containerStatuses':[{'state':{'terminated':{'message':'", "'}}}]}}"},
        {"events", "{'message':'", "'}"},
        {"controllerrevisions.apps",
         "{'data':{'spec':{'template':{'spec':{'containers':[{'args':['", "']}]}}}}}"},
        {"storageclasses.storage.k8s.io", "{'parameters':{'name':'", "'}}"},
        {"mutatingadmissionpolicies.admissionregistration.k8s.io",
         "{'spec':{'variables':[{'expression':'a + \\'", "\\''}]}}"},
        {"customresourcedefinitions.apiextensions.k8s.io",
         "{'spec':{'versions':[{'schema':{'openAPIV3Schema':{'properties':{'default':{'default':'",
         "'}}}}}]}}"},
        {CUSTOM, "{'spec':{'users':[{'name':'", "'}]}}"},
        {CUSTOM,
         "{'spec':{'a':{'apiVersion':'v1','kind':'Secret','metadata':{},'stringData':{'name':'",
         "'}}}}"},
        {CUSTOM, "{'metadata':{'managedFields':[{'fieldsV1':{'f:spec':{'f:set':{'v:\\'",
         "\\'':{}}}}}]}}"},
    };
    static const char *const pieces[] = {" ",  "=",      ":", "@", "(", ")", "/",
                                         "db", "failed", "1", "é", ".", "-", "x.org"};
    uint64_t random = 1;
    for (size_t round = 0; round < 40 * COUNT_OF(places); round++) {
        const char *const *place = places[round % COUNT_OF(places)];
        buf_auto struct buf doc = BUF_INIT, out = BUF_INIT;
        buf_puts(&doc, place[1]);
        for (int i = 0; i < 7; i++) {
            random = random * 6364136223846793005ULL + 1442695040888963407ULL;
            buf_puts(&doc, i == 3 ? "hunter" : pieces[(random >> 33) % COUNT_OF(pieces)]);
        }
        buf_puts(&doc, place[2]);
        put_masked(place[0], NULL, doc.data, &out);
        if (memmem(out.data, out.len, "hunter", 6) || !mp_valid(out.data, out.len))
            fail_msg("%s", doc.data);
    }
}

/* Whatever stands around them. */
static void known_people_and_addresses_never_stay(void **state)
{
    (void)state;
    static const char *const pieces[] = {" Alice ",
                                         " 203.0.113.9 ",
                                         "password",
                                         "token",
                                         "=",
                                         ":",
                                         "\n",
                                         " ",
                                         "\"",
                                         "'",
                                         "\\",
                                         "|",
                                         "<",
                                         ">",
                                         "--",
                                         "://",
                                         "@",
                                         ".",
                                         "::",
                                         "é",
                                         "a",
                                         "1",
                                         "Bearer ",
                                         "$(",
                                         ")",
                                         "eyJ",
                                         "-----BEGIN PRIVATE KEY",
                                         "-----END ",
                                         "/",
                                         "x.org"};
    uint64_t random = 1;
    for (int round = 0; round < 3000; round++) {
        struct stand_ins *s = with_people();
        buf_auto struct buf text = BUF_INIT, out = BUF_INIT;
        for (int i = 0; i <= round % 16; i++) {
            random = random * 6364136223846793005ULL + 1442695040888963407ULL;
            buf_puts(&text, pieces[(random >> 33) % (sizeof pieces / sizeof *pieces)]);
        }
        mem_auto char *exact = mem_copy(text.data, text.len); /* no NUL stops a reader */
        mask_text(s, (struct str){exact, text.len}, &out);
        if (strstr(out.data, "Alice") || strstr(out.data, "203.0") || !str_is_utf8(buf_str(&out)))
            fail_msg("%s became %s", text.data, out.data);
        stand_ins_free(s);
    }
}

static void the_names_of_built_in_resources_stay(void **state)
{
    (void)state;
    assert_true(vocabulary_has(STR("Pods")));
    assert_true(vocabulary_has(STR("resourceclaims")));
    assert_false(vocabulary_has(STR("widgets")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts),
        cmocka_unit_test(other_spellings_of_a_name_are_masked_and_stay_distinct),
        cmocka_unit_test(documents),
        cmocka_unit_test(a_password_never_stays_however_it_is_written),
        cmocka_unit_test(known_people_and_addresses_never_stay),
        cmocka_unit_test(the_names_of_built_in_resources_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
