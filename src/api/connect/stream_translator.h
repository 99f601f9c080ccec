/* Translates between a client's WebSocket and SPDY, which every container runtime and every kubelet
 * speaks, for the two WebSocket protocols that runtimes do not know:
 *
 *   v5.channel.k8s.io             exec and attach. The first byte of each message names its channel, and each
 *                                 channel becomes a stream of SPDY. The message {255, channel} closes one.
 *   SPDY/3.1+portforward.k8s.io   port-forward. The client speaks SPDY itself, inside of messages.
 *
 * Bytes are passed on as they arrive; only the final Status of a command is held back. Pure. */
#ifndef LOGSHIP_API_CONNECT_STREAM_TRANSLATOR_H
#define LOGSHIP_API_CONNECT_STREAM_TRANSLATOR_H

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
    bool tunnel; /* port-forward; the other options are those of exec and attach */
    bool input, output, error, tty;
};

struct stream_translator;
struct stream_translator *stream_translator_new(struct stream_options options);
void stream_translator_free(struct stream_translator *t); /* may be NULL */

/* Returns false when the session is over. Later calls then write nothing. */
bool stream_translate(struct stream_translator *t, enum http_translation_event event,
                      struct str bytes, struct http_translated *out);

#endif
