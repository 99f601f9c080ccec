/* Credentials in text that leaves a machine. */
#include "base/redact.h"

#include "base/intern.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define SECRET "5ec2e75ec2e75ec2e75ec2e75ec2e7ab"
#define TIME   "2027-01-04T02:13:31.471Z "

static const char *const credentials[] = {
    "-----BEGIN PRIVATE KEY-----\nMIGH\n" SECRET "\n-----END PRIVATE KEY-----",
    "-----BEGIN EC PRIVATE KEY-----\\nMIGH\\n" SECRET "\\n-----END",
    "eyJhbGciOiJSUzI1NiJ9.e30." SECRET,
    "Bearer " SECRET,
    "master.0123abcd." SECRET ".89ef@192.0.2.1:6443",
    "socks5://ann:p@" SECRET "@proxy:1080/",
};

static istr redacted(void (*put)(struct str, struct buf *), const char *text)
{
    buf_auto struct buf out = BUF_INIT;
    put(str_of(text), &out);
    return istr_get(buf_str(&out));
}

static void ordinary_text_stays(void **state)
{
    (void)state;
    const char *text = "node.example.com, https://a.test/b@c, Bearer token, eyJ, master.log";
    assert_string_equal(redacted(redact_put, text), text);
    assert_string_equal(redacted(redact_put, "{\"a\":\"http://b:c@d\"}"),
                        "{\"a\":\"http://(hidden)@d\"}");
}

static void no_surrounding_text_keeps_a_credential(void **state)
{
    (void)state;
    static const char *const fillers[] = {"",   "eyJ", "://", "node.", "Bearer ",
                                          "\"", "\n",  "-",   "x"};
    unsigned seed = 86;
    for (int round = 0; round < 2000; round++) {
        buf_auto struct buf text = BUF_INIT, out = BUF_INIT;
        for (int i = 0; i < 3; i++)
            buf_printf(&text, "%s, %s%s; ", fillers[(size_t)rand_r(&seed) % COUNT_OF(fillers)],
                       credentials[(size_t)rand_r(&seed) % COUNT_OF(credentials)],
                       fillers[(size_t)rand_r(&seed) % COUNT_OF(fillers)]);
        redact_put(buf_str(&text), &out);
        if (strstr(out.data, SECRET)) fail_msg("%s", out.data);
    }
}

static void a_log_keeps_only_messages(void **state)
{
    (void)state;
    assert_string_equal(
        redacted(redact_put_log,
                 "Started logship-node.service.\n{\"kind\":\"Event\"}\nStart\":\"" SECRET
                 "\"}\n" TIME "WARN node: a/b: container c: StartError: exec: \"app " SECRET
                 "\"\n" TIME "WARN node: a/b: container c: ErrImagePull: not found"),
        "Started logship-node.service.\n" TIME
        "WARN node: a/b: container c: StartError: (hidden)\n" TIME
        "WARN node: a/b: container c: ErrImagePull: not found\n"
        "(2 lines of other output are left out)\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ordinary_text_stays),
        cmocka_unit_test(no_surrounding_text_keeps_a_credential),
        cmocka_unit_test(a_log_keeps_only_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
