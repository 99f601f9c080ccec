#include "setup/settings/settings_text.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/codec/yaml_write.h"
#include "proto/record/record.h"
#include "setup/settings/settings_manifest.h"

/* A setting of a newer version counts as secret, because this program cannot tell. */
static bool is_secret(struct str name)
{
    enum setting which = setting_find(name);
    if (which == SETTING_COUNT) return !str_is(name, LEGACY_KEY);
    return setting_rows[which].traits & SETTING_IS_SECRET;
}

void settings_put_shown(struct mp document, const char *legacy_behavior, bool with_secrets,
                        struct buf *packed)
{
    record_list_auto struct record_list pairs = {0};
    mp_each(it, document)
        record_list_add_pair(&pairs, it.key,
                             is_secret(it.key) && !with_secrets ? FIELD_TEXT(NULL, SETTING_HIDDEN)
                                                                : FIELD_VALUE(NULL, it.value));
    record_write(packed,
                 RECORD(FIELD_PAIRS(&pairs), OMIT_EMPTY(FIELD_TEXT(LEGACY_KEY, legacy_behavior))));
}

/* --- differences --- */

static void put_yaml(struct str name, struct mp value, struct buf *out)
{
    buf_auto struct buf pair = BUF_INIT;
    if (value.type == MP_END) return;
    mem_auto char *key = mem_strndup(name.p, name.n);
    record_write(
        &pair, RECORD(is_secret(name) ? FIELD_TEXT(key, SETTING_HIDDEN) : FIELD_VALUE(key, value)));
    (void)yaml_write(mp_read_buf(&pair), out); /* The value was parsed from JSON, so it is UTF-8. */
}

/* Moves `count` lines from *text to `out`, each behind the sign. If `out` is NULL, the lines are skipped. */
static void move_lines(struct str *text, size_t count, char sign, struct buf *out)
{
    for (struct str line; count && text->n && str_split(text, '\n', &line); count--)
        if (out) buf_printf(out, "%c %.*s\n", sign, STR_ARGS(line));
}

/* Finds the nearest line that both texts have, and stores how many lines precede it in each. The search is limited, so
 * that long texts take linear time. */
static bool find_common_line(struct str before, struct str after, size_t *removed, size_t *added)
{
    enum { DISTANCE_MAX = 200 };
    size_t best = DISTANCE_MAX;
    struct str old, new;
    for (size_t i = 0; i < best && before.n && str_split(&before, '\n', &old); i++) {
        struct str rest = after;
        for (size_t k = 0; i + k < best && rest.n && str_split(&rest, '\n', &new); k++) {
            if (!str_eq(old, new)) continue;
            *removed = i;
            *added = k;
            best = i + k;
        }
    }
    return best < DISTANCE_MAX;
}

static void put_change(struct str name, struct mp before, struct mp after, struct buf *out)
{
    buf_auto struct buf old_text = BUF_INIT, new_text = BUF_INIT;
    if (before.type == after.type && mp_same(before, after)) return;
    put_yaml(name, before, &old_text);
    put_yaml(name, after, &new_text);
    struct str old = buf_str(&old_text), new = buf_str(&new_text);
    size_t removed = 0, added = 0;
    while (!is_secret(name) && find_common_line(old, new, &removed, &added)) {
        move_lines(&old, removed, '-', out);
        move_lines(&new, added, '+', out);
        move_lines(&old, 1, ' ', NULL);
        move_lines(&new, 1, ' ', out);
    }
    move_lines(&old, SIZE_MAX, '-', out);
    move_lines(&new, SIZE_MAX, '+', out);
}

void settings_put_diff(struct mp before, struct mp after, struct buf *out)
{
    mp_each(it, before) put_change(it.key, it.value, mp_get_str(after, it.key), out);
    mp_each(it, after) {
        const struct mp old = mp_get_str(before, it.key);
        if (old.type == MP_END) put_change(it.key, old, it.value, out);
    }
}

/* --- notes --- */

static const struct note {
    const char *field;          /* A master's list of settings, or a flag. */
    const char *before, *after; /* The text around the names of the masters. */
    bool names_options, is_negated;
} notes[] = {
    {.field = "reachable",
     .is_negated = true,
     .before = "No response from ",
     .after = ". A master gets the settings when it returns."},
    {.field = "failed",
     .before = "The settings are not fully in effect on ",
     .after = ". 'logship status' says why."},
    {.field = "overrides",
     .names_options = true,
     .before = "Options override the settings on ",
     .after = ": "},
    {.field = "superseded",
     .names_options = true,
     .before = "Options are superseded and have no effect on ",
     .after = ": "},
    {.field = "needsRestart", .before = "Restart ", .after = " (one master at a time) to use: "},
};

static void put_names(struct mp names, bool as_options, struct buf *out)
{
    const char *separator = "";
    for (struct mp_iter it = mp_items(names); mp_iter_next(&it); separator = ", ") {
        enum setting which = setting_find(mp_str(it.value));
        buf_puts(out, separator);
        if (as_options && which < SETTING_COUNT)
            buf_printf(out, "--%s", setting_rows[which].option);
        else
            printable_put(mp_str(it.value), out);
    }
    buf_putc(out, '\n');
}

/* Masters with the same value share a line, which is written for the first of them. */
static void put_note(const struct note *n, struct mp masters, struct mp master, const char *prefix,
                     struct buf *out)
{
    buf_auto struct buf names = BUF_INIT;
    const struct mp value = mp_get(master, n->field);
    if (value.type == MP_ARRAY ? !value.count : mp_bool(value, false) == n->is_negated) return;
    mp_each(it, masters) {
        if (!str_eq(mp_get(it.value, n->field).raw, value.raw)) continue;
        if (it.value.raw.p < master.raw.p) return;
        buf_puts(&names, names.len ? ", " : "");
        printable_put(mp_str(mp_get(it.value, "name")), &names);
    }
    buf_printf(out, "%s%s%.*s%s", prefix, n->before, STR_ARGS(buf_str(&names)), n->after);
    put_names(value, n->names_options, out);
}

void settings_put_notes(struct mp state, const char *prefix, struct buf *out)
{
    const struct mp adopted = mp_get(state, "adopted"), masters = mp_get(state, "masters");
    if (adopted.count) {
        buf_printf(
            out, "%sAdopted from the masters' options, and kept unless a file sets them: ", prefix);
        put_names(adopted, false, out);
    }
    for (size_t i = 0; i < COUNT_OF(notes); i++)
        mp_each(it, masters) put_note(&notes[i], masters, it.value, prefix, out);
}
