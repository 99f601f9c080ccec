/* Reads and writes the file with the seal keys, which encrypt Secrets. The file has one of two formats:
 *
 *   - Exactly SEAL_KEY_BYTES random bytes. Older versions used the first 32 bytes of a longer file, such as a
 *     text. A cluster that was created that way keeps working: a longer file is accepted if `in_use` is set,
 *     which means that this master, or the one that it replaces, has run before.
 *   - A list, in which the first key is the one that encrypts:
 *
 *         logship seal keys
 *         key BASE64
 *         key BASE64
 *         since REVISION
 *
 * The `since` line is present if keys were removed. States before that revision may contain Secrets that none of the
 * listed keys decrypts. */
#pragma once

#include "api/encoding/seal.h"

struct seal_file {
    struct seal_keys keys;
    uint64_t since;
};

/* Reads a key file in either format. Returns E_INVALID if the list is malformed or the file has the wrong size; for a
 * wrong size, the error text explains how to generate a key. */
MUST_CHECK int seal_key_read(const char *file, bool in_use, struct seal_file *out,
                             struct error *err);
/* Parses the contents of a file that a master has accepted. */
MUST_CHECK int seal_key_parse(struct str bytes, struct seal_file *out, struct error *err);
MUST_CHECK int seal_list_parse(struct str text, struct seal_file *out, struct error *err);
void seal_list_put(const struct seal_file *f, struct buf *text);
/* Writes the key file. It uses the raw format if there is only one key and no `since` revision, and the list format
 * otherwise. */
int seal_key_save(const char *file, const struct seal_file *f, struct error *err);
