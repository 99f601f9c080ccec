/* Runs the nft program and then commits set elements, on a separate thread. nft takes about 30 ms and large sets take
 * longer, and the event loop must keep answering DNS queries in the meantime. */
#pragma once

#include "node/network/netfilter/nft.h"

#include <uv.h>

struct nft_load {
    struct buf text;
    char table[NFT_NAME_MAX];
    /* The element changes to commit, or NULL. The thread owns `changes` and `nft` until `done` is called. */
    struct nft_changes *changes;
    struct nft *nft;
    /* If this is set, the thread calls it instead of loading `text` and `changes`. */
    int (*run)(struct nft_load *l);
    /* Called on the loop's thread when the load has finished. */
    void (*done)(struct nft_load *l);
    int rc;
    struct error err;
    /* The remaining fields are managed by nft_load.c. */
    bool working, joined;
    uv_thread_t thread;
    uv_async_t ended;
};

/* Starts the load. The caller first sets the fields from `text` to `done`. */
void nft_load_begin(struct nft_load *l, uv_loop_t *loop);
/* Waits for the thread to finish, if one is running. `done` is still called afterwards. */
void nft_load_wait(struct nft_load *l);
