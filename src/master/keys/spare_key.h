/* Generates an RSA key in the background. That can take a second, for which the core thread must not stop. */
#pragma once

#include "net/tls/key_list.h"

#include <pthread.h>

/* A zeroed spare_key is valid and has no key yet. Only one thread at a time may use it. */
struct spare_key {
    pthread_t thread;
    bool has_thread;
    struct key_list made; /* It belongs to `thread` until that has been joined. */
};

/* Starts to generate the key in the background, unless that has been done already. Do not call it before the store is
 * open, because the store forks while it opens, and its child could inherit a lock that the thread holds. */
void spare_key_prepare(struct spare_key *s);
/* Returns true if no thread is generating the key. */
bool spare_key_is_idle(struct spare_key *s);
/* Moves the key into the empty list `out`, and waits for it or generates it if necessary. */
void spare_key_take(struct spare_key *s, struct key_list *out);
void spare_key_free(struct spare_key *s);
