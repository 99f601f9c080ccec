#include "history/query/exceptions.h"

enum { EXCEPTIONS_MAX = 50 };

struct exception {
    struct str resource, ns, user; /* Only `user` may contain slashes. */
};

static bool exception_read(struct str text, struct exception *out)
{
    out->user = text;
    return str_split(&out->user, '/', &out->resource) && str_split(&out->user, '/', &out->ns) &&
           out->user.n;
}

int exceptions_check(struct str list, struct error *err)
{
    struct exception e;
    unsigned count = 0;
    for (struct str one; list.n && str_split(&list, ',', &one);)
        if (++count > EXCEPTIONS_MAX || !exception_read(one, &e))
            return error_set(err, E_INVALID,
                             "except must be a comma-separated list of at most %d "
                             "RESOURCE/NAMESPACE/USER entries",
                             EXCEPTIONS_MAX);
    return 0;
}

bool exceptions_have(struct str list, const char *resource, struct str ns, struct str user)
{
    struct exception e;
    for (struct str one; list.n && str_split(&list, ',', &one);)
        if (exception_read(one, &e) && str_eq(e.user, user) && str_eq(e.ns, ns) &&
            str_is(e.resource, resource))
            return true;
    return false;
}
