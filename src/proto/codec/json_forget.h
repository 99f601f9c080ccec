#ifndef LOGSHIP_PROTO_CODEC_JSON_FORGET_H
#define LOGSHIP_PROTO_CODEC_JSON_FORGET_H

/* Frees this thread's JSON parser. Its buffers still hold parts of the texts that it has parsed, which must leave
 * memory after an erasure (base/wipe.h). */
void json_forget(void);

#endif
