#include "proto/codec/mp_search.h"

static bool is_one_of(struct mp value, const char *texts)
{
    return value.type == MP_STR && str_is_one_of(value.s, texts);
}

bool mp_has_member(struct mp value, const char *key, const char *texts)
{
    mp_each(it, value) {
        if (it.map && str_is(it.key, key) && (!texts || is_one_of(it.value, texts))) return true;
        if (mp_has_member(it.value, key, texts)) return true;
    }
    return false;
}

bool mp_has_part(struct mp value, struct mp part)
{
    if (value.type == part.type && mp_same(value, part)) return true;
    mp_each(it, value)
        if (mp_has_part(it.value, part)) return true;
    return false;
}

bool mp_has_text(struct mp value, struct str text)
{
    if (value.type == MP_STR)
        return text.n && value.s.n && memmem(value.s.p, value.s.n, text.p, text.n);
    mp_each(it, value)
        if (mp_has_text(it.value, text)) return true;
    return false;
}
