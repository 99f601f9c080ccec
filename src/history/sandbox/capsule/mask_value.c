#include "history/sandbox/capsule/mask_value.h"

#include "history/sandbox/capsule/mask_rules.h"
#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/vocabulary.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/scalar/timefmt.h"

enum {
    JSON_LEVELS_MAX = 3,
    /* In a field that no schema describes, a number from here on could be a PIN or an account number. */
    LONG_NUMBER = 1000,
};

static void mask_value(struct masker *m, struct mask_place at, struct mp v, struct buf *out);

/* --- strings --- */

static bool has_any_of(struct str text, const char *set)
{
    for (size_t i = 0; i < text.n; i++)
        if (strchr(set, text.p[i])) return true;
    return false;
}

/* Masks JSON inside a string as if it were at this place. Text that is not JSON is replaced. */
static void mask_json(struct masker *m, struct mask_place at, struct str text, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT, masked = BUF_INIT;
    if (at.levels++ == JSON_LEVELS_MAX || json_parse(text.p, text.n, &packed, NULL)) {
        masker_put_value(m, text, out);
        return;
    }
    mask_value(m, at, mp_read_buf(&packed), &masked);
    json_write(mp_whole(masked.data, masked.len), out);
    if (str_ends(text, "\n")) buf_putc(out, '\n');
}

static void mask_binary(struct masker *m, struct str text, struct buf *out)
{
    buf_auto struct buf plain = BUF_INIT;
    masker_put_value(m, text, &plain);
    base64_encode(buf_str(&plain), out);
}

/* Returns the rule for this particular string, which may be stricter or laxer than that of its place. */
static enum mask_rule rule_of_text(const struct masker *m, struct mask_place at, struct str text)
{
    int64_t us;
    bool system = str_starts(text, "system:");
    switch (at.rule) {
    case MASK_REFERENCE:
    case MASK_NUMBER:
    case MASK_UNKNOWN:
        if (at.rule == MASK_REFERENCE && masker_set_has(&m->objects, text)) return MASK_TEXT;
        if (masker_set_has(&m->enums, text) || time_parse(text, &us)) return MASK_TEXT;
        return at.kept ? MASK_TEXT : MASK_VALUE;
    case MASK_BINARY:
        return at.kept ? MASK_NOTHING : MASK_BINARY;
    case MASK_NAME:
        return !at.kept && has_any_of(text, " \t\r\n?") ? MASK_MESSAGE : MASK_TEXT;
    case MASK_VALUE:
    case MASK_URL_PATH:
    case MASK_MESSAGE:
    case MASK_EXPRESSION:
    case MASK_LITERAL:
        return at.kept ? MASK_TEXT : at.rule;
    case MASK_PERSON:
    case MASK_GROUP:
        return system ? MASK_TEXT : at.rule;
    default:
        return at.rule;
    }
}

static void mask_string(struct masker *m, struct mask_place at, struct str text, struct buf *out)
{
    struct stand_ins *s = m->stand_ins;
    if (!text.n) return;
    switch (rule_of_text(m, at, text)) {
    case MASK_NOTHING:
        if (m->learning && at.rule == MASK_NOTHING)
            masker_put_kept(m, text, out);
        else
            buf_append(out, text.p, text.n);
        break;
    case MASK_TEXT:
        masker_put_kept(m, text, out);
        break;
    case MASK_BINARY:
        mask_binary(m, text, out);
        break;
    case MASK_URL_PATH:
        buf_putc(out, '/');
        masker_put_value(m, text, out);
        break;
    case MASK_MESSAGE:
        masker_put_message(m, text, out);
        break;
    case MASK_EXPRESSION:
        masker_put_expression(m, text, out);
        break;
    case MASK_LITERAL:
        masker_put_literal(m, text, out);
        break;
    case MASK_MANIFEST:
        mask_json(m, (struct mask_place){.type = at.object, .kept = at.kept, .levels = at.levels},
                  text, out);
        break;
    case MASK_OWN_ADDRESS:
        mask_own_address(s, text, out);
        break;
    case MASK_CLIENT_ADDRESS:
        mask_client_address(s, text, out);
        break;
    case MASK_USER:
        mask_user(s, text, out);
        break;
    case MASK_PERSON:
        stand_in_put(s, STAND_IN_PERSON, text, out);
        break;
    case MASK_GROUP:
        stand_in_put(s, STAND_IN_GROUP, text, out);
        break;
    case MASK_PROGRAM:
        mask_program(s, text, out);
        break;
    case MASK_CREDENTIAL:
        stand_in_put(s, STAND_IN_CREDENTIAL, text, out);
        break;
    default:
        masker_put_setting(m, at.key, text, out);
    }
}

/* --- numbers --- */

static void mask_number(struct masker *m, struct mask_place at, struct mp v, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT, unused = BUF_INIT;
    bool small = v.type == MP_INT ? v.i > -LONG_NUMBER && v.i < LONG_NUMBER
                                  : v.type == MP_DOUBLE && v.d > -LONG_NUMBER && v.d < LONG_NUMBER;
    json_write(v, &text);
    if (at.kept || small || at.rule == MASK_NUMBER || at.rule == MASK_NAME ||
        at.rule == MASK_NOTHING) {
        /* Messages may quote the number, as they do with ports. */
        if (m->learning && !small) masker_put_kept(m, buf_str(&text), &unused);
        mp_put(out, v);
    } else {
        mp_put_int(out,
                   LONG_NUMBER + stand_in_number(m->stand_ins, STAND_IN_VALUE, buf_str(&text)));
    }
}

/* --- maps and arrays --- */

/* Keys stay, except for the people in them. A key with white space, = or : is not a name, but data. */
static void mask_key(struct masker *m, struct mask_place at, struct str key, struct buf *out)
{
    bool is_field = at.keys == KEYS_CALLER || at.keys == KEYS_SCHEMA ||
                    (at.keys == KEYS_FIELDS && at.type && type_field(at.type, key));
    bool as_it_is =
        is_field || mask_key_is_standard(key) || (at.keys == KEYS_FIELDS && vocabulary_has(key));
    if (!as_it_is && !at.kept && has_any_of(key, " \t\r\n=:"))
        masker_put_value(m, key, out);
    else if (as_it_is && !m->learning)
        buf_append(out, key.p, key.n);
    else
        masker_put_kept(m, key, out);
}

/* In managedFields, fields are named "f:name", and the elements of lists "k:JSON" or "v:JSON". */
static void mask_member(struct masker *m, struct mask_place at, struct mp map, struct str key,
                        struct mp value, struct buf *out)
{
    buf_auto struct buf name = BUF_INIT;
    struct mask_place inner = at;
    bool prefixed = at.in_field_set && key.n > 2 && key.p[1] == ':';
    if (prefixed) {
        buf_append(&name, key.p, 2);
        key = (struct str){key.p + 2, key.n - 2};
    }
    if (prefixed && *name.data != 'f') {
        struct mask_place element = at;
        element.in_field_set = false;
        mask_json(m, element, key, &name);
    } else {
        inner = mask_place_below(at, map, key, value);
        inner.kept |= keep_has_key(m->keep, inner.key);
        mask_key(m, at, key, &name);
    }
    mp_put_str(out, buf_str(&name));
    mask_value(m, inner, value, out);
}

static void mask_map(struct masker *m, struct mask_place at, struct mp map, struct buf *out)
{
    const struct kind_version *version;
    /* A manifest of a built-in kind may be embedded anywhere, and in any version. */
    if (at.keys == KEYS_FIELDS && (!at.type || at.levels) &&
        mp_get(map, "metadata").type == MP_MAP &&
        kind_by_gvk(mp_str(mp_get(map, "apiVersion")), mp_str(mp_get(map, "kind")), &version))
        at.type = version->type;
    mp_put_map(out, map.count);
    mp_each(it, map) mask_member(m, at, map, it.key, it.value, out);
}

static void mask_value(struct masker *m, struct mask_place at, struct mp v, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    if (v.type == MP_MAP) {
        mask_map(m, at, v, out);
    } else if (v.type == MP_ARRAY) {
        mp_put_array(out, v.count);
        mp_each(it, v) mask_value(m, at, it.value, out);
    } else if (v.type == MP_STR) {
        mask_string(m, at, v.s, &text);
        mp_put_str(out, buf_str(&text));
    } else if (v.type == MP_BIN) {
        masker_put_value(m, v.s, &text);
        mp_put_bin(out, text.data, text.len);
    } else if (v.type == MP_INT || v.type == MP_UINT || v.type == MP_DOUBLE) {
        mask_number(m, at, v, out);
    } else {
        mp_put(out, v);
    }
}

static struct mask_place place_of_object(struct masker *m, const struct kind *kind, struct str name)
{
    return (struct mask_place){.type = kind->custom ? NULL : kind->versions[0].type,
                               .kept = keep_select(m->keep, kind, name)};
}

void mask_body(struct masker *m, const struct kind *kind, struct str name, struct mp body,
               struct buf *out)
{
    mask_value(m, place_of_object(m, kind, name), body, out);
}

void mask_status(struct masker *m, const struct kind *kind, struct str name, struct mp status,
                 struct buf *out)
{
    struct mask_place at =
        mask_place_below(place_of_object(m, kind, name), (struct mp){0}, STR("status"), status);
    at.kept |= keep_has_key(m->keep, at.key);
    mask_value(m, at, status, out);
}

void mask_caller(struct masker *m, struct mp caller, struct buf *out)
{
    mask_value(m, (struct mask_place){.keys = KEYS_CALLER}, caller, out);
}
