/* The file of the keys that encrypt Secrets. It has one of two forms:
 *
 *   - exactly SEAL_KEY_BYTES random bytes. Earlier builds took the first 32 bytes of a longer file, such as a text. A
 *     cluster that was made so keeps working: `in_use` says that this master, or the one that it replaces, has run;
 *   - a list, of which the first key encrypts:
 *
 *         logship seal keys
 *         key BASE64
 *         key BASE64
 *         since REVISION      if keys were removed: earlier states may have Secrets that none of these opens */
#ifndef LOGSHIP_MASTER_KEYS_SEAL_KEY_H
#define LOGSHIP_MASTER_KEYS_SEAL_KEY_H

#include "api/encoding/seal.h"

struct seal_file {
    struct seal_keys keys;
    uint64_t since;
};

/* E_INVALID: the file has another size; the text says how to make a key. */
int seal_key_read(const char *file, bool in_use, struct seal_file *out, struct error *err);
int seal_list_parse(struct str text, struct seal_file *out, struct error *err);
void seal_list_put(const struct seal_file *f, struct buf *text);
/* In the first form, as long as that can say it all. */
int seal_key_save(const char *file, const struct seal_file *f, struct error *err);

#endif
