/* The translation of v5.channel.k8s.io and of tunneled port-forwards to SPDY. */
#include "api/connect/stream_translator.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define BYTES(literal) ((struct str){literal, sizeof literal - 1})
#define CLOSED         "\x88\x02\x03\xe8"
#define PROTOCOL_ERROR "\x88\x02\x03\xea"

/* With these options, the streams have the ids 1, 3, 5 and 7. */
static const struct stream_options piped = {.input = true, .output = true, .error = true};

struct session {
    struct stream_translator *translator;
    struct http_translated out;
};

static void session_clear(struct session *s)
{
    buf_clear(&s->out.to_client);
    buf_clear(&s->out.to_server);
}

static struct session session_open(struct stream_options options)
{
    struct session s = {.translator = stream_translator_new(options)};
    assert_true(stream_translate(s.translator, TRANSLATE_BEGIN, STR(""), &s.out));
    return s;
}

static void session_close(struct session *s)
{
    stream_translator_free(s->translator);
    buf_free(&s->out.to_client);
    buf_free(&s->out.to_server);
}

/* Forgets the earlier output. */
static bool send_bytes(struct session *s, enum http_translation_event side, struct str bytes)
{
    session_clear(s);
    return stream_translate(s->translator, side, bytes, &s->out);
}

static void put_client_frame(unsigned first_byte, struct str payload, struct buf *out)
{
    static const char mask[] = "\x17\x80\xfe\x01";
    size_t at = out->len;
    websocket_put_header(WEBSOCKET_BINARY, payload.n, out);
    out->data[at] = (char)first_byte;
    out->data[at + 1] = (char)(out->data[at + 1] | 0x80);
    buf_puts(out, mask);
    for (size_t i = 0; i < payload.n; i++) buf_putc(out, (char)(payload.p[i] ^ mask[i % 4]));
}

static bool send_frame(struct session *s, unsigned first_byte, struct str payload)
{
    buf_auto struct buf frame = BUF_INIT;
    put_client_frame(first_byte, payload, &frame);
    return send_bytes(s, TRANSLATE_FROM_CLIENT, buf_str(&frame));
}

static void assert_bytes(const struct buf *actual, struct str expected)
{
    assert_int_equal(actual->len, expected.n);
    if (expected.n) assert_memory_equal(actual->data, expected.p, expected.n);
}

static bool has(const struct buf *bytes, const char *text)
{
    return memmem(bytes->data, bytes->len, text, strlen(text)) != NULL;
}

static void the_streams_of_the_request_are_opened(void **state)
{
    (void)state;
    struct session s = session_open(piped);
    assert_bytes(&s.out.to_client, BYTES("\x82\x01\x01"));
    assert_true(has(&s.out.to_server, "stdin") && has(&s.out.to_server, "stderr"));
    assert_false(has(&s.out.to_server, "resize"));
    session_close(&s);
    s = session_open((struct stream_options){.output = true, .error = true, .tty = true});
    assert_true(has(&s.out.to_server, "stdout") && has(&s.out.to_server, "resize"));
    assert_false(has(&s.out.to_server, "stdin") || has(&s.out.to_server, "stderr"));
    assert_true(send_frame(&s, 0x82, BYTES("\4{}")));
    assert_bytes(&s.out.to_server, BYTES("\0\0\0\5\0\0\0\2{}"));
    session_close(&s);
}

static void closing_stdin_ends_only_that_stream(void **state)
{
    (void)state;
    struct session s = session_open(piped);
    assert_true(send_frame(&s, 0x02, BYTES("\xff")));
    assert_true(send_frame(&s, 0x80, BYTES("\0")));
    assert_bytes(&s.out.to_server, BYTES("\0\0\0\1\1\0\0\0"));
    const struct str dropped[] = {BYTES("\0late"), BYTES("\xff\0"),   BYTES("\1x"),
                                  BYTES("\x09x"),  BYTES("\xff\x09"), BYTES("")};
    for (size_t i = 0; i < COUNT_OF(dropped); i++) {
        assert_true(send_frame(&s, 0x82, dropped[i]));
        assert_int_equal(s.out.to_server.len + s.out.to_client.len, 0);
    }
    assert_true(send_bytes(&s, TRANSLATE_FROM_SERVER, BYTES("\0\0\0\3\0\0\0\2ok")));
    assert_bytes(&s.out.to_client, BYTES("\x82\x03\1ok"));
    session_close(&s);
}

static void input_arrives_whole_however_it_is_cut(void **state)
{
    (void)state;
    buf_auto struct buf message = BUF_INIT, wire = BUF_INIT;
    for (unsigned i = 0; i < 70000; i++) buf_putc(&message, (char)(i * 7));
    put_client_frame(0x02, STR(""), &wire);
    put_client_frame(0x00, (struct str){message.data, 200}, &wire);
    put_client_frame(0x8a, STR("pong"), &wire);
    put_client_frame(0x80, (struct str){message.data + 200, message.len - 200}, &wire);
    for (size_t size = 1; size < 2 * wire.len; size = size * 3 + 1) {
        struct session s = session_open(piped);
        struct spdy_reader reader = {0};
        buf_auto struct buf got = BUF_INIT;
        for (size_t at = 0; at < wire.len; at += size) {
            struct str piece = {wire.data + at, size < wire.len - at ? size : wire.len - at};
            assert_true(send_bytes(&s, TRANSLATE_FROM_CLIENT, piece));
            for (struct str rest = buf_str(&s.out.to_server); rest.n;) {
                struct spdy_event e = spdy_read(&reader, &rest);
                assert_true(e.type == SPDY_GOT_DATA && e.id == 1 && !e.ends_stream);
                buf_append(&got, e.data.p, e.data.n);
            }
        }
        assert_bytes(&got, (struct str){message.data + 1, message.len - 1});
        session_close(&s);
    }
}

static void the_status_comes_last_and_in_one_message(void **state)
{
    (void)state;
    const struct str frames = BYTES("\x80\3\0\2\0\0\0\6\0\0\0\1xx"          /* a reply */
                                    "\0\0\0\7\0\0\0\1{"                     /* the Status */
                                    "\0\0\0\7\1\0\0\1}"                     /* and its end */
                                    "\0\0\0\5\1\0\0\1e"                     /* stderr ends */
                                    "\x80\3\0\3\0\0\0\10\0\0\0\3\0\0\0\5"); /* stdout is reset */
    struct session s = session_open(piped);
    session_clear(&s);
    for (size_t i = 0; i < frames.n; i++)
        assert_int_equal(stream_translate(s.translator, TRANSLATE_FROM_SERVER,
                                          (struct str){frames.p + i, 1}, &s.out),
                         i + 1 < frames.n);
    assert_bytes(&s.out.to_client, BYTES("\x82\2\2e\x82\3\3{}" CLOSED));
    session_close(&s);
}

static void a_broken_server_is_no_success(void **state)
{
    (void)state;
    struct session s = session_open(piped);
    assert_false(send_bytes(&s, TRANSLATE_SERVER_ENDED, STR("")));
    assert_true(has(&s.out.to_client, "\"Failure\"") && has(&s.out.to_client, CLOSED));
    session_close(&s);
    s = session_open(piped);
    assert_false(send_bytes(&s, TRANSLATE_FROM_SERVER, BYTES("\x80\2\0\6\0\0\0\4\0\0\0\2")));
    assert_true(has(&s.out.to_client, "malformed SPDY frame"));
    session_close(&s);
    s = session_open(piped);
    buf_auto struct buf endless = BUF_INIT;
    mem_auto char *zeros = mem_zalloc(2 << 20);
    spdy_put_data(7, (struct str){zeros, 2 << 20}, &endless);
    assert_false(send_bytes(&s, TRANSLATE_FROM_SERVER, buf_str(&endless)));
    assert_true(has(&s.out.to_client, "more than 1 MiB"));
    session_close(&s);
}

static void pings_are_answered_on_both_sides(void **state)
{
    (void)state;
    const struct str own = BYTES("\x80\3\0\6\0\0\0\4\0\0\0\1"),
                     servers = BYTES("\x80\3\0\6\0\0\0\4\0\0\0\2");
    struct session s = session_open(piped);
    assert_true(send_frame(&s, 0x89, STR("hi")));
    assert_bytes(&s.out.to_client, BYTES("\x8a\2hi"));
    assert_bytes(&s.out.to_server, own);
    assert_true(send_bytes(&s, TRANSLATE_FROM_SERVER, own));
    assert_bytes(&s.out.to_server, STR(""));
    assert_true(send_bytes(&s, TRANSLATE_FROM_SERVER, servers));
    assert_bytes(&s.out.to_server, servers);
    session_close(&s);
}

static void the_runtime_is_pinged_only_after_a_long_silence(void **state)
{
    (void)state;
    struct session s = session_open(piped);
    buf_auto struct buf output = BUF_INIT;
    spdy_put_data(3, STR("output"), &output);
    assert_true(send_bytes(&s, TRANSLATE_FROM_SERVER, buf_str(&output)));
    for (int i = 1; i <= 130; i++) {
        assert_true(send_frame(&s, 0x89, STR("hi")));
        assert_bytes(&s.out.to_client, BYTES("\x8a\2hi"));
        assert_int_equal(s.out.to_server.len > 0, i % 61 == 0);
    }
    session_close(&s);
}

static void malformed_frames_of_the_client_end_the_session(void **state)
{
    (void)state;
    const struct str cases[] = {
        BYTES("\x82\x01x"),              /* not masked */
        BYTES("\xc2\x80\0\0\0\0"),       /* a reserved bit */
        BYTES("\x83\x80\0\0\0\0"),       /* an unknown opcode */
        BYTES("\x80\x80\0\0\0\0"),       /* a continuation of nothing */
        BYTES("\x09\x80\0\0\0\0"),       /* a fragmented ping */
        BYTES("\x89\xfe\0\x7e\0\0\0\0"), /* a long ping */
        BYTES("\x82\x81\0\0\0\0\xff"),   /* a close signal without a channel */
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct session s = session_open(piped);
        assert_false(send_bytes(&s, TRANSLATE_FROM_CLIENT, cases[i]));
        assert_bytes(&s.out.to_client, BYTES(PROTOCOL_ERROR));
        session_close(&s);
    }
}

static void a_tunnel_adds_and_removes_only_frames(void **state)
{
    (void)state;
    struct session s = session_open((struct stream_options){.tunnel = true});
    assert_int_equal(s.out.to_server.len + s.out.to_client.len, 0);
    assert_true(send_frame(&s, 0x82, BYTES("\xff\0")));
    assert_bytes(&s.out.to_server, BYTES("\xff\0"));
    assert_true(send_frame(&s, 0x89, STR("")));
    assert_bytes(&s.out.to_server, STR(""));
    assert_true(send_bytes(&s, TRANSLATE_FROM_SERVER, STR("xyz")));
    assert_bytes(&s.out.to_client, BYTES("\x82\3xyz"));
    assert_false(send_frame(&s, 0x88, STR("")));
    assert_bytes(&s.out.to_client, BYTES(CLOSED));
    session_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_streams_of_the_request_are_opened),
        cmocka_unit_test(closing_stdin_ends_only_that_stream),
        cmocka_unit_test(input_arrives_whole_however_it_is_cut),
        cmocka_unit_test(the_status_comes_last_and_in_one_message),
        cmocka_unit_test(a_broken_server_is_no_success),
        cmocka_unit_test(pings_are_answered_on_both_sides),
        cmocka_unit_test(the_runtime_is_pinged_only_after_a_long_silence),
        cmocka_unit_test(malformed_frames_of_the_client_end_the_session),
        cmocka_unit_test(a_tunnel_adds_and_removes_only_frames),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
