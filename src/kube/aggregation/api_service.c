#include "kube/aggregation/api_service.h"

#include "proto/object/condition.h"

#include <ctype.h>

static bool is_built_in(struct str group, struct str version)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned n = 0; n < kind_at(i)->version_count; n++)
            if (str_is(group, kind_at(i)->versions[n].group) &&
                str_is(version, kind_at(i)->versions[n].version))
                return true;
    return false;
}

bool api_service_is_remote(struct mp spec)
{
    struct str group = mp_str(mp_get(spec, "group"));
    if (mp_get(spec, "service").type != MP_MAP || !group.n) return false;
    return str_is(group, kind_podmetrics->group) ||
           !is_built_in(group, mp_str(mp_get(spec, "version")));
}

/* A condition with the reason "Local" dates from before the APIService had a server, so it does not count. */
bool api_service_is_available(const struct object *service)
{
    struct mp condition = status_condition(service->status, "Available");
    return mp_is(mp_get(condition, "status"), "True") &&
           !mp_is(mp_get(condition, "reason"), "Local");
}

bool api_service_path_is_plain(struct str path)
{
    struct str segment;
    while (str_split(&path, '/', &segment))
        if (str_is(segment, ".") || str_is(segment, "..")) return false;
    return true;
}

/* --- the user's identity --- */

/* A value with leading or trailing spaces is rejected, because servers strip them, which would turn the value into
 * another user's name. */
static bool put_line(struct str name, struct str value, struct buf *lines)
{
    if (value.n && (value.p[0] == ' ' || value.p[value.n - 1] == ' ')) return false;
    for (size_t i = 0; i < value.n; i++)
        if ((unsigned char)value.p[i] < ' ' || value.p[i] == 127) return false;
    buf_append(lines, name.p, name.n);
    buf_puts(lines, ": ");
    buf_append(lines, value.p, value.n);
    buf_puts(lines, "\r\n");
    return true;
}

static bool put_lines(struct str name, struct mp values, struct buf *lines)
{
    bool good = true;
    for (struct mp_iter it = mp_items(values); good && mp_iter_next(&it);)
        good = put_line(name, mp_str(it.value), lines);
    return good;
}

static bool put_extra(struct str key, struct mp values, struct buf *lines)
{
    buf_auto struct buf name = BUF_INIT;
    buf_puts(&name, FRONT_PROXY_EXTRA);
    for (size_t i = 0; i < key.n; i++) {
        unsigned char c = (unsigned char)key.p[i];
        if (c < 128 && (isalnum(c) || c == '-' || c == '.' || c == '_'))
            buf_putc(&name, (char)c);
        else
            buf_printf(&name, "%%%02X", c);
    }
    return put_lines(buf_str(&name), values, lines);
}

bool api_service_put_user(struct mp user, struct buf *lines)
{
    struct str uid = mp_str(mp_get(user, "uid"));
    bool good = put_line(STR(FRONT_PROXY_USER), mp_str(mp_get(user, "username")), lines) &&
                (!uid.n || put_line(STR(FRONT_PROXY_UID), uid, lines)) &&
                put_lines(STR(FRONT_PROXY_GROUP), mp_get(user, "groups"), lines);
    for (struct mp_iter it = mp_items(mp_get(user, "extra")); good && mp_iter_next(&it);)
        good = put_extra(it.key, it.value, lines);
    return good;
}
