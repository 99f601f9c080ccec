/* Plays an input as a visit to one port of a server, and checks what holds for every port: all responses are
 * well-formed, each connection ends, and marked data reaches only those who may read it.
 *
 * The bytes of the input are sent as they are, except for words of the form ${WORD}:
 *
 *   ${tls} ${tls NAME}        Opens another connection, with no certificate or one that client.c lists.
 *   ${plain} ${plain NAME}    Does the same, but skips the handshake. It is implied at the beginning.
 *   ${tls-h2} ${plain-h2}     Do the same for HTTP/2, also with a NAME, and send the greeting.
 *   ${raw}                    Opens one on which the input takes the place of the handshake.
 *   ${back}                   Returns to the previous connection.
 *   ${pause}                  Ends a piece, and lets the server read it.
 *   ${wait} ${sleep}          Do the same, and let 35 seconds or 6 minutes pass.
 *   ${leave}                  Closes the connection before the server has read the last piece.
 *   ${many} ... ${end}        Repeats its content 16 times.
 *   ${FILTER} ... ${end}      Encodes its content with a filter that visit.c lists, such as `body`, which puts the
 *                             right Content-Length and the empty line before it.
 *   ${NAME}                   Stands for a value from visit_define, such as a token.
 *
 * A visitor who uses none of the port's credentials is a stranger. If SHOW_RESPONSES is set in the environment,
 * everything that the visitor receives is printed. */
#pragma once

#include "base/str.h"

/* A fuzzer puts these texts into its server's data. No stranger may receive the first, and no visitor the second. */
#define MARK_PRIVATE "zq7private4k2w9x"
#define MARK_SECRET  "Zq3Secret8m5v1jY"

struct port {
    unsigned number;
    bool lacks_tls;
    bool carries_frames; /* It is the port of a link, and not of HTTP. */
    /* The names of the values and certificates that the port accepts, each with a space before and after it. */
    const char *credentials;
    /* The name of a certificate that inputs may not use, because it would let them do everything. It may be NULL. */
    const char *withheld_certificate;
    /* Returns a number that changes with the server's state, which a stranger must not change. It may be NULL. */
    uint64_t (*state)(void);
};

/* Prepares libFuzzer for a server that outlives the inputs. Call it from LLVMFuzzerInitialize. */
void visit_initialize(int *argc, char ***argv);
void visit_define(const char *name, struct str value);
const char *visit_value(const char *name);
void visit_play(const struct port *port, struct str input);
/* Returns whether a visit is being played, and has used no credential so far. */
bool visit_is_by_stranger(void);
/* Aborts if the bytes contain a mark that the visitor may not receive. */
void visit_check_marks(struct str bytes);
