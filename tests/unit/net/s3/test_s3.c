/* Signatures and XML of the S3 client. The end-to-end tests cover its requests. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_signature_equals_the_documented_one),
        cmocka_unit_test(the_text_of_an_element_is_found_and_unescaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
