#include "node/network/netfilter/nft_load.h"

#include "base/mem.h"

static void load_run(void *arg)
{
    struct nft_load *l = arg;
    l->rc = l->run ? l->run(l) : nft_run(&l->text, &l->err);
    if (!l->rc && !l->run && l->changes) l->rc = nft_commit(l->nft, l->table, l->changes, &l->err);
    uv_async_send(&l->ended);
}

static void on_closed(uv_handle_t *handle)
{
    struct nft_load *l = container_of((uv_async_t *)handle, struct nft_load, ended);
    buf_free(&l->text);
    l->working = false;
    l->done(l);
}

static void on_ended(uv_async_t *ended)
{
    nft_load_wait(container_of(ended, struct nft_load, ended));
    uv_close((uv_handle_t *)ended, on_closed);
}

void nft_load_begin(struct nft_load *l, uv_loop_t *loop)
{
    l->working = true;
    l->joined = false;
    l->err = (struct error){0};
    uv_async_init(loop, &l->ended, on_ended);
    int rc = uv_thread_create(&l->thread, load_run, l);
    if (!rc) return;
    l->joined = true;
    l->rc = error_set(&l->err, E_IO, "cannot start a thread: %s", uv_strerror(rc));
    uv_async_send(&l->ended);
}

void nft_load_wait(struct nft_load *l)
{
    if (!l->working || l->joined) return;
    uv_thread_join(&l->thread);
    l->joined = true;
}
