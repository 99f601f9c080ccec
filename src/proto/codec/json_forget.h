#ifndef LOGSHIP_PROTO_CODEC_JSON_FORGET_H
#define LOGSHIP_PROTO_CODEC_JSON_FORGET_H

/* Frees the JSON parser of this thread, whose buffers hold parts of the texts that it has read (base/wipe.h). */
void json_forget(void);

#endif
