#include "kube/validation/checker.h"

#include "base/mem.h"
#include "kube/validation/ratchet.h"

static void check_path(const struct checker *c, const char *sub, struct buf *out)
{
    buf_puts(out, path_text(&c->path));
    if (out->len && *sub && *sub != '[') buf_putc(out, '.');
    buf_puts(out, sub);
}

void check_add(struct checker *c, const char *reason, const char *sub, const char *format, ...)
{
    struct buf path buf_auto = BUF_INIT, message buf_auto = BUF_INIT;
    if (causes_full(c->causes)) return;
    check_path(c, sub, &path);
    va_list args;
    va_start(args, format);
    buf_vprintf(&message, format, args);
    va_end(args);
    if (c->ratchet &&
        ratchet_excuses(c->ratchet, buf_str(&path), buf_str(&message), buf_str(&c->quoted)))
        return;
    causes_add(c->causes, reason, path.data, "%s", message.data);
}

void check_required(struct checker *c, const char *sub, const char *why)
{
    check_add(c, "FieldValueRequired", sub, "Required value%s%s", why ? ": " : "", why ? why : "");
}

static void check_invalid_text(struct checker *c, const char *sub, const char *value,
                               const char *why)
{
    for (size_t n; *why; why += n + (why[n] == '\n')) {
        n = strcspn(why, "\n");
        check_add(c, "FieldValueInvalid", sub, "Invalid value: %s: %.*s", value, (int)n, why);
    }
}

void check_invalid(struct checker *c, const char *sub, struct mp value, const char *why)
{
    check_invalid_text(c, sub, check_format_value(c, value), why);
}

void check_invalid_str(struct checker *c, const char *sub, struct str value, const char *why)
{
    check_invalid_text(c, sub, check_quote(c, value), why);
}

void check_forbidden(struct checker *c, const char *sub, const char *why)
{
    check_add(c, "FieldValueForbidden", sub, "Forbidden: %s", why);
}

void check_duplicate(struct checker *c, const char *sub, struct str value)
{
    check_add(c, "FieldValueDuplicate", sub, "Duplicate value: %s", check_quote(c, value));
}

void check_not_found(struct checker *c, const char *sub, struct str value)
{
    check_add(c, "FieldValueNotFound", sub, "Not found: %s", check_quote(c, value));
}

void check_unsupported(struct checker *c, const char *sub, struct str value,
                       const char *const *choices)
{
    struct buf text buf_auto = BUF_INIT;
    for (size_t i = 0; choices[i]; i++) buf_printf(&text, "%s\"%s\"", i ? ", " : "", choices[i]);
    check_add(c, "FieldValueNotSupported", sub, "Unsupported value: %s: supported values: %s",
              check_quote(c, value), text.data);
}

void check_max_items(struct checker *c, const char *sub, struct mp list, unsigned most)
{
    if ((list.type == MP_ARRAY || list.type == MP_MAP) && list.count > most)
        check_add(c, "FieldValueTooMany", sub, "Too many: %u: must have at most %u items",
                  list.count, most);
}

void check_max_length(struct checker *c, const char *sub, size_t length, size_t most)
{
    if (length > most)
        check_add(c, "FieldValueTooLong", sub, "Too long: may not be more than %zu bytes", most);
}

const char *check_quote(struct checker *c, struct str text)
{
    buf_clear(&c->quoted);
    causes_put_text(text, &c->quoted);
    return c->quoted.data;
}

const char *check_format_value(struct checker *c, struct mp v)
{
    buf_clear(&c->quoted);
    if (v.type == MP_END || causes_full(c->causes))
        buf_puts(&c->quoted, "\"\"");
    else
        causes_put_value(c->causes, v, &c->quoted);
    return c->quoted.data;
}

static void collect_texts(struct mp v, struct map *out)
{
    mp_each(it, v) {
        struct str key = it.map ? it.key : STR(""), text = mp_str(it.value);
        if (text.n && (str_is(key, "expression") || str_ends(key, "Expression")))
            map_put(out, text.p, text.n, out);
        /* Users choose the keys in these two maps, and their values are never compiled. */
        if (!str_is(key, "metadata") && !str_is(key, "parameters")) collect_texts(it.value, out);
    }
}

const struct map *check_old_texts(struct checker *c)
{
    /* An expression that uses `params` stops compiling when its policy loses paramKind. */
    bool loses_params = !c->old_texts_known &&
                        mp_path(c->old_root, "spec.paramKind").type == MP_MAP &&
                        mp_path(c->root, "spec.paramKind").type != MP_MAP;
    if (!c->old_texts_known && !loses_params) collect_texts(c->old_root, &c->old_texts);
    c->old_texts_known = true;
    return &c->old_texts;
}

bool check_is_update(const struct checker *c)
{
    return c->old_root.type != MP_END;
}

bool check_writes_status(const struct checker *c)
{
    return c->subresource &&
           (strcmp(c->subresource, "status") == 0 || strcmp(c->subresource, "approval") == 0);
}

bool check_empty(struct mp v)
{
    switch (v.type) {
    case MP_END:
    case MP_NIL:
        return true;
    case MP_STR:
    case MP_BIN:
        return v.s.n == 0;
    case MP_ARRAY:
    case MP_MAP:
        return v.count == 0;
    case MP_INT:
        return v.i == 0;
    default:
        return false;
    }
}

bool check_among(struct str text, const char *const *choices)
{
    for (; *choices; choices++)
        if (str_is(text, *choices)) return true;
    return false;
}
