/* Serves the exec, attach and portforward subresources of pods. */
#pragma once

struct request;

void serve_stream(struct request *r);
