/* What is masked in texts and documents, and what stays. */
#include "proto/document_helper.h"

#include "base/mem.h"
#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/mask_value.h"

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
        {"postgres://max:pa55w0rd!@db/x then pa55w0rd!",
         "postgres://person-2:masked-1@db/x then masked-1"},
        {"https://abcdef@host/a@b", "https://masked-1@host/a@b"},
        {"run --password=a --token b --password-file c -v",
         "run --password=masked-1 --token masked-2 --password-file c -v"},
        {"x?api_key=a&b=c", "x?api_key=masked-1&b=c"},
        {"db:\n  password: two words\n  port: 5\n", "db:\n  password: masked-1\n  port: 5\n"},
        {"[db]\nsecret   = \"a \\\" b\" # c", "[db]\nsecret   = \"masked-1\" # c"},
        {"a:\n  token: |\n    b\n    c\n  d: e", "a:\n  token: masked-1\n  d: e"},
        {"a { \"clientSecret\": \"b\", <password>c</password>",
         "a { \"clientSecret\": \"masked-1\", <password>masked-2</password>"},
        {"curl -H 'Authorization: Bearer ab' or Basic YWJjOmRlZg==",
         "curl -H 'Authorization: masked-1' or Basic masked-2"},
        {"a eyJhbGciOiJub25lIn0.eyJhIjoxfQ.c2ln b AKIAAAAABBBBCCCCDDDD", "a masked-1 b masked-2"},
        {"a\n-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\nb",
         "a\nmasked-1\nb"},
        {"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", NULL},
        {"a password=$(PW) token=${T} auth: true secret == x bypass=1 key=a", NULL},
        {"a password=postgres image postgres", "a password=masked-1 image postgres"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct stand_ins *s = with_people();
        buf_auto struct buf out = BUF_INIT;
        mask_text(s, str_of(cases[i][0]), &out);
        assert_string_equal(out.data, cases[i][1] ? cases[i][1] : cases[i][0]);
        stand_ins_free(s);
    }
}

static void check(void (*mask)(struct stand_ins *, struct mp, struct buf *), const char *given,
                  const char *masked)
{
    struct stand_ins *s = with_people();
    struct buf doc buf_auto = doc_of(given), out buf_auto = BUF_INIT;
    mask(s, doc_mp(&doc), &out);
    stand_ins_begin(s);
    buf_clear(&out);
    mask(s, doc_mp(&doc), &out);
    assert_doc(doc_mp(&out), masked ? masked : given);
    stand_ins_free(s);
}

static void documents(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'note':'by "
         "eve','subjects':[{'kind':'User','name':'eve'},{'kind':'Group','name':'hr'},{'kind':'"
         "Group','name':'system:nodes'}]}",
         "{'note':'by "
         "person-4','subjects':[{'kind':'User','name':'person-4'},{'kind':'Group','name':'group-1'}"
         ",{'kind':'Group','name':'system:nodes'}]}"},
        {"{'env':[{'name':'DB_PASS','value':'a'},{'name':'DB_USER','value':'pg'},{'name':'MODE','"
         "value':'pg'}],'args':['--token','a','b']}",
         "{'env':[{'name':'DB_PASS','value':'masked-1'},{'name':'DB_USER','value':'person-4'},{'"
         "name':'MODE','value':'pg'}],'args':['--token','masked-1','b']}"},
        {"{'data':{'tls.key':'a','alice.txt':'b'},'binaryData':{'c':'AAAA'},'pin':1234}",
         "{'data':{'tls.key':'masked-1','person-1.txt':'b'},'binaryData':{'c':'bWFza2VkLTI='},'pin'"
         ":0}"},
        {"{'max':{'cpu':'1'},'secretName':'a','topologyKey':'b','key':'c','secret':{'secretName':'"
         "d'},'automountServiceAccountToken':true,'labels':{'x/token':'e'}}",
         NULL},
        {"{'managedFields':[{'manager':'kubectl-edit'},{'manager':'max'},{'manager':'jdoe','"
         "fieldsV1':{'f:max':{},'f:labels':{'f:max':{}}}}]}",
         "{'managedFields':[{'manager':'kubectl-edit'},{'manager':'person-2'},{'manager':'program-"
         "1','fieldsV1':{'f:max':{},'f:labels':{'f:person-2':{}}}}]}"},
        {"{'annotations':{'last-applied':'{\\'env\\':[{\\'name\\':\\'TOKEN\\',\\'value\\':\\'a\\'}]"
         "}\\n','owner':'Eve Smith'}}",
         "{'annotations':{'last-applied':'{\\'env\\':[{\\'name\\':\\'TOKEN\\',\\'value\\':\\'"
         "masked-1\\'}]}\\n','owner':'person-4'}}"},
        {"{'labels':{'owner':'eve'},'matchExpressions':[{'key':'owner','values':['eve']}]}",
         "{'labels':{'owner':'person-4'},'matchExpressions':[{'key':'owner','values':['person-4']}]"
         "}"},
        {"{'template':{'kind':'Secret','data':{'a':'Yg=='}}}",
         "{'template':{'kind':'Secret','data':{'a':'masked-1'}}}"},
        {"{'message':'10.244.0.5 on "
         "10.0.0.2','hostIP':'10.0.0.2','podIPs':[{'ip':'10.244.0.5'}],'podIP':'203.0.113.9'}",
         "{'message':'10.244.0.5 on "
         "198.18.0.1','hostIP':'198.18.0.1','podIPs':[{'ip':'10.244.0.5'}],'podIP':'198.18.0.2'}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        check(mask_document, cases[i][0], cases[i][1]);
}

static void callers(void **state)
{
    (void)state;
    check(mask_caller,
          "{'verb':'patch','user':'admin','groups':['hr','system:masters'],'actingGroups':['hr'],'"
          "credential':'X509SHA256=ab',"
          "'address':'[::1]','agent':'kubectl/v1.36 (linux/amd64)'}",
          "{'verb':'patch','user':'person-3','groups':['group-1','system:masters'],'actingGroups':["
          "'group-1'],'credential':'masked-1',"
          "'address':'2001:db8::1','agent':'kubectl/v1.36'}");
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(texts), cmocka_unit_test(documents),
                                       cmocka_unit_test(callers),
                                       cmocka_unit_test(known_people_and_addresses_never_stay)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
