/* The contents of a PEM file, as a list of private keys and a list of certificates, both in file order. If a file has
 * several keys, the first one signs and the others are still accepted. A zeroed key_list is empty. Only one thread at a
 * time may use a list. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

enum { KEY_LIST_KEYS = 8, KEY_LIST_CERTIFICATES = 64 };
/* The buffer size for a key ID, which is the SHA-256 of the public key in hexadecimal. */
enum { KEY_ID_TEXT = 65 };

struct key_list {
    struct evp_pkey_st *keys[KEY_LIST_KEYS];
    struct x509_st *certificates[KEY_LIST_CERTIFICATES];
    unsigned key_count, certificate_count;
};
/* Frees the keys and certificates, and leaves the list empty. */
void key_list_free(struct key_list *l);
#define key_list_auto __attribute__((cleanup(key_list_free)))

/* Appends the keys and certificates in the PEM text, skipping keys that the list already has. Returns E_INVALID if the
 * text is malformed, or E_FULL if there are too many keys or certificates. */
MUST_CHECK int key_list_read(struct key_list *l, struct str pem, struct error *err);
MUST_CHECK int key_list_load(struct key_list *l, const char *file, struct error *err);
void key_list_put_certificates(const struct key_list *l, struct buf *pem);
void key_list_put_keys(const struct key_list *l, struct buf *pem);
/* Replaces the file atomically and durably. If the list has a key, only the file's owner can read the file. */
int key_list_save(const struct key_list *l, const char *file, struct error *err);

enum key_type { KEY_EC, KEY_RSA };
/* Generates a key and appends it. The list must not be full. */
void key_list_make_key(struct key_list *l, enum key_type type);
bool key_list_is_rsa(const struct key_list *l); /* Tests the first key, if there is one. */
void key_list_id(const struct evp_pkey_st *key, char out[KEY_ID_TEXT]);
void key_list_certificate_id(const struct key_list *l, unsigned i, char out[KEY_ID_TEXT]);
/* Moves the key with this index to the front. The other keys keep their order. */
void key_list_put_first(struct key_list *l, unsigned key);
void key_list_keep_first(struct key_list *l); /* Removes all keys except the first. */
/* Inserts a certificate at index `at` and takes ownership of it. The list must not be full. Inserting and dropping
 * certificates preserves the order of the others. */
void key_list_insert_certificate(struct key_list *l, unsigned at, struct x509_st *certificate);
void key_list_drop_certificate(struct key_list *l, unsigned at);
/* Returns the index of the first certificate for this key, or -1 if there is none. */
int key_list_find_certificate(const struct key_list *l, const struct evp_pkey_st *key);
