#include "proto/codec/config_fields.h"

#include "base/buf.h"

/* Reports an unknown field. `where` is the path of the enclosing map followed by a dot, or "" at the top level. */
static int refuse_unknown(const char *where, struct str name, const struct config_field *fields,
                          struct error *err)
{
    buf_auto struct buf known = BUF_INIT;
    for (const struct config_field *f = fields; f->name; f++)
        buf_printf(&known, "%s%s", f == fields ? "" : ", ", f->name);
    return error_set(err, E_INVALID, "%s%.*s: there is no such field; the fields are %s", where,
                     (int)(name.n < 64 ? name.n : 64), name.p, known.data);
}

static int check_texts(struct mp list, const char *where, const char *name, struct error *err)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++)
        if (it.value.type != MP_STR)
            return error_set(err, E_INVALID, "%s%s[%u]: must be a string; put it in quotes", where,
                             name, i);
    return 0;
}

static int check_value(const struct config_field *f, struct mp v, const char *where,
                       struct error *err)
{
    static const char *const wanted[] = {[CONFIG_TEXT] = "a text",
                                         [CONFIG_TEXTS] = "a list of strings",
                                         [CONFIG_FLAG] = "true or false",
                                         [CONFIG_ITEMS] = "a list",
                                         [CONFIG_ANY] = ""};
    static const enum mp_type types[] = {[CONFIG_TEXT] = MP_STR,
                                         [CONFIG_TEXTS] = MP_ARRAY,
                                         [CONFIG_FLAG] = MP_BOOL,
                                         [CONFIG_ITEMS] = MP_ARRAY,
                                         [CONFIG_ANY] = MP_END};
    if (v.type == MP_NIL || f->type == CONFIG_ANY) return 0;
    if (v.type != types[f->type])
        return error_set(err, E_INVALID, "%s%s: must be %s", where, f->name, wanted[f->type]);
    return f->type == CONFIG_TEXTS ? check_texts(v, where, f->name, err) : 0;
}

int config_check_fields(struct mp map, const struct config_field *fields, const char *where,
                        struct error *err)
{
    if (map.type != MP_MAP)
        return error_set(err, E_INVALID, "%.*s%s must be a map with fields such as %s",
                         (int)strlen(where) - (*where != 0), where, *where ? "" : "the file",
                         fields->name);
    mp_each(it, map) {
        const struct config_field *f = fields;
        while (f->name && !str_is(it.key, f->name)) f++;
        if (!f->name) return refuse_unknown(where, it.key, fields, err);
        int rc = check_value(f, it.value, where, err);
        if (rc) return rc;
    }
    return 0;
}
