/* What takes the place of people, addresses and credentials in a masked capsule. The same text always gets the same
 * stand-in. They are numbered in the order in which they are met, so nothing leads back from one. Pure. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_STAND_INS_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_STAND_INS_H

#include "base/buf.h"
#include "base/map.h"
#include "proto/scalar/address.h"

enum stand_in_class {
    STAND_IN_PERSON,     /* person-1, person-1@masked.invalid */
    STAND_IN_GROUP,      /* group-1 */
    STAND_IN_PROGRAM,    /* program-1 */
    STAND_IN_CREDENTIAL, /* masked-1 */
    STAND_IN_WORD,       /* word-1: what the maker has named */
    STAND_IN_ADDRESS,    /* 198.18.0.1, 2001:db8::1 */
    STAND_IN_CLASSES
};
enum { STAND_IN_WORD_MIN = 3, STAND_IN_WORD_MAX = 256 };

struct stand_ins {
    struct arena *arena;
    struct map by_text[STAND_IN_CLASSES];
    unsigned used[STAND_IN_CLASSES]; /* how many were written since stand_ins_begin */
    unsigned round;
    struct map words; /* that are looked for in texts, in lower case */
    size_t longest_word;
    uint8_t word_begins[65536 / 8]; /* a bit for their first two bytes */
    struct map kept_addresses;
};
struct stand_ins *stand_ins_new(void);
void stand_ins_free(struct stand_ins *s);
/* All that is to be looked for is known: counts anew. */
void stand_ins_begin(struct stand_ins *s);

/* Appends the stand-in of this text. */
void stand_in_put(struct stand_ins *s, enum stand_in_class class, struct str text, struct buf *out);
void stand_in_put_address(struct stand_ins *s, struct ip ip, struct buf *out);
/* From now on the text is replaced wherever it stands as a word. Of a person also the short name: alice of
 * oidc:alice@example.com. Names such as "admin", and credentials that might be ordinary words, are not. */
void stand_ins_look_for(struct stand_ins *s, enum stand_in_class class, struct str text);
/* If the text begins with such a word, appends its stand-in and returns its length; else 0. */
size_t stand_in_put_word(struct stand_ins *s, struct str text, struct buf *out);

void stand_ins_keep_address(struct stand_ins *s, struct ip ip);
bool stand_ins_keeps_address(const struct stand_ins *s, struct ip ip);

#endif
