#include "master/keys/spare_key.h"

#include "base/trace.h"

#include <signal.h>

static void *spare_key_generate(void *made)
{
    key_list_make_key(made, KEY_RSA);
    return NULL;
}

static void spare_key_wait(struct spare_key *s)
{
    if (s->has_thread) pthread_join(s->thread, NULL);
    s->has_thread = false;
}

void spare_key_prepare(struct spare_key *s)
{
    if (s->has_thread || s->made.key_count) return;
    trace_info("core", "generating the administrator's next private key");
    /* The new thread blocks all signals, because the core thread handles them. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    s->has_thread = pthread_create(&s->thread, NULL, spare_key_generate, &s->made) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

bool spare_key_is_idle(struct spare_key *s)
{
    if (s->has_thread && pthread_tryjoin_np(s->thread, NULL) == 0) s->has_thread = false;
    return !s->has_thread;
}

void spare_key_take(struct spare_key *s, struct key_list *out)
{
    spare_key_wait(s);
    if (!s->made.key_count) spare_key_generate(&s->made);
    *out = s->made;
    s->made = (struct key_list){0};
}

void spare_key_free(struct spare_key *s)
{
    spare_key_wait(s);
    key_list_free(&s->made);
}
