#include "api/connect/stream_translator.h"

#include "base/mem.h"
#include "proto/record/record.h"

enum {
    CLOSE_SIGNAL = 255, /* Sent in place of a channel number to close a channel. */
    STATUS_MAX = 1024 * 1024,
    CLIENT_PING_ID = 1,
    /* kubectl pings every five seconds, so this passes a ping on to the runtime every five minutes. */
    PINGS_SKIPPED = 60,
};

struct stream_translator {
    struct stream_options options;
    struct websocket_reader client;
    struct spdy_reader server;
    struct buf unmasked;
    /* The SPDY stream of each channel, or 0 if the channel is unused or closed. */
    uint32_t stream_ids[CHANNEL_COUNT];
    /* The first two bytes of the client's current message, and the message's length so far. */
    unsigned char message_start[2];
    uint64_t message_length;
    struct buf status;      /* The bytes that the server has sent on CHANNEL_STATUS. */
    unsigned pings_to_skip; /* The number of client pings that are not passed on to the runtime. */
    bool ended;
};

struct stream_translator *stream_translator_new(struct stream_options options)
{
    struct stream_translator *t = mem_new(struct stream_translator);
    t->options = options;
    return t;
}

void stream_translator_free(struct stream_translator *t)
{
    if (!t) return;
    buf_free(&t->unmasked);
    buf_free(&t->status);
    mem_free(t);
}

static void put_message(enum stream_channel channel, struct str data, struct buf *out)
{
    websocket_put_header(WEBSOCKET_BINARY, 1 + data.n, out);
    buf_putc(out, (char)channel);
    buf_append(out, data.p, data.n);
}

static void close_websocket(struct stream_translator *t, int code, struct http_translated *out)
{
    websocket_put_close(code, &out->to_client);
    t->ended = true;
}

static void end_command(struct stream_translator *t, struct str status, struct http_translated *out)
{
    put_message(CHANNEL_STATUS, status, &out->to_client);
    close_websocket(t, WEBSOCKET_CLOSE_NORMAL, out);
}

static void fail_command(struct stream_translator *t, const char *why, struct http_translated *out)
{
    buf_auto struct buf status = BUF_INIT;
    record_write_json(&status,
                      RECORD(FIELD_MAP("metadata", FIELD_NONE), FIELD_TEXT("status", "Failure"),
                             FIELD_TEXT("message", why), FIELD_TEXT("reason", "InternalError"),
                             FIELD_INT("code", 500)));
    end_command(t, buf_str(&status), out);
}

/* The runtime starts the command once exactly the streams that the request announced are open. A terminal has no
 * separate stderr. The initial empty message tells the client that it is connected. */
static void open_streams(struct stream_translator *t, struct http_translated *out)
{
    static const char *const types[CHANNEL_COUNT] = {"stdin", "stdout", "stderr", "error",
                                                     "resize"};
    const struct stream_options *o = &t->options;
    const bool used[CHANNEL_COUNT] = {o->input, o->output, o->error && !o->tty, true, o->tty};
    uint32_t id = 1;
    for (unsigned i = 0; i < CHANNEL_COUNT; i++) {
        if (!used[i]) continue;
        spdy_put_open(id, STR("streamtype"), str_of(types[i]), &out->to_server);
        t->stream_ids[i] = id;
        id += 2;
    }
    enum stream_channel first = o->output  ? CHANNEL_STDOUT
                                : o->error ? CHANNEL_STDERR
                                           : CHANNEL_STATUS;
    put_message(first, STR(""), &out->to_client);
}

/* --- from the client --- */

/* Returns the SPDY stream for the client's data on this channel, or 0 if there is none. As in Kubernetes, messages on
 * channels other than stdin and resize are dropped. */
static uint32_t input_stream(const struct stream_translator *t, unsigned channel)
{
    return channel == CHANNEL_STDIN || channel == CHANNEL_RESIZE ? t->stream_ids[channel] : 0;
}

static void close_channel(struct stream_translator *t, struct http_translated *out)
{
    unsigned channel = t->message_start[1];
    if (t->message_length != sizeof t->message_start) {
        close_websocket(t, WEBSOCKET_CLOSE_PROTOCOL_ERROR, out);
    } else if (input_stream(t, channel)) {
        spdy_put_end(t->stream_ids[channel], &out->to_server);
        t->stream_ids[channel] = 0;
    }
}

static void pass_message_part(struct stream_translator *t, const struct websocket_event *part,
                              struct http_translated *out)
{
    struct str data = part->payload;
    for (size_t i = 0; i < data.n && t->message_length + i < sizeof t->message_start; i++)
        t->message_start[t->message_length + i] = (unsigned char)data.p[i];
    if (data.n && !t->message_length) data = (struct str){data.p + 1, data.n - 1};
    t->message_length += part->payload.n;
    if (!t->message_length) return;
    uint32_t id = input_stream(t, t->message_start[0]);
    if (id) spdy_put_data(id, data, &out->to_server);
    if (!part->ends_message) return;
    if (t->message_start[0] == CLOSE_SIGNAL) close_channel(t, out);
    t->message_length = 0;
}

/* Answers the client's ping. For exec and attach, it also pings the runtime, which closes idle connections.
 *
 * That happens only after a long silence. A runtime closes its socket when the command ends, and a ping that arrives
 * later makes its kernel reset the connection and drop the output that a slow network has not carried away yet. */
static void answer_ping(struct stream_translator *t, struct str payload,
                        struct http_translated *out)
{
    websocket_put_frame(WEBSOCKET_PONG, payload, &out->to_client);
    if (t->pings_to_skip) {
        t->pings_to_skip--;
    } else if (!t->options.tunnel) {
        spdy_put_ping(CLIENT_PING_ID, &out->to_server);
        t->pings_to_skip = PINGS_SKIPPED;
    }
}

static void from_client(struct stream_translator *t, struct str bytes, struct http_translated *out)
{
    while (bytes.n && !t->ended) {
        struct websocket_event e = websocket_read(&t->client, &bytes, &t->unmasked);
        if (e.type == WEBSOCKET_GOT_DATA && t->options.tunnel)
            buf_append(&out->to_server, e.payload.p, e.payload.n);
        else if (e.type == WEBSOCKET_GOT_DATA)
            pass_message_part(t, &e, out);
        else if (e.type == WEBSOCKET_GOT_PING)
            answer_ping(t, e.payload, out);
        else if (e.type == WEBSOCKET_GOT_CLOSE)
            close_websocket(t, e.close_code, out);
        else if (e.type == WEBSOCKET_MALFORMED)
            close_websocket(t, WEBSOCKET_CLOSE_PROTOCOL_ERROR, out);
    }
}

/* --- from the server --- */

/* The Status is sent last and as one message, because clients stop reading when they receive it. If the runtime sent
 * none, a failure is reported, because clients would otherwise assume success. */
static void server_ended(struct stream_translator *t, struct http_translated *out)
{
    if (t->options.tunnel)
        close_websocket(t, WEBSOCKET_CLOSE_NORMAL, out);
    else if (t->status.len)
        end_command(t, buf_str(&t->status), out);
    else
        fail_command(t, "the connection to the container ended before the command's result arrived",
                     out);
}

static void pass_stream_event(struct stream_translator *t, const struct spdy_event *e,
                              struct http_translated *out)
{
    enum stream_channel channel = CHANNEL_STDOUT;
    while (channel <= CHANNEL_STATUS && t->stream_ids[channel] != e->id) channel++;
    if (channel > CHANNEL_STATUS || !e->id) return;
    t->pings_to_skip = PINGS_SKIPPED;
    if (channel == CHANNEL_STATUS && t->status.len + e->data.n > STATUS_MAX) {
        fail_command(t, "the container runtime sent a result of more than 1 MiB", out);
        return;
    }
    if (e->data.n && channel == CHANNEL_STATUS)
        buf_append(&t->status, e->data.p, e->data.n);
    else if (e->data.n)
        put_message(channel, e->data, &out->to_client);
    if (e->ends_stream || e->type == SPDY_GOT_RESET) t->stream_ids[channel] = 0;
    const uint32_t *ids = t->stream_ids;
    if (!ids[CHANNEL_STDOUT] && !ids[CHANNEL_STDERR] && !ids[CHANNEL_STATUS]) server_ended(t, out);
}

static void from_server(struct stream_translator *t, struct str bytes, struct http_translated *out)
{
    if (t->options.tunnel) {
        websocket_put_frame(WEBSOCKET_BINARY, bytes, &out->to_client);
        return;
    }
    while (bytes.n && !t->ended) {
        struct spdy_event e = spdy_read(&t->server, &bytes);
        if (e.type == SPDY_GOT_DATA || e.type == SPDY_GOT_RESET)
            pass_stream_event(t, &e, out);
        else if (e.type == SPDY_GOT_PING && e.id % 2 == 0)
            spdy_put_ping(e.id, &out->to_server);
        else if (e.type == SPDY_MALFORMED)
            fail_command(t, "the container runtime sent a malformed SPDY frame", out);
    }
}

bool stream_translate(struct stream_translator *t, enum http_translation_event event,
                      struct str bytes, struct http_translated *out)
{
    if (t->ended) return false;
    switch (event) {
    case TRANSLATE_BEGIN:
        if (!t->options.tunnel) open_streams(t, out);
        break;
    case TRANSLATE_FROM_CLIENT:
        from_client(t, bytes, out);
        break;
    case TRANSLATE_FROM_SERVER:
        from_server(t, bytes, out);
        break;
    case TRANSLATE_SERVER_ENDED:
        server_ended(t, out);
        break;
    }
    return !t->ended;
}
