/* Parses and formats the values of --audit, which select what a master records in addition to changes. These functions
 * do no I/O. */
#pragma once

#include "proto/log/access_record.h"

/* One bit for each value of --audit. The numbers are part of the protocol between masters. */
enum audit_words {
    AUDIT_TOKENS = 1, /* Records the tokens that are issued to anyone other than nodes. */
    AUDIT_NODE_TOKENS = 2,
    /* Records rejected requests with any verb other than get, list and watch. */
    AUDIT_REFUSED_WRITES = 4,
    AUDIT_REFUSED_READS = 8,
    AUDIT_PAST = 16, /* Records who reads earlier states, the log, or a backup. */
    AUDIT_SHELLS = 32,
    AUDIT_PORT_FORWARDS = 64,
    AUDIT_SECRET_READS = 128,
    AUDIT_ALL = 255,
};
/* Parses a value such as "tokens,refused-writes", "none" or "all" into a bit mask. Returns false
 * if a word is unknown. */
MUST_CHECK bool audit_words_parse(const char *text, unsigned *out);
/* Appends the bit mask as a comma-separated list of words. It never writes "all" or "none". */
void audit_words_put(unsigned words, struct buf *out);
unsigned audit_word_of(enum access_type type);
