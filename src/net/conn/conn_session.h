/* Details of a connection's socket and TLS session that only links need. */
#pragma once

#include "net/conn/conn.h"

/* Makes an accepted connection send no session ticket. Call it before the handshake. */
void conn_omit_ticket(struct conn *c);
/* Returns whether the connection is open and its session is current (tls_session_is_current). */
bool conn_is_current(const struct conn *c, struct tls_config *tls, int64_t now_s);
int conn_descriptor(const struct conn *c); /* Returns -1 if the socket is closed. */
