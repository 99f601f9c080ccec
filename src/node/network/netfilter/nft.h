/* An interface to nftables, the kernel's packet filter. Elements of sets and maps are changed directly through netlink,
 * which takes microseconds, whereas the nft program would first read the whole table. Chains and rules are passed as
 * text to the nft program (nft_run).
 *
 * A transaction (nft_commit) is atomic. The netlink calls block, but only while the kernel is processing them. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/scalar/address.h"

enum { NFT_BYTES_MAX = 48, NFT_NAME_MAX = 48 };

/* A key or value in the kernel's format, in which the fields are concatenated and each is padded to 4 bytes. */
struct nft_bytes {
    uint8_t n;
    uint8_t at[NFT_BYTES_MAX];
};
void nft_put_ip(struct nft_bytes *b, struct ip ip);
void nft_put_protocol(struct nft_bytes *b, uint8_t protocol);
void nft_put_port(struct nft_bytes *b, uint16_t port);
/* Appends a number in host byte order, as `numgen` and packet marks use. */
void nft_put_number(struct nft_bytes *b, uint32_t n);

enum nft_verdict { NFT_NO_VERDICT, NFT_TO_CHAIN, NFT_JUMP_TO_CHAIN, NFT_TO_DROP, NFT_TO_ACCEPT };

struct nft_element {
    struct nft_bytes key;
    /* The last key of the range in a set of ranges. It is empty for other sets. */
    struct nft_bytes last;
    struct nft_bytes value;   /* The element's value, in a map of values. */
    enum nft_verdict verdict; /* The element's verdict, in a verdict map. */
    char chain[NFT_NAME_MAX];
    /* The element's timeout and remaining lifetime, or 0 if the set's elements do not expire. */
    uint64_t timeout_ms, left_ms;
};

enum nft_set_form {
    NFT_PLAIN,
    NFT_RANGES,        /* A set with `flags interval` and a single-field key. */
    NFT_JOINED_RANGES, /* A set with `flags interval` and a concatenated key. */
};
struct nft_set {
    const char *name;
    enum nft_set_form form;
};

/* Element changes that have not been sent to the kernel yet. Within a transaction, all removals are applied before all
 * additions, regardless of the order in which they were queued. */
struct nft_changes;
/* Returns an empty list of changes. `sets` is borrowed, and nft_add and nft_remove refer to a set by its index
 * there. */
struct nft_changes *nft_changes_new(const struct nft_set *sets, unsigned count);
void nft_changes_free(struct nft_changes *c);
void nft_add(struct nft_changes *c, unsigned set, const struct nft_element *e);
void nft_remove(struct nft_changes *c, unsigned set, const struct nft_element *e);
/* Returns the size of the queued changes in bytes, which is 0 if there are none. */
size_t nft_changes_size(const struct nft_changes *c);
void nft_changes_clear(struct nft_changes *c);

struct nft;
int nft_open(struct nft **out, struct error *err);
void nft_close(struct nft *n);
/* Applies the changes in one transaction, and clears them even on failure. Returns E_NOTFOUND if the table, a set, a
 * chain or an element to be removed does not exist. */
int nft_commit(struct nft *n, const char *table, struct nft_changes *c, struct error *err);

/* Appends the names of all `inet` tables that start with the prefix, separated by spaces. */
int nft_tables(struct nft *n, const char *prefix, struct buf *names, struct error *err);
/* Reads the number that every transaction of any program increments. */
int nft_generation(struct nft *n, uint32_t *out, struct error *err);
/* Writes a table name that starts with the prefix and is not among `names`. */
void nft_new_name(const char *prefix, const struct buf *names, char out[NFT_NAME_MAX]);
/* In one transaction, activates `table`, which was created with `flags dormant`, and deletes the tables whose
 * space-separated names are in `old`. If `table` is NULL, it only deletes. */
int nft_replace_tables(struct nft *n, const char *table, struct str old, struct error *err);
int nft_remove_tables(struct nft *n, const char *prefix, struct error *err);

/* nft_read calls this for each element of a set, with its key, value and timeouts filled in. The callback must not use
 * the struct nft. nft_read returns E_BUSY if the set changed during the read, in which case some elements may have been
 * missed. */
typedef void nft_each_fn(void *arg, const struct nft_element *e);
MUST_CHECK int nft_read(struct nft *n, const char *table, const char *set, nft_each_fn *each,
                        void *arg, struct error *err);

/* Runs `nft -f` on the text, which is applied atomically. The call blocks for about 30 ms. */
int nft_run(const struct buf *text, struct error *err);

/* Appends a rule to `chain` that records the endpoint of each translated connection in the dynamic map `map`, for
 * `seconds`. The map's key is the client address, original destination address, protocol and original destination port.
 * Its value is the endpoint's address and port. The rule is built through netlink, because nft 1.0.6 cannot express it
 * for IPv6. */
int nft_remember(struct nft *n, const char *table, const char *chain, const char *map,
                 uint8_t ip_size, uint32_t seconds, struct error *err);
