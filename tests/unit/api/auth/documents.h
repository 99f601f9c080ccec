/* Documents and objects that are written as YAML. They live until documents_free, which serves as a teardown. */
#pragma once

#include "base/arena.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/object/object.h"
#include "proto/object/object_fields.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct arena *documents;

static inline const char *keep(struct str text)
{
    if (!documents) documents = arena_new();
    return arena_text(documents, text.n ? text : STR(""));
}

static inline const char *keep_and_free(char *text)
{
    const char *kept = keep(str_of(text));
    mem_free(text);
    return kept;
}

#define TEXT(...) keep_and_free(mem_printf(__VA_ARGS__))

static inline const char *repeated(const char *text, size_t count)
{
    buf_auto struct buf all = BUF_INIT;
    while (count--) buf_puts(&all, text);
    return keep(buf_str(&all));
}

static inline struct mp keep_document(const struct buf *packed)
{
    return mp_read(keep(buf_str(packed)), packed->len);
}

static inline struct mp yaml(const char *text)
{
    buf_auto struct buf packed = BUF_INIT;
    struct error err = {0};
    if (yaml_parse(text, strlen(text), &packed, &err)) fail_msg("%s: %s", text, err.text);
    return keep_document(&packed);
}

static inline const char *json_of(struct mp value)
{
    buf_auto struct buf json = BUF_INIT;
    if (value.type != MP_END) json_write(value, &json);
    return keep(buf_str(&json));
}

#define JSON(...) json_of(yaml(TEXT(__VA_ARGS__)))

static inline struct doc *doc_of(const char *text)
{
    struct mp value = yaml(text);
    return doc_new(value.raw.p, value.raw.n);
}

/* Returns an object whose UID follows from its name. The caller releases it. `status` may be NULL. */
static inline struct object *object_of(const struct kind *kind, const char *ns, const char *name,
                                       const char *body, const char *status)
{
    struct ident *id = ident_new(kind, ns ? istr_of(ns) : NULL, str_of(name));
    memcpy(id->uid.bytes, name, strnlen(name, sizeof id->uid.bytes));
    return object_new(id, doc_of(body), status ? doc_of(status) : NULL);
}

static inline const char *uid_of(const struct object *o)
{
    char text[UID_TEXT];
    uid_text(&o->id->uid, text);
    return keep(str_of(text));
}

/* The order of a map's keys does not matter. */
static inline bool documents_match(struct mp a, struct mp b)
{
    if (a.type != MP_MAP || b.type != MP_MAP) return strcmp(json_of(a), json_of(b)) == 0;
    for (struct mp_iter it = mp_items(a); mp_iter_next(&it);)
        if (!documents_match(it.value, mp_get_str(b, it.key))) return false;
    return a.count == b.count;
}

static inline void assert_document(struct mp found, const char *wanted)
{
    if (!documents_match(yaml(wanted), found)) fail_msg("%s\nis not\n%s", json_of(found), wanted);
}

static inline void assert_contains(const char *text, const char *part)
{
    if (!text || !strstr(text, part)) fail_msg("%s\nlacks\n%s", text ? text : "NULL", part);
}

static inline int documents_free(void **state)
{
    (void)state;
    if (documents) arena_free(documents);
    documents = NULL;
    return 0;
}
