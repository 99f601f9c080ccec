/* All objects of a type in a namespace, by name. */
#ifndef LOGSHIP_CLI_PAST_RESTORE_LISTING_H
#define LOGSHIP_CLI_PAST_RESTORE_LISTING_H

#include "base/map.h"
#include "cli/past/ask/catalog.h"
#include "cli/past/ask/past_cli.h"

struct listing {
    struct map by_name;
    struct arena *memory;
};

/* prefix: "" for now, or "/logship/at/MOMENT". */
int listing_fetch(struct listing *l, struct past_cli *past, const char *prefix,
                  const struct api_type *t, const char *ns, struct error *err);
struct mp listing_get(const struct listing *l, struct str name); /* MP_END: there is none */
/* for (size_t i = 0; listing_next(&l, &i, &object);) ..., in any order. */
bool listing_next(const struct listing *l, size_t *i, struct mp *out);
void listing_free(struct listing *l);

#endif
