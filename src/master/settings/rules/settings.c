#include "master/settings/rules/settings.h"

#include "base/mem.h"
#include "master/settings/rules/settings_parsers.h"

#include <assert.h>
#include <inttypes.h>

static_assert(SETTING_COUNT < 64, "a set of settings fits into a uint64_t");

void settings_free(struct settings *s)
{
    for (enum setting which = 0; which < SETTING_COUNT; which++) settings_set(s, which, NULL);
}

void settings_set(struct settings *s, enum setting which, const char *text)
{
    char *copy = text ? mem_strdup(text) : NULL;
    mem_free(s->of[which]);
    s->of[which] = copy;
}

const char *settings_get(const struct settings *s, enum setting which)
{
    return s->of[which] ? s->of[which] : setting_default(which);
}

char *setting_help(enum setting which)
{
    const struct setting_row *row = &setting_rows[which];
    const char *usual = row->default_meaning ? row->default_meaning : row->default_text;
    struct buf help = BUF_INIT;
    buf_puts(&help, row->help);
    if (row->valid.min)
        buf_printf(&help, ", from %" PRIu64 " to %" PRIu64, row->valid.min, row->valid.max);
    if (*usual) buf_printf(&help, " (default: %s)", usual);
    return buf_detach(&help);
}

enum setting setting_find(struct str name)
{
    enum setting which = 0;
    while (which < SETTING_COUNT && !str_is(name, setting_rows[which].name)) which++;
    return which;
}

uint64_t settings_number(const struct settings *s, enum setting which)
{
    uint64_t n;
    return str_to_u64(str_of(settings_get(s, which)), &n) ? n : 0;
}

bool settings_is_default(const struct settings *s, enum setting which)
{
    return strcmp(settings_get(s, which), setting_default(which)) == 0;
}

uint64_t settings_differences(const struct settings *a, const struct settings *b)
{
    uint64_t set = 0;
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        if (strcmp(settings_get(a, which), settings_get(b, which)) != 0) set |= setting_bit(which);
    return set;
}

int settings_parse(struct settings *s, enum setting which, struct str text, const char *label,
                   struct error *err)
{
    const struct setting_row *row = &setting_rows[which];
    buf_auto struct buf terminated = BUF_INIT, canonical = BUF_INIT;
    buf_append(&terminated, str_not_null(text.p), text.n);
    const struct setting_input in = {.row = row, .label = label, .text = buf_str(&terminated)};
    int rc = row->parse(&in, &canonical, err);
    if (!rc) settings_set(s, which, canonical.len ? canonical.data : row->default_text);
    return rc;
}

void setting_put_words(enum setting which, const char *text, struct buf *words)
{
    const struct setting_row *row = &setting_rows[which];
    char separator = row->shape == SETTING_AS_LINES ? '\n' : '\0';
    assert(!(row->traits & SETTING_IS_FILE));
    for (struct str rest = str_of(text), value; rest.n && str_split(&rest, separator, &value);)
        buf_printf(words, "--%s%c%.*s%c", row->option, 0, STR_ARGS(value), 0);
}
