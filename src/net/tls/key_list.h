/* What a PEM file holds: private keys and certificates, each in the order of the file. Where a file has several keys,
 * the first one signs, and the others are still accepted. A zeroed list is empty. One thread at a time. */
#ifndef LOGSHIP_NET_TLS_KEY_LIST_H
#define LOGSHIP_NET_TLS_KEY_LIST_H

#include "base/buf.h"
#include "base/error.h"

#include <stdbool.h>

enum { KEY_LIST_KEYS = 8, KEY_LIST_CERTIFICATES = 64 };
/* A key's id is the SHA-256 of its public part, in hexadecimal digits. */
enum { KEY_ID_TEXT = 65 };

struct key_list {
    struct evp_pkey_st *keys[KEY_LIST_KEYS];
    struct x509_st *certificates[KEY_LIST_CERTIFICATES];
    unsigned key_count, certificate_count;
};
void key_list_free(struct key_list *l); /* it is empty then */
#define key_list_auto __attribute__((cleanup(key_list_free)))

/* Appends what the text holds, but no key twice. E_INVALID: it is damaged; E_FULL: there are too many. */
int key_list_read(struct key_list *l, struct str pem, struct error *err);
int key_list_load(struct key_list *l, const char *file, struct error *err);
void key_list_put_certificates(const struct key_list *l, struct buf *pem);
void key_list_put_keys(const struct key_list *l, struct buf *pem);
/* Replaces the file at once and durably. With a key in it, only its owner can read it. */
int key_list_save(const struct key_list *l, const char *file, struct error *err);

enum key_type { KEY_EC, KEY_RSA };
void key_list_make_key(struct key_list *l, enum key_type type); /* the list must have room */
void key_list_id(const struct evp_pkey_st *key, char out[KEY_ID_TEXT]);
void key_list_certificate_id(const struct key_list *l, unsigned i, char out[KEY_ID_TEXT]);
void key_list_put_first(struct key_list *l, unsigned key); /* the others keep their order */
void key_list_keep_first(struct key_list *l);              /* of the keys */
/* These keep the order, too. The list takes the new certificate over, and must have room. */
void key_list_insert_certificate(struct key_list *l, unsigned at, struct x509_st *certificate);
void key_list_drop_certificate(struct key_list *l, unsigned at);
int key_list_find_certificate(const struct key_list *l, const struct evp_pkey_st *key); /* or -1 */

#endif
