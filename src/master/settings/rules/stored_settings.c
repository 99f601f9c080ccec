#include "master/settings/rules/stored_settings.h"

#include "actors/system/guarded_objects.h"
#include "base/mem.h"
#include "proto/record/record.h"

#include <inttypes.h>

const struct private_secret settings_secret = {.type = SETTINGS_SECRET_TYPE, .key = "settings"};

void stored_settings_free(struct stored_settings *s)
{
    settings_free(&s->values);
    buf_free(&s->unknown);
    *s = (struct stored_settings){0};
}

void stored_settings_copy(const struct stored_settings *s, struct stored_settings *out)
{
    out->version = s->version;
    memcpy(out->origins, s->origins, sizeof out->origins);
    for (enum setting i = 0; i < SETTING_COUNT; i++) settings_set(&out->values, i, s->values.of[i]);
    if (s->unknown.len) buf_append(&out->unknown, s->unknown.data, s->unknown.len);
}

static void stored_read_entry(struct mp entry, enum setting which, struct stored_settings *out)
{
    struct setting_origin *o = &out->origins[which];
    const struct mp value = mp_get(entry, "value");
    mem_auto char *text = value.type == MP_BIN ? mem_strndup(value.s.p, value.s.n) : NULL;
    settings_set(&out->values, which, text);
    *o = (struct setting_origin){.version = (uint64_t)mp_i64(mp_get(entry, "version"), 0),
                                 .is_applied = mp_bool(mp_get(entry, "applied"), false),
                                 .disputed_among = (unsigned)mp_i64(mp_get(entry, "disputed"), 0)};
    for (struct mp_iter it = mp_items(mp_get(entry, "superseded"));
         o->superseded_count < SETTING_SUPERSEDED_MAX && mp_iter_next(&it);)
        o->superseded[o->superseded_count++] = (uint64_t)mp_i64(it.value, 0);
}

int stored_settings_read(struct str packed, struct stored_settings *out, struct error *err)
{
    record_list_auto struct record_list unknown = {0};
    const struct mp root = mp_read(packed.p, packed.n), entries = mp_get(root, "settings");
    if (!mp_valid(packed.p, packed.n) || entries.type != MP_MAP)
        return error_set(err, E_CORRUPT, "they are malformed");
    out->version = (uint64_t)mp_i64(mp_get(root, "version"), 0);
    mp_each(it, entries) {
        enum setting which = setting_find(it.key);
        if (which < SETTING_COUNT)
            stored_read_entry(it.value, which, out);
        else
            record_list_add_pair(&unknown, it.key, FIELD_VALUE(NULL, it.value));
    }
    if (unknown.count) record_write(&out->unknown, RECORD(FIELD_PAIRS(&unknown)));
    return 0;
}

/* Values are written as bytes, because an option or a token file need not be UTF-8. */
void stored_settings_write(const struct stored_settings *s, struct buf *packed)
{
    record_list_auto struct record_list entries = {0};
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        record_list_auto struct record_list superseded = {0};
        const struct setting_origin *o = &s->origins[i];
        const char *value = s->values.of[i];
        for (unsigned k = 0; k < o->superseded_count; k++)
            record_list_add(&superseded, FIELD_INT(NULL, o->superseded[k]));
        record_list_add_pair(
            &entries, str_of(setting_rows[i].name),
            OMIT_EMPTY(RECORD(FIELD_IF(value, FIELD_BYTES("value", value, strlen(value))),
                              OMIT_EMPTY(FIELD_INT("version", o->version)),
                              OMIT_EMPTY(FIELD_BOOL("applied", o->is_applied)),
                              OMIT_EMPTY(FIELD_UINT("disputed", o->disputed_among)),
                              OMIT_EMPTY(FIELD_LIST("superseded", &superseded)))));
    }
    record_write(packed, RECORD(FIELD_INT("version", s->version),
                                FIELD_MAP("settings", FIELD_PAIRS(&entries),
                                          FIELD_IF(s->unknown.len, FIELD_ITEMS_OF(&s->unknown)))));
}

bool stored_settings_equal(const struct stored_settings *a, const struct stored_settings *b)
{
    buf_auto struct buf first = BUF_INIT, second = BUF_INIT;
    stored_settings_write(a, &first);
    stored_settings_write(b, &second);
    return str_eq(buf_str(&first), buf_str(&second));
}

uint64_t stored_settings_adopted(const struct stored_settings *s)
{
    uint64_t adopted = 0;
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (s->values.of[i] && !s->origins[i].is_applied) adopted |= setting_bit(i);
    return adopted;
}

struct doc *stored_settings_to_secret(const struct stored_settings *s, const struct seal_keys *keys)
{
    record_list_auto struct record_list annotations = {0};
    buf_auto struct buf packed = BUF_INIT, body = BUF_INIT;
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_origin *o = &s->origins[i];
        if (!o->version) continue;
        const char *how = !s->values.of[i] ? "reset" : o->is_applied ? "applied" : "adopted";
        mem_auto char *key = mem_printf("settings.logship.io/%s", setting_rows[i].name);
        mem_auto char *text = mem_printf("%s in version %" PRIu64, how, o->version);
        record_list_add_pair(&annotations, str_of(key), FIELD_TEXT(NULL, text));
    }
    record_write(
        &body, RECORD(FIELD_MAP("metadata",
                                OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&annotations))))));
    stored_settings_write(s, &packed);
    return private_secret_seal(&settings_secret, keys, mp_read_buf(&body), buf_str(&packed));
}
