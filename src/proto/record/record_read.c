/* Reads msgpack records into C structs. */
#include "proto/record/layout.h"
#include "proto/scalar/timefmt.h"

struct first_problem {
    const char *member, *problem;
};

static bool read_struct(struct first_problem *r, const struct record_layout *layout, struct mp v,
                        char *base);

static bool read_unsigned(struct mp v, void *at, uint32_t size)
{
    if (v.type != MP_UINT && (v.type != MP_INT || v.i < 0)) return false;
    if (size < 8 && v.u >> 8 * size) return false;
    if (size == 8) *(uint64_t *)at = v.u;
    if (size == 4) *(uint32_t *)at = (uint32_t)v.u;
    if (size == 2) *(uint16_t *)at = (uint16_t)v.u;
    if (size == 1) *(uint8_t *)at = (uint8_t)v.u;
    return true;
}

static bool read_signed(struct mp v, void *at, uint32_t size)
{
    if (v.type != MP_INT || (size == 4 && (v.i < INT32_MIN || v.i > INT32_MAX))) return false;
    if (size == 8) *(int64_t *)at = v.i;
    if (size == 4) *(int32_t *)at = (int32_t)v.i;
    return true;
}

/* Integers are accepted too, because JSON does not distinguish 1.0 from 1. */
static bool read_double(struct mp v, double *at)
{
    if (v.type != MP_DOUBLE && v.type != MP_INT && v.type != MP_UINT) return false;
    *at = v.type == MP_DOUBLE ? v.d : v.type == MP_INT ? (double)v.i : (double)v.u;
    return true;
}

static bool read_time(struct mp v, int64_t *at, int64_t unit_us)
{
    int64_t us;
    if (v.type != MP_STR || !time_parse(v.s, &us)) return false;
    *at = us / unit_us - (us % unit_us < 0);
    return true;
}

/* A string that is too long is truncated at a character boundary, so that it is still valid UTF-8 when it is written
 * again. */
static bool read_chars(struct mp v, char *at, uint32_t size)
{
    if (v.type != MP_STR) return false;
    size_t n = v.s.n < size ? v.s.n : size - 1;
    while (n && n < v.s.n && ((unsigned char)v.s.p[n] & 0xc0) == 0x80) n--;
    if (n) memcpy(at, v.s.p, n);
    at[n] = '\0';
    return true;
}

static bool read_structs(struct first_problem *r, const struct record_member *m, struct mp v,
                         char *base)
{
    if (v.type != MP_ARRAY || v.count > m->size / m->layout->size) return false;
    unsigned count = 0;
    bool fits = true;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); count++)
        fits &=
            read_struct(r, m->layout, it.value, base + m->offset + (size_t)count * m->layout->size);
    memcpy(base + m->count_offset, &count, sizeof count);
    return fits;
}

/* Stores the value in the member `m` of the struct at `base`. Returns false if the value has the wrong type or does not
 * fit. */
static bool read_value(struct first_problem *r, const struct record_member *m, struct mp v,
                       char *base)
{
    void *at = base + m->offset;
    switch (m->type) {
    case MEMBER_IS_BOOL:
        if (v.type == MP_BOOL) *(bool *)at = v.b;
        return v.type == MP_BOOL;
    case MEMBER_IS_INT:
        return read_signed(v, at, m->size);
    case MEMBER_IS_UINT:
        return read_unsigned(v, at, m->size);
    case MEMBER_IS_DOUBLE:
        return read_double(v, at);
    case MEMBER_IS_STR:
    case MEMBER_IS_BINARY:
        if (v.type != (m->type == MEMBER_IS_STR ? MP_STR : MP_BIN)) return false;
        *(struct str *)at = v.s;
        return true;
    case MEMBER_IS_CHARS:
        return read_chars(v, at, m->size);
    case MEMBER_IS_VALUE:
        *(struct mp *)at = v.type == MP_NIL ? (struct mp){0} : v;
        return true;
    case MEMBER_IS_TIME_S:
    case MEMBER_IS_TIME_MS:
        return read_time(v, at, m->type == MEMBER_IS_TIME_S ? 1000000 : 1000);
    case MEMBER_IS_BYTES:
        if (v.type != MP_BIN || v.s.n != m->size) return false;
        memcpy(at, v.s.p, m->size);
        return true;
    case MEMBER_IS_ENCODED_MAP:
    case MEMBER_IS_ENCODED_ARRAY:
        if (v.type != (m->type == MEMBER_IS_ENCODED_MAP ? MP_MAP : MP_ARRAY)) return false;
        *(struct str *)at = v.raw;
        return true;
    case MEMBER_IS_STRUCT:
        return read_struct(r, m->layout, v, at);
    case MEMBER_IS_STRUCTS:
        return read_structs(r, m, v, base);
    case MEMBER_END:
        break;
    }
    return false;
}

static void read_member(struct first_problem *r, const struct record_member *m, struct mp v,
                        char *base)
{
    if (v.type == MP_END && (m->optional || m->empty == RECORD_EMPTY_OMITTED)) return;
    if (v.type == MP_NIL && m->empty == RECORD_EMPTY_NULL) return;
    if (v.type != MP_END && read_value(r, m, v, base)) return;
    if (!r->problem)
        *r =
            (struct first_problem){m->name, v.type == MP_END ? "is missing" : "has the wrong type"};
}

/* A map usually has its fields in the order of the layout, so only fields that are out of order need a search. */
static bool read_struct(struct first_problem *r, const struct record_layout *layout, struct mp v,
                        char *base)
{
    if (v.type != (layout->array ? MP_ARRAY : MP_MAP)) return false;
    struct mp_iter it = mp_items(v);
    bool more = mp_iter_next(&it);
    for (const struct record_member *m = layout->members; m->type != MEMBER_END; m++) {
        if (more && (layout->array || str_is(it.key, m->name))) {
            read_member(r, m, it.value, base);
            more = mp_iter_next(&it);
        } else {
            read_member(r, m, layout->array ? (struct mp){0} : mp_get(v, m->name), base);
        }
    }
    return true;
}

void record_read_with_defaults(const struct record_layout *layout, struct mp value, void *to)
{
    read_struct(&(struct first_problem){0}, layout, value, to);
}

int record_read(const struct record_layout *layout, struct mp value, void *to, struct error *err)
{
    struct first_problem r = {0};
    if (!read_struct(&r, layout, value, to))
        r = (struct first_problem){"the record",
                                   layout->array ? "is not an array" : "is not a map"};
    if (!r.problem) return 0;
    return err ? error_set(err, E_INVALID, "%s %s", r.member, r.problem) : E_INVALID;
}
