/* Serves the exec, attach and portforward subresources of pods. */
#ifndef LOGSHIP_API_CONNECT_STREAM_H
#define LOGSHIP_API_CONNECT_STREAM_H

struct request;

void serve_stream(struct request *r);

#endif
