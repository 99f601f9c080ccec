#include "kube/selector/required_keys.h"

#include "kube/selector/selector_internal.h"

bool required_keys_next(const struct selector *s, size_t *at, struct required_key *out)
{
    while (*at < s->count) {
        const struct requirement *r = &s->items[(*at)++];
        if (r->op == OP_NOT_EQUALS || r->op == OP_NOTIN || r->op == OP_ABSENT) continue;
        bool compares = r->op == OP_GREATER || r->op == OP_LESS;
        *out = (struct required_key){r->key, r->values, compares ? 0 : r->count};
        return true;
    }
    return false;
}
