/* Generates the placeholders (stand-ins) that replace values, people and addresses in a masked capsule. The same
 * text always gets the same placeholder. Placeholders are numbered in order of first appearance, so they reveal nothing
 * about the original. These functions do no I/O. */
#pragma once

#include "base/buf.h"
#include "base/map.h"
#include "proto/scalar/address.h"

enum stand_in_class {
    STAND_IN_PERSON,     /* For example, person-1 or person-1@masked.invalid. */
    STAND_IN_GROUP,      /* For example, group-1. */
    STAND_IN_PROGRAM,    /* For example, program-1. */
    STAND_IN_CREDENTIAL, /* The certificate or token of a caller, such as masked-1. */
    STAND_IN_VALUE,      /* For example, value-1. */
    STAND_IN_HASH,       /* A hash of hidden values, such as hash-1. */
    STAND_IN_WORD,       /* A word that the capsule's creator asked to mask, such as word-1. */
    STAND_IN_ADDRESS,    /* For example, 198.18.0.1 or 2001:db8::1. */
    STAND_IN_CLASSES
};
enum { STAND_IN_WORD_MIN = 3, STAND_IN_WORD_MAX = 256 };

struct stand_ins {
    struct arena *arena;
    struct map by_text[STAND_IN_CLASSES];
    /* The number of distinct placeholders of each class written since stand_ins_begin. */
    unsigned used[STAND_IN_CLASSES];
    unsigned round;
    struct map words; /* The words to search for in free text, in lowercase. */
    size_t longest_word;
    uint8_t word_begins[65536 / 8]; /* A bitmap of the first two bytes of all words. */
    struct map kept_addresses;
};
struct stand_ins *stand_ins_new(void);
void stand_ins_free(struct stand_ins *s);
/* Starts the final pass, once all words to search for are known, and resets the counts. */
void stand_ins_begin(struct stand_ins *s);

/* Appends the placeholder for this text. */
void stand_in_put(struct stand_ins *s, enum stand_in_class class, struct str text, struct buf *out);
/* Returns the number in the placeholder for this text. */
unsigned stand_in_number(struct stand_ins *s, enum stand_in_class class, struct str text);
/* Returns whether this value has been given a placeholder. */
bool stand_in_exists(const struct stand_ins *s, enum stand_in_class class, struct str text);
void stand_in_put_address(struct stand_ins *s, struct ip ip, struct buf *out);
/* Registers a text to be replaced wherever it appears as a word. For a person, the short name is registered too, such
 * as alice for oidc:alice@example.com, with its other spellings (spellings.h). Common names such as "admin" are not
 * registered. */
void stand_ins_register_word(struct stand_ins *s, enum stand_in_class class, struct str text);
/* If the text starts with a registered word, appends the word's placeholder and returns the word's length. Otherwise
 * returns 0. */
size_t stand_in_put_word(struct stand_ins *s, struct str text, struct buf *out);

void stand_ins_keep_address(struct stand_ins *s, struct ip ip);
bool stand_ins_keeps_address(const struct stand_ins *s, struct ip ip);
