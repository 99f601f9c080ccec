/* Declarations shared by the files that implement nft.h:
 *
 *   nft_changes.c   encodes set elements as netlink attributes
 *   nft_remember.c  encodes the rule of nft_remember as netlink attributes
 *   nft.c           sends transactions
 *   nft_read.c      lists tables and reads their sets */
#pragma once

#include "node/network/netfilter/nft.h"

#include <libmnl/libmnl.h>

enum { NFT_ANSWER_MAX = 64 * 1024 };
struct nft {
    struct mnl_socket *socket;
    uint32_t sequence;
    int send_space;
    char answer[NFT_ANSWER_MAX];
};
/* Sets `err` from an errno value that the kernel returned, and returns the error code. */
int nft_errno_error(int number, struct error *err);

/* A transaction that is being built, as a sequence of netlink messages. */
struct nft_batch {
    struct buf messages;
    uint32_t sequence; /* The sequence number of the last message. */
};
/* The maximum size of the elements in one message, because a netlink attribute has a 16-bit length. */
enum { NFT_MESSAGE_MAX = 60 * 1024 };

/* Starts a message with `space` bytes for its attributes. The pointer is valid until the next call. Add the attributes,
 * and then call nft_batch_end. */
struct nlmsghdr *nft_batch_begin(struct nft_batch *b, unsigned type, unsigned flags, size_t space);
void nft_batch_end(struct nft_batch *b, const struct nlmsghdr *message);

struct nft_batch nft_batch_new(const struct nft *n);
/* Sends the transaction and frees it. */
int nft_batch_commit(struct nft *n, struct nft_batch *b, struct error *err);

void nft_changes_write(const struct nft_changes *c, const char *table, struct nft_batch *b);
