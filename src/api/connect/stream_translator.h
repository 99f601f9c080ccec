/* Translates between a client's WebSocket and SPDY, which every container runtime and kubelet supports. It handles the
 * two WebSocket protocols that runtimes do not support:
 *
 *   v5.channel.k8s.io             For exec and attach. The first byte of each message names its channel, and
 *                                 each channel becomes a SPDY stream. The message {255, channel} closes one.
 *   SPDY/3.1+portforward.k8s.io   For port-forward. The client tunnels SPDY inside WebSocket messages.
 *
 * Bytes are forwarded as they arrive; only a command's final Status is buffered. This code does no I/O. */
#pragma once

#include "api/connect/spdy_frames.h"
#include "net/http_forward/http_forward.h"
#include "net/http_server/websocket_frames.h"

#define PROTOCOL_CHANNELS_V5 "v5.channel.k8s.io"
#define PROTOCOL_TUNNEL      "SPDY/3.1+portforward.k8s.io"

enum stream_channel {
    CHANNEL_STDIN,
    CHANNEL_STDOUT,
    CHANNEL_STDERR,
    CHANNEL_STATUS,
    CHANNEL_RESIZE,
    CHANNEL_COUNT
};

struct stream_options {
    /* The session is a port-forward. The other options apply only to exec and attach. */
    bool tunnel;
    bool input, output, error, tty;
};

struct stream_translator;
struct stream_translator *stream_translator_new(struct stream_options options);
void stream_translator_free(struct stream_translator *t); /* `t` may be NULL. */

/* Handles one event and appends the bytes for each side to `out`. Returns false once the session has ended, after which
 * further calls write nothing. */
bool stream_translate(struct stream_translator *t, enum http_translation_event event,
                      struct str bytes, struct http_translated *out);
