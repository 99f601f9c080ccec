/* What the parser reports. These tests hold for llhttp and for http_parser. The requests that a
 * server must reject are in test_http_refusals.c. */
#include "net/http1/transcript.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OK      "HTTP/1.1 200 OK\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n\r\n"

static const struct {
    enum http1_kind kind;
    const char *input, *transcript; /* The transcript is NULL if the input is malformed. */
} messages[] = {
    {HTTP1_REQUEST, "\r\nGET /a?b HTTP/1.1\r\nA:  b\r\n\r\nGET", ">/a?b|A=b[GET] keep 3"},
    {HTTP1_REQUEST, "GET / HTTP/1.0\r\nA:\r\nB: \r\nC: d\r\n\r\n", ">/|A=|B=|C=d[GET] close 0"},
    {HTTP1_REQUEST, "PUT / HTTP/1.1\r\nContent-Length: 2\r\n\r\nabc",
     ">/|Content-Length=2[PUT]#ab keep 1"},
    {HTTP1_REQUEST,
     "POST / HTTP/1.1\r\n" CHUNKED "1;a=\"b c\"\r\n \r\n1\r\n\n\r\n0\r\nA: b\r\n\r\n",
     ">/|Transfer-Encoding=chunked[POST]# \n keep 0"},
    {HTTP1_REQUEST, "GET / HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: a\r\n\r\nrest",
     ">/|Connection=Upgrade|Upgrade=a[GET] upgrade 4"},
    {HTTP1_REQUEST,
     "PUT / HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: a\r\nContent-Length: 1\r\n\r\nab",
     ">/|Connection=upgrade|Upgrade=a|Content-Length=1[PUT]#a upgrade 1"},
    {HTTP1_RESPONSE, OK "\r\nto the end", "[200]#to the end close 0"},
    {HTTP1_RESPONSE, "HTTP/1.0 200\nContent-Length: 2\n\nok", "|Content-Length=2[200]#ok close 0"},
    {HTTP1_RESPONSE, "HTTP/1.1 200 OK\n\n", "[200] close 0"},
    {HTTP1_RESPONSE, OK "A: b\r\n c\r\n\r\n", "|A=b c[200] close 0"},
    {HTTP1_RESPONSE, OK CHUNKED "2 \r\nok\r\n0\r\n\r\n",
     "|Transfer-Encoding=chunked[200]#ok keep 0"},
    {HTTP1_RESPONSE, "HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\n" OK "Content-Length: 0\r\n\r\n",
     "|Content-Length=0[200] keep 0"},
    {HTTP1_RESPONSE, "HTTP/1.0 100 Continue\r\n\r\n" OK "\r\nok", "[200]#ok close 0"},
    {HTTP1_RESPONSE, "HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n",
     "|Content-Length=9[304] keep 0"},
    {HTTP1_RESPONSE, "HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: a\r\n\r\nrest",
     "|Connection=Upgrade|Upgrade=a[101] upgrade 4"},
    {HTTP1_HEAD_RESPONSE, OK "Content-Length: 9\r\n\r\n", "|Content-Length=9[200] keep 0"},
    {HTTP1_HEAD_RESPONSE, OK "\r\n", "[200] keep 0"},
    {HTTP1_RESPONSE, OK "Content-Length: 9\r\n\r\nshort", NULL},
    {HTTP1_RESPONSE, OK "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", NULL},
    {HTTP1_RESPONSE, OK "Content-Length: 1\r\n" CHUNKED "0\r\n\r\n", NULL},
    {HTTP1_RESPONSE, OK "A: b\x01\r\n\r\n", NULL},
    {HTTP1_RESPONSE, "SSH-2.0-OpenSSH\r\n", NULL},
};

static void messages_are_read_the_same_in_any_pieces(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(messages); i++) {
        struct str input = str_of(messages[i].input);
        const char *wanted = messages[i].transcript;
        for (size_t piece = 1; piece <= input.n; piece++) {
            buf_auto struct buf text = BUF_INIT;
            enum http1_result result = transcript_write(messages[i].kind, input, piece, &text);
            if (wanted ? !str_is(buf_str(&text), wanted) : result != HTTP1_MALFORMED)
                fail_msg("%s\nin pieces of %zu: result %d, %.*s", input.p, piece, result,
                         STR_ARGS(buf_str(&text)));
        }
    }
}

static enum http1_result parse_repeated(enum http1_kind kind, const char *start,
                                        const char *repeated)
{
    buf_auto struct buf input = BUF_INIT, text = BUF_INIT;
    buf_puts(&input, start);
    size_t limit = kind == HTTP1_REQUEST ? HTTP1_REQUEST_OVERHEAD_MAX : HTTP1_RESPONSE_OVERHEAD_MAX;
    while (input.len < 2 * limit) buf_puts(&input, repeated);
    return transcript_write(kind, buf_str(&input), 4096, &text);
}

static void only_the_body_may_be_endless(void **state)
{
    (void)state;
    static const char *const endless[][2] = {
        {"", "\r\n"},
        {"GET / HTTP/1.1\r\nA:", " "},
        {"POST / HTTP/1.1\r\n" CHUNKED, "0"},
        {"POST / HTTP/1.1\r\n" CHUNKED "1;", "a"},
        {"POST / HTTP/1.1\r\n" CHUNKED "0\r\n", "A: b\r\n"},
    };
    for (size_t i = 0; i < COUNT_OF(endless); i++)
        assert_int_equal(parse_repeated(HTTP1_REQUEST, endless[i][0], endless[i][1]),
                         HTTP1_TOO_LARGE);
    assert_int_equal(parse_repeated(HTTP1_RESPONSE, "", "HTTP/1.1 100 Continue\r\n\r\n"),
                     HTTP1_TOO_LARGE);
    /* Small chunks have more overhead than the limit in total, and fail only for their missing end. */
    assert_int_equal(parse_repeated(HTTP1_RESPONSE, OK CHUNKED, "1\r\na\r\n"), HTTP1_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_read_the_same_in_any_pieces),
        cmocka_unit_test(only_the_body_may_be_endless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
