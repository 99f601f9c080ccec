#include "setup/machine/init_settings.h"

#include "base/mem.h"
#include "setup/settings/settings_start.h"

/* The values of a repeated option add up if the setting is a list. Otherwise the last one counts. */
static int read_option(const struct option_list *words, enum setting which, struct settings *out,
                       struct error *err)
{
    const struct setting_row *row = &setting_rows[which];
    mem_auto char *option = mem_printf("--%s", row->option);
    buf_auto struct buf text = BUF_INIT;
    bool adds_up = !(row->traits & SETTING_IS_FILE) &&
                   (row->shape == SETTING_AS_LIST || row->shape == SETTING_AS_LINES);
    for (size_t i = 0; i + 1 < words->count; i++) {
        if (strcmp(words->items[i], option) != 0) continue;
        if (!adds_up) buf_clear(&text);
        if (text.len) buf_putc(&text, row->shape == SETTING_AS_LINES ? '\n' : ',');
        buf_puts(&text, words->items[i + 1]);
    }
    return text.len ? settings_read_option(out, which, text.data, err) : 0;
}

int init_settings_read(struct machine *m, const char *path, const struct options_file *given,
                       bool is_new_cluster, struct settings_manifest *out, struct error *err)
{
    settings_auto struct settings options = {0};
    int rc = settings_manifest_read(path, out, err);
    for (enum setting which = 0; !rc && which < SETTING_COUNT; which++)
        rc = read_option(&given->words, which, &options, err);
    if (!rc) rc = settings_start_check(out, &options, is_new_cluster, err);
    if (!rc)
        rc = settings_start_choose_legacy(out, options_file_get(given, "--" LEGACY_KEY),
                                          is_new_cluster, err);
    if (rc || !(settings_manifest_keys(out) & setting_bit(SETTING_NODE_MTU))) return rc;
    unsigned mtu = (unsigned)settings_number(&out->values, SETTING_NODE_MTU);
    if (m->mtu && m->mtu != mtu)
        return error_set(err, E_CONFLICT, "--mtu contradicts node-mtu in %s; remove one of them",
                         out->name);
    m->mtu = mtu;
    return 0;
}
