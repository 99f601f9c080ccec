/* The words of --audit: what a master records beside changes. Pure. */
#ifndef LOGSHIP_PROTO_LOG_AUDIT_WORDS_H
#define LOGSHIP_PROTO_LOG_AUDIT_WORDS_H

#include "proto/log/access_record.h"

/* Masters tell each other these numbers. */
enum audit_words {
    AUDIT_TOKENS = 1, /* issued to everybody but nodes */
    AUDIT_NODE_TOKENS = 2,
    AUDIT_REFUSED_WRITES = 4, /* everything but get, list and watch */
    AUDIT_REFUSED_READS = 8,
    AUDIT_PAST = 16, /* who reads earlier states, the log, or a backup */
    AUDIT_SHELLS = 32,
    AUDIT_PORT_FORWARDS = 64,
    AUDIT_SECRET_READS = 128,
    AUDIT_ALL = 255,
    AUDIT_DEFAULT = AUDIT_TOKENS | AUDIT_REFUSED_WRITES | AUDIT_PAST,
};
/* "tokens,refused-writes", "none", "all"; NULL: the default. False: a word is unknown. */
bool audit_words_parse(const char *text, unsigned *out);
void audit_words_put(unsigned words, struct buf *out); /* the other way, without "all" and "none" */
unsigned audit_word_of(enum access_type type);

#endif
