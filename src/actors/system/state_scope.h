/* The part of an earlier state that a reader needs. The reader may get more, so it still has to select objects. */
#pragma once

#include "base/str.h"

/* A zeroed scope is the whole state. An empty text matches everything, except that a partial scope has Events only if
 * it names their kind. Scopes can be copied, and compared with memcmp. */
enum { SCOPE_TEXT = 256 };
struct state_scope {
    bool is_partial;
    bool has_definitions; /* It also includes the objects that define custom resources. */
    char kind[SCOPE_TEXT], ns[SCOPE_TEXT], name[SCOPE_TEXT];
    char subject[SCOPE_TEXT]; /* The involvedObject.name of Events. */
};

/* A text that does not fit is left out, which only widens the scope. */
static inline void state_scope_set(char field[SCOPE_TEXT], struct str text)
{
    if (text.n && text.n < SCOPE_TEXT && !memchr(text.p, 0, text.n)) memcpy(field, text.p, text.n);
}

static inline struct state_scope state_scope_of(const char *kind_key, struct str ns,
                                                struct str name)
{
    struct state_scope s = {.is_partial = true};
    state_scope_set(s.kind, str_of(kind_key));
    state_scope_set(s.ns, ns);
    state_scope_set(s.name, name);
    return s;
}

static inline bool state_scope_covers(const struct state_scope *s, const struct state_scope *other)
{
    return !s->is_partial || memcmp(s, other, sizeof *s) == 0;
}
