/* Converts between settings and the document that administrators read and write. */
#include "master/settings/rules/settings.h"

#include "base/mem.h"
#include "base/spelling.h"
#include "proto/codec/json.h"

enum { KEY_MAX = 64 };

/* --- keys that are not settings --- */

static const char *const machine_options[] = {"dir",
                                              "id",
                                              "name",
                                              "cluster",
                                              "peer",
                                              "join",
                                              "node-port-of",
                                              "api-of",
                                              "advertise-address",
                                              "advertise-node",
                                              "api",
                                              "node",
                                              "ca",
                                              "cert",
                                              "key",
                                              "ca-key",
                                              "join-tokens",
                                              "seal-key",
                                              "account-key",
                                              "manage-keys",
                                              "admin-kubeconfig",
                                              "edges",
                                              "keyframe-entries",
                                              "keyframe-mib",
                                              "max-log-format",
                                              "debug",
                                              "ignore-cluster-settings"};

static int refuse_key(struct str key, struct error *err)
{
    struct spelling near = {.typed = key};
    if (key.n > KEY_MAX) return error_set(err, E_INVALID, "a key is too long to be a setting");
    for (size_t i = 0; i < COUNT_OF(machine_options); i++)
        if (str_is(key, machine_options[i]))
            return error_set(
                err, E_INVALID,
                "%s belongs to one machine, not to the cluster: give that master the option --%s",
                machine_options[i], machine_options[i]);
    for (const struct setting_row *row = setting_rows; row < setting_rows + SETTING_COUNT; row++) {
        if (str_is(key, row->option))
            return error_set(err, E_INVALID,
                             "there is no setting '%s': put the content of the file under '%s'",
                             row->option, row->name);
        spelling_consider(&near, row->name);
    }
    if (!near.closest)
        return error_set(err, E_INVALID, "there is no setting '%.*s'", STR_ARGS(key));
    return error_set(err, E_INVALID, "there is no setting '%.*s'; did you mean '%s'?",
                     STR_ARGS(key), near.closest);
}

static int check_other_key(struct str key, struct mp value, struct error *err)
{
    static const struct {
        const char *key, *value;
    } fixed[] = {{.key = "apiVersion", .value = "logship.io/v1"},
                 {.key = "kind", .value = "ClusterSettings"},
                 {.key = "audit-log-format", .value = "json"}};
    for (size_t i = 0; i < COUNT_OF(fixed); i++) {
        if (!str_is(key, fixed[i].key)) continue;
        if (mp_is(value, fixed[i].value)) return 0;
        return error_set(err, E_INVALID, "%s must be %s", fixed[i].key, fixed[i].value);
    }
    return refuse_key(key, err);
}

/* --- reading --- */

static char item_separator(const struct setting_row *row)
{
    return row->shape == SETTING_AS_LINES ? '\n' : ',';
}

/* Booleans and fractions are refused, because YAML has lost their spelling. */
static bool put_scalar(struct mp value, struct buf *text)
{
    if (value.type == MP_STR)
        buf_append(text, value.s.p, value.s.n);
    else if (value.type == MP_INT || value.type == MP_UINT)
        json_write(value, text);
    else
        return false;
    return true;
}

/* Joins the items of a list, or the pairs of a map as KEY=VALUE. */
static bool put_joined(struct mp items, char separator, struct buf *text)
{
    mp_each(it, items) {
        if (text->len) buf_putc(text, separator);
        if (it.map) buf_printf(text, "%.*s=", STR_ARGS(it.key));
        if (!put_scalar(it.value, text)) return false;
    }
    return true;
}

/* Appends the value as an option or its file would have it. Returns false if its type does not suit the setting. */
static bool put_option_text(enum setting which, struct mp value, struct buf *text)
{
    const struct setting_row *row = &setting_rows[which];
    bool has_pairs = which == SETTING_KEEP_PAST || which == SETTING_OIDC_REQUIRED_CLAIM;
    bool has_items = has_pairs || row->shape == SETTING_AS_LIST || row->shape == SETTING_AS_LINES ||
                     row->group == GROUP_RANGES;
    if ((value.type == MP_ARRAY && has_items) || (value.type == MP_MAP && has_pairs))
        return put_joined(value, item_separator(row), text);
    if (value.type == MP_DOUBLE && which == SETTING_KUBERNETES_VERSION) {
        json_write(value, text);
        if (str_is(buf_str(text), "1.2")) buf_putc(text, '0'); /* YAML reads 1.20 as 1.2. */
        return true;
    }
    if (value.type != MP_MAP || row->shape != SETTING_AS_DOCUMENT) return put_scalar(value, text);
    json_write(value, text);
    return true;
}

static int read_setting(enum setting which, struct mp value, struct settings *out,
                        struct error *err)
{
    static const char *const wanted[] = {[SETTING_AS_TEXT] = "a string; put it in quotes",
                                         [SETTING_AS_NUMBER] = "a whole number",
                                         [SETTING_AS_LIST] = "a list of strings",
                                         [SETTING_AS_LINES] = "a list of strings",
                                         [SETTING_AS_DOCUMENT] = "a document with fields"};
    const struct setting_row *row = &setting_rows[which];
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "");
    if (!put_option_text(which, value, &text)) {
        if (!row->alternative)
            return error_set(err, E_INVALID, "%s must be %s", row->name, wanted[row->shape]);
        return error_set(err, E_INVALID, "%s must be %s or %s", row->name, row->default_text,
                         row->alternative);
    }
    if (strlen(text.data) != text.len)
        return error_set(err, E_INVALID, "%s must not contain a NUL character", row->name);
    if (!text.len && !*row->default_text) {
        settings_set(out, which, "");
        return 0;
    }
    if (row->traits & SETTING_IS_FILE && which != SETTING_WEB_UI_CLIENT_SECRET &&
        value.type == MP_STR && !strpbrk(text.data, "\n,;\t{"))
        return error_set(err, E_INVALID, "%s must hold the content of the file, not its name",
                         row->name);
    return settings_parse(out, which, buf_str(&text), row->name, err);
}

int settings_read(struct mp document, struct settings *out, uint64_t *nulls, struct error *err)
{
    uint64_t reset = 0;
    int rc = 0;
    if (document.type != MP_MAP)
        return error_set(
            err, E_INVALID,
            "the settings must be keys with values, such as 'keep-past: 30d', or {} for none");
    for (struct mp_iter it = mp_items(document); !rc && mp_iter_next(&it);) {
        enum setting which = setting_find(it.key);
        if (which == SETTING_COUNT)
            rc = check_other_key(it.key, it.value, err);
        else if (it.value.type == MP_NIL)
            reset |= setting_bit(which);
        else
            rc = read_setting(which, it.value, out, err);
    }
    if (rc) settings_free(out);
    if (!rc && nulls) *nulls = reset;
    return rc;
}

/* --- writing --- */

static void write_items(struct str text, char separator, struct buf *packed)
{
    size_t mark = mp_begin(packed);
    uint32_t count = 0;
    for (struct str item; text.n && str_split(&text, separator, &item); count++)
        mp_put_str(packed, item);
    mp_end_array(packed, mark, count);
}

static void write_setting(enum setting which, struct str text, struct buf *packed)
{
    const struct setting_row *row = &setting_rows[which];
    if (row->shape == SETTING_AS_LIST || row->shape == SETTING_AS_LINES)
        write_items(text, item_separator(row), packed);
    else if (which == SETTING_KEEP_PAST && !text.n)
        mp_put_z(packed, "forever");
    else if (row->shape == SETTING_AS_TEXT || json_parse(text.p, text.n, packed, NULL))
        mp_put_str(packed, text);
}

void settings_write(const struct settings *s, struct buf *packed)
{
    size_t mark = mp_begin(packed);
    uint32_t count = 0;
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        if (!s->of[which]) continue;
        mp_put_z(packed, setting_rows[which].name);
        write_setting(which, str_of(s->of[which]), packed);
        count++;
    }
    mp_end_map(packed, mark, count);
}
