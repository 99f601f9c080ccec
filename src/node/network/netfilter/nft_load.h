/* Text for the program nft, and elements for the sets of its table, on a thread of their own: nft takes
 * some 30 ms, large sets take longer, and the loop has names to resolve meanwhile. */
#ifndef LOGSHIP_NODE_NETWORK_NETFILTER_NFT_LOAD_H
#define LOGSHIP_NODE_NETWORK_NETFILTER_NFT_LOAD_H

#include "node/network/netfilter/nft.h"

#include <uv.h>

struct nft_load {
    struct buf text;
    char table[NFT_NAME_MAX];
    struct nft_changes *changes; /* NULL: none. These and `nft` are the thread's until `done` */
    struct nft *nft;
    int (*run)(
        struct nft_load *l); /* if set, the thread calls this instead of loading text and changes */
    void (*done)(struct nft_load *l); /* on the loop's thread */
    int rc;
    struct error err;
    /* Its own: */
    bool working, joined;
    uv_thread_t thread;
    uv_async_t ended;
};

/* All members above "its own" but rc and err are set. */
void nft_load_begin(struct nft_load *l, uv_loop_t *loop);
/* Waits until the thread has ended, if there is one; `done` still follows. */
void nft_load_wait(struct nft_load *l);

#endif
