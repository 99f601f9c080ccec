#include "setup/settings/settings_start.h"

#include "proto/object/legacy_behavior.h"

static int refuse_option(const struct settings_manifest *f, const char *option, const char *key,
                         struct error *err)
{
    return error_set(err, E_CONFLICT, "--%s contradicts %s in %s; remove one of them", option, key,
                     f->name);
}

static int check_values(const struct settings_manifest *f, const struct settings *options,
                        struct error *err)
{
    settings_auto struct settings both = {0};
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        settings_set(&both, which, f->values.of[which] ? f->values.of[which] : options->of[which]);
    int rc = settings_check(&f->values, err);
    if (!rc) rc = settings_check_limits(&f->values, NULL, err);
    if (rc) return error_wrap(err, rc, "%s", f->name);
    rc = settings_check(&both, err);
    return rc ? error_wrap(err, rc, "%s conflicts with the command-line options", f->name) : 0;
}

int settings_start_check(struct settings_manifest *f, const struct settings *options,
                         const char *legacy, bool is_new_cluster, struct error *err)
{
    buf_auto struct buf request = BUF_INIT;
    uint64_t different = settings_differences(&f->values, options) & settings_manifest_keys(f);
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        if (options->of[which] && different & setting_bit(which))
            return refuse_option(f, setting_rows[which].option, setting_rows[which].name, err);
    /* A new cluster has no values for hidden settings, whereas an existing one must check the file itself. */
    int rc = f->hidden ? 0 : check_values(f, options, err);
    if (f->hidden && is_new_cluster)
        rc = settings_manifest_put_request(f, (struct mp){0}, &request, err);
    if (rc) return rc;
    if (legacy && f->legacy_behavior && strcmp(legacy, f->legacy_behavior) != 0)
        return refuse_option(f, LEGACY_KEY, LEGACY_KEY, err);
    if (is_new_cluster && !f->legacy_behavior)
        f->legacy_behavior = legacy ? istr_of(legacy) : LEGACY_BEHAVIOR_DISABLED;
    return 0;
}

void settings_start_put_words(const struct settings_manifest *f, bool with_ranges,
                              struct option_list *words)
{
    buf_auto struct buf text = BUF_INIT;
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        const struct setting_row *row = &setting_rows[which];
        if (f->values.of[which] && row->traits & SETTING_NEEDS_RESTART &&
            (with_ranges || row->group != GROUP_RANGES))
            setting_put_words(which, f->values.of[which], &text);
    }
    for (struct str rest = buf_str(&text), word; rest.n && str_split(&rest, '\0', &word);)
        option_list_add(words, istr_get(word));
    if (!f->legacy_behavior) return;
    option_list_add(words, "--" LEGACY_KEY);
    option_list_add(words, f->legacy_behavior);
}
