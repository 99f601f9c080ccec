/* Inspects the contents of record fields, independently of the output format. */
#include "proto/record/record_internal.h"

#include <inttypes.h>
#include <stdio.h>

const struct record_field *record_find(const struct record_field *table, struct str name)
{
    for (const struct record_field *f = table; name.n && f->type != RECORD_END; f++)
        if (f->name && f->name[0] == name.p[0] && str_is(name, f->name)) return f;
    return NULL;
}

static bool has_others(const struct record_field *table, struct str map)
{
    for (struct mp_iter it = mp_items(mp_whole(map.p, map.n)); it.map && mp_iter_next(&it);)
        if (!record_find(table, it.key)) return true;
    return false;
}

static bool table_is_empty(const struct record_field *table)
{
    for (const struct record_field *f = table; f->type != RECORD_END; f++) {
        bool shows = f->type == RECORD_OTHERS  ? has_others(table, f->s)
                     : f->type >= RECORD_GROUP ? !record_is_empty(f)
                                               : !record_is_left_out(f);
        if (shows) return false;
    }
    return true;
}

static bool struct_is_empty(const struct record_layout *layout, const void *base)
{
    for (const struct record_member *m = layout->members; m->type != MEMBER_END; m++) {
        struct record_field f = record_member_field(m, base);
        if (!record_is_left_out(&f)) return false;
    }
    return true;
}

/* Returns true for no bytes, for null, and for a map or array without items. */
static bool encoded_is_empty(struct str bytes)
{
    struct mp v = mp_whole(bytes.p, bytes.n);
    if (v.type == MP_MAP || v.type == MP_ARRAY) return !v.count;
    return v.type == MP_END || v.type == MP_NIL;
}

bool record_is_empty(const struct record_field *f)
{
    switch (f->type) {
    case RECORD_DOUBLE:
        return f->d == 0;
    case RECORD_TEXT:
    case RECORD_BYTES:
    case RECORD_JSON:
    case RECORD_ENCODED:
        return !f->s.n;
    case RECORD_ITEMS_OF:
        return encoded_is_empty(f->s);
    case RECORD_MAP:
    case RECORD_ARRAY:
    case RECORD_GROUP:
        return table_is_empty(f->fields);
    case RECORD_EDIT:
        return table_is_empty(f->fields) && !has_others(f->fields, (struct str){f->at, f->count});
    case RECORD_LIST:
    case RECORD_PAIRS:
        return !f->list->count;
    case RECORD_STRUCT:
    case RECORD_MEMBERS_OF:
        return struct_is_empty(f->layout, f->at);
    case RECORD_STRUCTS:
        return !f->count;
    default:
        return !f->u;
    }
}

const char *record_text(const struct record_field *f, char out[TIME_TEXT])
{
    if (f->type == RECORD_TIME_S)
        time_format_s(f->i, out);
    else if (f->type == RECORD_TIME_MS)
        time_format_ms(f->i, out);
    else if (f->type == RECORD_TIME_US)
        time_format_us(f->i, out);
    else
        snprintf(out, TIME_TEXT, "%" PRId64, f->i);
    return out;
}

/* --- members of structs --- */

static uint64_t unsigned_at(const void *at, uint32_t size)
{
    if (size == 8) return *(const uint64_t *)at;
    if (size == 4) return *(const uint32_t *)at;
    return size == 2 ? *(const uint16_t *)at : *(const uint8_t *)at;
}

static struct record_field encoded_or_empty(const struct record_member *m, struct str bytes)
{
    if (bytes.n || m->empty == RECORD_EMPTY_NULL) return FIELD_VALUE(NULL, bytes);
    static const struct record_field nothing[] = {{0}};
    return m->type == MEMBER_IS_ENCODED_MAP ? RECORD_FIELD(NULL, MAP, .fields = nothing)
                                            : RECORD_FIELD(NULL, ARRAY, .fields = nothing);
}

static struct record_field member_value(const struct record_member *m, const char *base)
{
    const void *at = base + m->offset;
    switch (m->type) {
    case MEMBER_IS_BOOL:
        return FIELD_BOOL(NULL, *(const bool *)at);
    case MEMBER_IS_INT:
        return FIELD_INT(NULL, m->size == 8 ? *(const int64_t *)at : *(const int32_t *)at);
    case MEMBER_IS_UINT:
        return FIELD_UINT(NULL, unsigned_at(at, m->size));
    case MEMBER_IS_DOUBLE:
        return FIELD_DOUBLE(NULL, *(const double *)at);
    case MEMBER_IS_STR:
        return FIELD_TEXT(NULL, *(const struct str *)at);
    case MEMBER_IS_CHARS:
        return FIELD_TEXT(NULL, ((struct str){at, strnlen(at, m->size)}));
    case MEMBER_IS_VALUE:
        return FIELD_VALUE(NULL, *(const struct mp *)at);
    case MEMBER_IS_TIME_S:
        return FIELD_TIME(NULL, *(const int64_t *)at);
    case MEMBER_IS_TIME_MS:
        return FIELD_TIME_MS(NULL, *(const int64_t *)at);
    case MEMBER_IS_BYTES:
        return FIELD_BYTES(NULL, at, m->size);
    case MEMBER_IS_BINARY:
        return RECORD_FIELD(NULL, BYTES, .s = *(const struct str *)at);
    case MEMBER_IS_ENCODED_MAP:
    case MEMBER_IS_ENCODED_ARRAY:
        return encoded_or_empty(m, *(const struct str *)at);
    case MEMBER_IS_STRUCT:
        return FIELD_STRUCT(NULL, m->layout, at);
    case MEMBER_IS_STRUCTS:
        return FIELD_STRUCTS(NULL, m->layout, at, unsigned_at(base + m->count_offset, 4));
    case MEMBER_END:
        break;
    }
    return FIELD_NONE;
}

struct record_field record_member_field(const struct record_member *m, const void *base)
{
    struct record_field f = member_value(m, base);
    f.name = m->name;
    f.empty = (uint8_t)m->empty;
    return f;
}

const struct record_member *record_members_end(const struct record_layout *layout, const void *base)
{
    const struct record_member *end = layout->members;
    while (end->type != MEMBER_END) end++;
    for (; layout->array && end > layout->members && end[-1].empty == RECORD_EMPTY_OMITTED; end--) {
        struct record_field last = record_member_field(end - 1, base);
        if (!record_is_empty(&last)) break;
    }
    return end;
}
