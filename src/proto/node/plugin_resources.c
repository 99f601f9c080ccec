#include "proto/node/plugin_resources.h"

#include "proto/object/condition.h"
#include "proto/scalar/names.h"

bool plugin_resource_is_valid(struct str name)
{
    const struct str reserved = STR("kubernetes.io/");
    return name.n && memchr(name.p, '/', name.n) &&
           !memmem(name.p, name.n, reserved.p, reserved.n) && !str_starts(name, "requests.") &&
           !name_check_qualified(name);
}

void plugin_resources_put_message(struct mp capacity, struct buf *out)
{
    buf_puts(out, "device plugins manage these resources:");
    mp_each(it, capacity) buf_printf(out, " %.*s", STR_ARGS(it.key));
}

bool plugin_resources_include(struct mp status, struct str name)
{
    struct mp condition =
        condition_find(mp_get(status, "conditions"), STR(PLUGIN_RESOURCES_CONDITION));
    for (struct str rest = mp_str(mp_get(condition, "message")), word;
         str_split(&rest, ' ', &word);)
        if (str_eq(word, name)) return true;
    return false;
}
