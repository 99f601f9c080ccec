/* Finds a text in documents: in values, keys and whole numbers, also where it is written in base64, once or twice.
 * Upper and lower case of ASCII count as the same. Pure. */
#ifndef LOGSHIP_HISTORY_QUERY_SEARCH_VALUE_MATCH_H
#define LOGSHIP_HISTORY_QUERY_SEARCH_VALUE_MATCH_H

#include "proto/codec/mp.h"

enum { SOUGHT_MIN = 3, SOUGHT_MAX = 1024, BASE64_LAYERS = 2 };

struct value_matcher {
    struct buf sought; /* in lower case */
    struct buf lowered, decoded[BASE64_LAYERS];
};
struct value_matcher value_matcher_new(struct str sought);
void value_matcher_free(struct value_matcher *m);

enum value_form { VALUE_ABSENT, VALUE_PLAIN, VALUE_BASE64 };
enum value_form value_in_text(struct value_matcher *m, struct str text);

struct value_place { /* valid for the call */
    struct str path; /* spec.containers[name=web].env[name=MAIL].value, data["a.txt"] */
    /* The keys that lead to the value, as an erasure names fields: spec.containers.env.value. Where the text is in a
     * key, those of the map that has it. */
    struct str keys;
    enum value_form form;
};
typedef void value_place_fn(void *ctx, const struct value_place *place);
/* `root`: the path of the document itself, "status" or "". */
void value_places(struct value_matcher *m, struct mp document, const char *root, value_place_fn *fn,
                  void *ctx);

#endif
