#include "setup/settings/settings_manifest.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/yaml_file.h"
#include "proto/object/legacy_behavior.h"
#include "proto/record/record.h"
#include "setup/master/setting_args.h"

void settings_manifest_free(struct settings_manifest *f)
{
    settings_free(&f->values);
}

uint64_t settings_manifest_keys(const struct settings_manifest *f)
{
    uint64_t keys = f->nulls | f->hidden;
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        if (f->values.of[which]) keys |= setting_bit(which);
    return keys;
}

int settings_read_option(struct settings *s, enum setting which, const char *value,
                         struct error *err)
{
    buf_auto struct buf content = BUF_INIT;
    mem_auto char *option = mem_printf("--%s", setting_rows[which].option);
    if (!*value) {
        settings_set(s, which, setting_default(which));
        return 0;
    }
    if (!(setting_rows[which].traits & SETTING_IS_FILE))
        return settings_parse(s, which, str_of(value), option, err);
    int rc = setting_file_read(which, value, &content, err);
    return rc ? rc : settings_parse(s, which, buf_str(&content), value, err);
}

/* An empty file is an error, because it is usually the output of a command that failed. */
static int parse_document(struct str saved, struct yaml_file *out, struct error *err)
{
    int rc = yaml_file_parse(saved, out, err);
    if (rc == E_NOTFOUND)
        return error_set(err, E_INVALID,
                         "the file is empty. To use the default for every setting, write {}");
    if (rc == E_EXISTS)
        return error_set(err, E_INVALID,
                         "the file has several documents. Put all settings into one, with a policy "
                         "or configuration below its key, such as audit-policy");
    if (rc || mp_read_buf(&out->packed).type == MP_MAP) return rc;
    return error_set(err, E_INVALID, "the file must have lines such as 'keep-past: 30d'");
}

static int read_legacy_behavior(struct mp value, struct settings_manifest *out, struct error *err)
{
    out->legacy_behavior = mp_is(value, LEGACY_BEHAVIOR_ENABLED)    ? LEGACY_BEHAVIOR_ENABLED
                           : mp_is(value, LEGACY_BEHAVIOR_DISABLED) ? LEGACY_BEHAVIOR_DISABLED
                                                                    : NULL;
    if (out->legacy_behavior) return 0;
    return error_set(err, E_INVALID, LEGACY_KEY " must be enabled or disabled");
}

/* Returns the setting whose content a key such as "audit-policy-file" names, or SETTING_COUNT. */
static enum setting find_inlined(struct str key)
{
    if (!str_ends(key, "-file")) return SETTING_COUNT;
    enum setting which = setting_find((struct str){key.p, key.n - strlen("-file")});
    return which < SETTING_COUNT && setting_rows[which].traits & SETTING_IS_FILE ? which
                                                                                 : SETTING_COUNT;
}

static int inline_file(struct mp document, enum setting which, struct mp value, const char *dir,
                       struct settings_manifest *out, struct error *err)
{
    const char *name = setting_rows[which].name;
    struct str given = mp_str(value);
    if (mp_get(document, name).type != MP_END)
        return error_set(err, E_INVALID, "give either %s or %s-file", name, name);
    if (value.type == MP_NIL) {
        out->nulls |= setting_bit(which);
        return 0;
    }
    if (!given.n || !dir) return error_set(err, E_INVALID, "%s-file must name a file", name);
    mem_auto char *path = mem_printf("%s%.*s", given.p[0] == '/' ? "" : dir, STR_ARGS(given));
    return settings_read_option(&out->values, which, path, err);
}

/* Except for a client's secret, the content of each kind of file has spaces, commas or colons, so a single word is a
 * path that lacks its suffix. */
static bool is_path(struct mp value)
{
    struct str text = mp_str(value);
    for (size_t i = 0; i < text.n; i++)
        if (strchr(" \t\n,;:", text.p[i])) return false;
    return text.n > 0;
}

/* Handles the keys that only this command knows, and adds the others to `plain`. */
static int sort_pair(struct str key, struct mp value, struct record_list *plain,
                     struct settings_manifest *out, struct error *err)
{
    enum setting which = setting_find(key);
    unsigned traits = which < SETTING_COUNT ? setting_rows[which].traits : 0;
    if (str_is(key, LEGACY_KEY)) return read_legacy_behavior(value, out, err);
    if (traits & SETTING_IS_SECRET && mp_is(value, SETTING_HIDDEN))
        out->hidden |= setting_bit(which);
    else if (traits & SETTING_IS_FILE && which != SETTING_WEB_UI_CLIENT_SECRET && is_path(value))
        return error_set(err, E_INVALID,
                         "%.*s holds the content of a file. To name a file, write %.*s-file",
                         STR_ARGS(key), STR_ARGS(key));
    else if (find_inlined(key) == SETTING_COUNT)
        record_list_add_pair(plain, key, FIELD_VALUE(NULL, value));
    return 0;
}

int settings_manifest_parse(struct str text, const char *dir, struct settings_manifest *out,
                            struct error *err)
{
    yaml_file_auto struct yaml_file file = {0};
    buf_auto struct buf rest = BUF_INIT;
    record_list_auto struct record_list plain = {0};
    int rc = parse_document(text, &file, err);
    const struct mp document = mp_read_buf(&file.packed);
    for (struct mp_iter it = mp_items(document); !rc && mp_iter_next(&it);)
        rc = sort_pair(it.key, it.value, &plain, out, err);
    if (rc) return rc;
    record_write(&rest, RECORD(FIELD_PAIRS(&plain)));
    rc = settings_read(mp_read_buf(&rest), &out->values, &out->nulls, err);
    for (struct mp_iter it = mp_items(document); !rc && mp_iter_next(&it);) {
        enum setting which = find_inlined(it.key);
        if (which < SETTING_COUNT) rc = inline_file(document, which, it.value, dir, out, err);
    }
    return rc;
}

int settings_manifest_read(const char *path, struct settings_manifest *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    bool is_input = strcmp(path, "-") == 0;
    const char *slash = strrchr(path, '/');
    mem_auto char *dir = mem_strndup(path, slash ? (size_t)(slash + 1 - path) : 0);
    out->name = is_input ? "standard input" : path;
    int rc = text_file_read(is_input ? "/dev/stdin" : path, &text, err);
    if (rc) return rc;
    rc = settings_manifest_parse(buf_str(&text), dir, out, err);
    return rc ? error_wrap(err, rc, "%s", out->name) : 0;
}

int settings_manifest_put_request(const struct settings_manifest *f, struct mp stored,
                                  struct buf *json, struct error *err)
{
    buf_auto struct buf values = BUF_INIT;
    record_list_auto struct record_list more = {0};
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        const char *name = setting_rows[which].name;
        const struct mp kept = mp_get(stored, name);
        if (f->nulls & setting_bit(which))
            record_list_add_pair(&more, str_of(name), FIELD_NULL(NULL));
        if (!(f->hidden & setting_bit(which))) continue;
        if (kept.type == MP_END)
            return error_set(err, E_INVALID,
                             "%s: %s is " SETTING_HIDDEN
                             ", but this cluster has no such value to keep. Remove the line, or "
                             "make the file with 'logship settings show --show-secrets'",
                             f->name, name);
        record_list_add_pair(&more, str_of(name), FIELD_VALUE(NULL, kept));
    }
    settings_write(&f->values, &values);
    record_write_json(json, RECORD(FIELD_OTHERS(&values), FIELD_PAIRS(&more)));
    return 0;
}
