/* Signatures, XML and retries of the S3 client. The end-to-end tests cover its requests. */
#include "base/error.h"
#include "net/s3/s3_retry.h"
#include "net/s3/s3_sign.h"
#include "net/s3/s3_xml.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* The values are those of the example for listing a bucket in Amazon's description of Signature Version 4. */
static void a_signature_equals_the_documented_one(void **state)
{
    const struct s3_credentials credentials = {"AKIAIOSFODNN7EXAMPLE",
                                               "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""};
    const struct s3_request request = {.method = "GET",
                                       .host = "examplebucket.s3.amazonaws.com",
                                       .region = "us-east-1",
                                       .path = "/",
                                       .query = "max-keys=2&prefix=J",
                                       .time_s = 1369353600};
    buf_auto struct buf headers = BUF_INIT;
    (void)state;
    s3_sign(&request, &credentials, &headers);
    assert_non_null(strstr(headers.data, "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
                                         "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db66"
                                         "70ed5711ef69dc6f7\r\n"));
}

static void the_text_of_an_element_is_found_and_unescaped(void **state)
{
    static const struct {
        const char *document, *text;
    } cases[] = {{.document = "<KeyCount>1</KeyCount><Key>a</Key>", .text = "a"},
                 {.document = "<Key xmlns=\"x\">R&amp;D &#34;&#x27;&lt;</Key>", .text = "R&D \"'<"},
                 {.document = "<Key>&amp;lt; &unknown; &#0; &#; & é</Key>",
                  .text = "&lt; &unknown; &#0; &#; & é"},
                 {.document = "<Key/><Key>second</Key>", .text = ""},
                 {.document = "<Key>cut short"},
                 {.document = "<Key"},
                 {.document = ""}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf text = BUF_INIT;
        assert_int_equal(s3_xml_text(str_of(cases[i].document), "Key", &text),
                         cases[i].text != NULL);
        assert_string_equal(text.data, str_not_null(cases[i].text));
    }
}

static void only_temporary_failures_are_repeated(void **state)
{
    static const struct {
        const char *body, *element;
        int status;
        enum s3_outcome outcome;
    } cases[] = {
        {.status = 200, .body = "LSBACKU<Error></Error>", .outcome = S3_SUCCEEDED},
        {.status = 200, .body = " \n<?xml?><Error></Error>", .outcome = S3_DEFERRED},
        {.status = 200, .body = "<!DOCTYPE html>", .outcome = S3_BROKEN},
        {.status = 200, .body = "<List>cut short", .element = "List", .outcome = S3_BROKEN},
        {.status = 301, .body = "<Code>PermanentRedirect</Code>", .outcome = S3_REFUSED},
        {.status = 307, .outcome = S3_BROKEN},
        {.status = 400, .body = "<Code>RequestTimeout</Code>", .outcome = S3_DEFERRED},
        {.status = 403, .body = "<Code>InvalidAccessKeyId</Code>", .outcome = S3_REFUSED},
        {.status = 429, .outcome = S3_DEFERRED},
        {.status = 501, .outcome = S3_REFUSED},
        {.status = E_TIMEOUT, .outcome = S3_TIMED_OUT}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(s3_outcome_of(cases[i].status, str_of(cases[i].body), cases[i].element),
                         cases[i].outcome);
}

static struct s3_attempts fail_until_the_end(enum s3_outcome outcome, uint64_t patience_ms,
                                             bool knows_endpoint)
{
    struct s3_attempts a = {.patience_ms = patience_ms, .knows_endpoint = knows_endpoint};
    unsigned pause_ms = 0;
    do {
        a.count++;
        a.elapsed_ms += pause_ms + (outcome == S3_TIMED_OUT ? 20000 : 0);
    } while ((pause_ms = s3_retry_pause_ms(outcome, &a, 0)));
    return a;
}

static void only_a_known_endpoint_gets_minutes(void **state)
{
    enum { PATIENCE_MS = 300 * 1000 };
    (void)state;
    assert_in_range(fail_until_the_end(S3_DEFERRED, PATIENCE_MS, true).count, 30, 40);
    assert_true(fail_until_the_end(S3_TIMED_OUT, PATIENCE_MS, true).elapsed_ms >= PATIENCE_MS);
    assert_true(fail_until_the_end(S3_BROKEN, PATIENCE_MS, false).elapsed_ms < 4000);
    assert_int_equal(fail_until_the_end(S3_TIMED_OUT, PATIENCE_MS, false).count, 2);
    assert_int_equal(fail_until_the_end(S3_DEFERRED, 0, true).count, 3);
    assert_int_equal(fail_until_the_end(S3_TIMED_OUT, 0, true).count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_signature_equals_the_documented_one),
        cmocka_unit_test(the_text_of_an_element_is_found_and_unescaped),
        cmocka_unit_test(only_temporary_failures_are_repeated),
        cmocka_unit_test(only_a_known_endpoint_gets_minutes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
