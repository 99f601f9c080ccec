/* The state that masking shares across all objects of a capsule, and the masking of single values and messages. These
 * functions do no I/O. */
#pragma once

#include "history/sandbox/capsule/keep.h"
#include "history/sandbox/capsule/stand_ins.h"
#include "proto/codec/mp.h"

struct masker {
    struct stand_ins *stand_ins;
    struct keep *keep;
    struct str ns;
    /* Set during the pass that only learns which people, values and words there are. Its output is dropped. */
    bool learning;
    /* These are sets of strings. masker_note_object fills the first three. */
    struct map objects, services; /* The names of all objects, and of the Services. */
    struct map enums;             /* The values that the schemas of CRDs enumerate. */
    struct map texts, words;      /* The texts that stay in the capsule, and their words. */
};
/* `keep` is an optional NULL-terminated list of the rules of keep.h. It and `ns` must outlive the masker. */
struct masker *masker_new(const char *ns, const char *const *keep);
void masker_free(struct masker *m);
/* Takes note of one version of an object. All must be noted before anything is masked. `body` may be MP_END. */
void masker_note_object(struct masker *m, const struct kind *kind, struct str name, struct mp body);
/* Ends the learning pass. */
void masker_begin(struct masker *m);

/* Appends a text that stays, except for the people and addresses in it. Messages may then quote its words. */
void masker_put_kept(struct masker *m, struct str text, struct buf *out);
/* Appends the placeholder for a value, such as "value-7". An empty value stays empty. */
void masker_put_value(struct masker *m, struct str text, struct buf *out);
/* Like masker_put_value, but the placeholder also names the capsule's Services that the value has as a host, as in
 * "value-7 http://db". `key` is the name of the variable or file. */
void masker_put_setting(struct masker *m, struct str key, struct str text, struct buf *out);
/* Appends a message. Only the words of the cluster's own messages, short numbers, and words that stay elsewhere in the
 * capsule are kept, because a message may quote any part of a value or a Secret. */
void masker_put_message(struct masker *m, struct str text, struct buf *out);
/* Appends a CEL expression without its comments, and with the string literals that a message could not keep
 * replaced. */
void masker_put_expression(struct masker *m, struct str text, struct buf *out);
/* Appends the content of one string literal of such an expression. */
void masker_put_literal(struct masker *m, struct str text, struct buf *out);

static inline bool masker_set_has(const struct map *set, struct str text)
{
    return text.n && map_get(set, text.p, text.n);
}
