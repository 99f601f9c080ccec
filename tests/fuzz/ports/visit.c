#include "visit.h"

#include "client.h"
#include "machine.h"
#include "responses.h"

#include "base/intern.h"
#include "base/mem.h"
#include "net/tls/base64url.h"
#include "proto/codec/json.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>

enum {
    VALUES_MAX = 32,
    CLIENTS_MAX = 4,
    REPEATS = 16,
    /* These limits keep a visit short. Whatever exceeds them is left out. */
    DEPTH_MAX = 4,
    WORDS_MAX = 400,
    WAITS_MAX = 3,
    HANDSHAKES_MAX = 1,
    BYTES_MAX = 128 * 1024,
    /* The time between two visits refills the servers' rate limits. */
    BETWEEN_VISITS_MS = 1000,
    WAIT_MS = 35 * 1000,
    SLEEP_MS = 6 * 60 * 1000,
    /* Interned strings are never freed. All strangers together may cause only the few constants among them. */
    STRANGERS_STRINGS_MAX = 16,
};

static struct value {
    const char *name;
    struct str text;
} values[VALUES_MAX];
static unsigned value_count;

static struct visit {
    const struct port *port; /* It is NULL between visits. */
    struct client clients[CLIENTS_MAX], *client;
    bool is_unchecked[CLIENTS_MAX]; /* The client has left early, or it receives raw TLS. */
    unsigned client_count, words, waits, handshakes, depth;
    uint32_t stream; /* The last stream of HTTP/2. */
    struct buf piece, sent;
    bool has_credential;
    uint64_t state;
    size_t strings;
} visit;

/* Two defaults of libFuzzer would take most of the time. It searches the heap for leaks after each input that fills a
 * cache, although the search at the exit finds them too. And its entropic schedule scans a list for each of the
 * thousands of edges that one input reaches. */
void visit_initialize(int *argc, char ***argv)
{
    static char *const flags[] = {"-detect_leaks=0", "-entropic=0"};
    static char **arguments;
    arguments = mem_zalloc((size_t)(*argc + 1) * sizeof *arguments + sizeof flags);
    arguments[0] = **argv;
    memcpy(arguments + 1, flags, sizeof flags);
    memcpy(arguments + 1 + COUNT_OF(flags), *argv + 1, (size_t)(*argc - 1) * sizeof *arguments);
    *argv = arguments;
    *argc += (int)COUNT_OF(flags);
    client_make_authority();
}

void visit_define(const char *name, struct str value)
{
    if (value_count == VALUES_MAX) machine_fail("there are too many values");
    values[value_count++] = (struct value){name, {mem_strndup(value.p, value.n), value.n}};
}

const char *visit_value(const char *name)
{
    for (const struct value *v = values; v < values + value_count; v++)
        if (!strcmp(v->name, name)) return v->text.p;
    machine_fail("there is no value %s", name);
}

/* --- Checks --- */

/* libFuzzer would learn the wanted text from a call of memmem or memcmp. */
static bool contains(struct str bytes, struct str wanted)
{
    for (const char *p = bytes.p, *end = bytes.n ? p + bytes.n : p;
         (size_t)(end - p) >= wanted.n && (p = memchr(p, *wanted.p, (size_t)(end - p))); p++) {
        size_t same = 1;
        while (same < wanted.n && p + same < end && p[same] == wanted.p[same]) same++;
        if (same == wanted.n) return true;
    }
    return false;
}

static bool is_credential(struct str name)
{
    mem_auto char *word = mem_printf(" %.*s ", STR_ARGS(name));
    return contains(str_of(visit.port->credentials), str_of(word));
}

bool visit_is_by_stranger(void)
{
    return visit.port && !visit.has_credential;
}

/* An error message may quote a request, so a mark that the visitor has sent proves nothing. */
static void check_mark(struct str bytes, struct str mark)
{
    if (contains(bytes, mark) && !contains(buf_str(&visit.sent), mark))
        machine_fail("the visitor has received the mark %s", mark.p);
}

void visit_check_marks(struct str bytes)
{
    check_mark(bytes, STR(MARK_SECRET));
    if (!visit_is_by_stranger()) return;
    check_mark(bytes, STR(MARK_PRIVATE));
    check_mark(bytes, STR("PRIVATE KEY"));
}

static void state_note(void)
{
    visit.state = visit.port->state ? visit.port->state() : 0;
    visit.strings = istr_count();
}

/* While the clock stands still, only the visitor can cause a change. */
static void state_check(void)
{
    static size_t strangers_strings;
    if (visit.has_credential) return;
    if (visit.port->state && visit.port->state() != visit.state)
        machine_fail("a stranger has changed the server's state");
    if (istr_count() > visit.strings) strangers_strings += istr_count() - visit.strings;
    if (strangers_strings > STRANGERS_STRINGS_MAX)
        machine_fail("strangers make the server keep strings forever");
}

static void time_passes(unsigned ms)
{
    state_check();
    machine_wait(ms);
    for (unsigned i = 0; i < visit.client_count; i++) client_receive(&visit.clients[i]);
    state_note();
}

static void client_check(const struct client *c, bool is_unchecked)
{
    struct str received = buf_str(&c->received);
    visit_check_marks(received);
    if (is_unchecked) return;
    if (visit.port->carries_frames)
        responses_check_frames(received);
    else if (c->speaks_http2)
        responses_check_http2(received);
    else
        responses_check_http1(received, contains(buf_str(&visit.sent), STR("HEAD")));
}

/* --- Actions --- */

static void client_add(enum client_way way, struct str certificate, bool asks_for_http2)
{
    static const char greeting[] = NGHTTP2_CLIENT_MAGIC "\0\0\0\4\0\0\0\0\0";
    const struct port *port = visit.port;
    struct client *c = &visit.clients[visit.client_count];
    if (visit.client_count == CLIENTS_MAX ||
        (port->withheld_certificate && str_is(certificate, port->withheld_certificate)) ||
        (way == CLIENT_TLS && visit.handshakes++ >= HANDSHAKES_MAX) ||
        !client_connect(c, port->number, port->lacks_tls ? CLIENT_RAW : way, certificate,
                        asks_for_http2))
        return;
    visit.has_credential |= is_credential(certificate);
    visit.is_unchecked[visit.client_count++] = way == CLIENT_RAW && !port->lacks_tls;
    visit.client = c;
    if (c->speaks_http2) client_send(c, (struct str){greeting, sizeof greeting - 1});
}

/* Returns the next piece, and makes sure that it has a connection. */
static struct str piece_take(void)
{
    size_t before = visit.sent.len, room = BYTES_MAX - before;
    if (!visit.piece.len) return (struct str){0};
    if (!visit.client) client_add(CLIENT_PLAIN, STR(""), false);
    buf_append(&visit.sent, visit.piece.data, visit.piece.len < room ? visit.piece.len : room);
    buf_clear(&visit.piece);
    return (struct str){visit.sent.data + before, visit.sent.len - before};
}

static void act_pause(void)
{
    struct str piece = piece_take();
    if (!piece.n) return;
    client_send(visit.client, piece);
    client_receive(visit.client);
}

static void act_back(void)
{
    act_pause();
    if (visit.client && visit.client != visit.clients) visit.client--;
}

static void act_wait(void)
{
    act_pause();
    if (visit.waits++ < WAITS_MAX) time_passes(WAIT_MS);
}

static void act_sleep(void)
{
    act_pause();
    if (visit.waits++ < WAITS_MAX) time_passes(SLEEP_MS);
}

static void act_leave(void)
{
    struct str piece = piece_take();
    if (!visit.client) return;
    visit.is_unchecked[visit.client - visit.clients] = true;
    client_send(visit.client, piece);
    client_close(visit.client);
}

/* --- Filters --- */

static void put_number(struct buf *out, size_t number, unsigned bytes)
{
    while (bytes--) buf_putc(out, (char)(number >> 8 * bytes));
}

static void put_body(struct str content, struct buf *out)
{
    buf_printf(out, "Content-Length: %zu\r\n\r\n", content.n);
    buf_append(out, content.p, content.n);
}

static void put_base64(struct str content, struct buf *out)
{
    if (content.n) base64url_encode(content.p, content.n, out);
}

static void put_frame(struct str content, struct buf *out)
{
    put_number(out, content.n, 4);
    buf_append(out, content.p, content.n);
}

/* Converts JSON to msgpack. Other content stays as it is. */
static void put_packed(struct str content, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT;
    if (content.n && !json_parse(content.p, content.n, &packed, NULL)) content = buf_str(&packed);
    buf_append(out, content.p, content.n);
}

static void put_h2_frame(unsigned type, unsigned flags, struct str payload, struct buf *out)
{
    put_number(out, payload.n, 3);
    put_number(out, type << 8 | flags, 2);
    put_number(out, visit.stream, 4);
    buf_append(out, payload.p, payload.n);
}

/* RFC 7541, section 5.2, describes this encoding. */
static void put_hpack_string(struct str text, struct buf *out)
{
    enum { PREFIX_MAX = 127, MORE = 128 };
    size_t n = text.n;
    if (n >= PREFIX_MAX) {
        buf_putc(out, PREFIX_MAX);
        for (n -= PREFIX_MAX; n >= MORE; n /= MORE) buf_putc(out, (char)(n % MORE + MORE));
    }
    buf_putc(out, (char)n);
    buf_append(out, text.p, text.n);
}

/* Begins the next stream. Each line has the form "NAME VALUE". */
static void put_h2_stream(struct str lines, unsigned flags, struct buf *out)
{
    buf_auto struct buf block = BUF_INIT;
    for (struct str value, name; str_split(&lines, '\n', &value);) {
        str_split(&value, ' ', &name);
        buf_putc(&block, 0);
        put_hpack_string(name, &block);
        put_hpack_string(value, &block);
    }
    visit.stream += visit.stream ? 2 : 1;
    put_h2_frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | flags, buf_str(&block), out);
}

static void put_h2_request(struct str lines, struct buf *out)
{
    put_h2_stream(lines, NGHTTP2_FLAG_END_STREAM, out);
}

static void put_h2_headers(struct str lines, struct buf *out)
{
    put_h2_stream(lines, 0, out);
}

static void put_h2_body(struct str content, struct buf *out)
{
    put_h2_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, content, out);
}

/* --- Words --- */

static const struct word {
    const char *name;
    void (*act)(void);
    void (*filter)(struct str content, struct buf *out);
    /* A word that neither acts nor filters opens a connection. */
    enum client_way way;
    bool asks_for_http2;
} words[] = {
    {.name = "plain", .way = CLIENT_PLAIN},
    {.name = "plain-h2", .way = CLIENT_PLAIN, .asks_for_http2 = true},
    {.name = "tls", .way = CLIENT_TLS},
    {.name = "tls-h2", .way = CLIENT_TLS, .asks_for_http2 = true},
    {.name = "raw", .way = CLIENT_RAW},
    {.name = "back", .act = act_back},
    {.name = "pause", .act = act_pause},
    {.name = "wait", .act = act_wait},
    {.name = "sleep", .act = act_sleep},
    {.name = "leave", .act = act_leave},
    {.name = "body", .filter = put_body},
    {.name = "base64", .filter = put_base64},
    {.name = "frame", .filter = put_frame},
    {.name = "packed", .filter = put_packed},
    {.name = "h2-request", .filter = put_h2_request},
    {.name = "h2-headers", .filter = put_h2_headers},
    {.name = "h2-body", .filter = put_h2_body},
};

static struct str expand(struct str text, struct buf *out);

/* Carries out one word. `rest` is the input after it, and the result is what is left of that. */
static struct str expand_word(struct str word, struct str rest, struct buf *out)
{
    buf_auto struct buf content = BUF_INIT;
    struct str name, argument = word;
    str_split(&argument, ' ', &name);
    if (str_is(word, "many")) {
        for (unsigned i = 1; i < REPEATS && visit.words < WORDS_MAX; i++, visit.words++)
            expand(rest, out);
        return expand(rest, out);
    }
    for (const struct word *w = words; w < words + COUNT_OF(words); w++) {
        if (!str_is(name, w->name)) continue;
        if (w->act) {
            w->act();
        } else if (!w->filter) {
            act_pause();
            client_add(w->way, argument, w->asks_for_http2);
        } else {
            rest = expand(rest, &content);
            w->filter(buf_str(&content), out);
        }
    }
    for (const struct value *v = values; v < values + value_count; v++) {
        if (!str_is(word, v->name)) continue;
        visit.has_credential |= is_credential(word);
        buf_append(out, v->text.p, v->text.n);
    }
    return rest;
}

/* Appends the text up to the matching ${end}, and returns what follows that. */
static struct str expand(struct str text, struct buf *out)
{
    visit.depth++;
    while (text.n && visit.depth <= DEPTH_MAX && out->len < BYTES_MAX) {
        const char *mark = memmem(text.p, text.n, "${", 2), *end = text.p + text.n;
        buf_append(out, text.p, (size_t)((mark ? mark : end) - text.p));
        struct str word = {0};
        text = mark ? (struct str){mark + 2, (size_t)(end - mark - 2)} : (struct str){0};
        if (!str_split(&text, '}', &word) || str_is(word, "end")) break;
        if (visit.words++ < WORDS_MAX) text = expand_word(word, text, out);
    }
    visit.depth--;
    return text;
}

/* --- The visit --- */

/* A request may still be waiting, for example for an issuer's keys, but no timeout is longer than these steps. */
static void await_end(struct client *c)
{
    static const unsigned steps_ms[] = {BETWEEN_VISITS_MS, WAIT_MS, WAIT_MS, SLEEP_MS, SLEEP_MS};
    client_finish(c);
    for (size_t i = 0; i < COUNT_OF(steps_ms) && !c->has_ended; i++) time_passes(steps_ms[i]);
    if (!c->has_ended) machine_fail("the server keeps a connection that its client has finished");
}

void visit_play(const struct port *port, struct str input)
{
    visit = (struct visit){.port = port};
    /* libFuzzer may have learned a credential from one of the server's comparisons. */
    for (const struct value *v = values; v < values + value_count; v++)
        if (contains(input, v->text) && is_credential(str_of(v->name))) visit.has_credential = true;
    state_note();
    while (input.n && visit.piece.len < BYTES_MAX) input = expand(input, &visit.piece);
    act_pause();
    for (unsigned i = 0; i < visit.client_count; i++) await_end(&visit.clients[i]);
    for (unsigned i = 0; i < visit.client_count; i++) {
        struct client *c = &visit.clients[i];
        if (c->received.len && getenv("SHOW_RESPONSES"))
            (void)fwrite(c->received.data, 1, c->received.len, stderr);
        client_close(c);
        client_check(c, visit.is_unchecked[i]);
        buf_free(&c->received);
    }
    state_check();
    buf_free(&visit.piece);
    buf_free(&visit.sent);
    visit = (struct visit){0};
    machine_wait(BETWEEN_VISITS_MS);
}
