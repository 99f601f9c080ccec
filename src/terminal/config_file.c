#include "terminal/config_file.h"

#include "base/intern.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "base/text_file.h"
#include "proto/codec/mp.h"
#include "terminal/option_hints.h"
#include "terminal/print.h"

#include <strings.h>

enum { CONFIG_FILE_MAX = 256 << 10, CONFIG_ITEMS_MAX = 1000, CONFIG_KEY_SHOWN = 64 };

static const char *const config_sections[] = {"init", "join", "follow", "master", "node"};
#define CONFIG_SECTIONS "init, join, follow, master and node"

static struct mp config_get(const struct config_file *f, const char *section)
{
    return mp_get(mp_read_buf(&f->yaml.packed), section);
}

bool config_has(const struct config_file *f, const char *section, const char *key)
{
    struct mp keys = config_get(f, section);
    return key ? mp_get(keys, key).type != MP_END : keys.type == MP_MAP && keys.count;
}

/* Returns "FILE:LINE". `key` is NULL for the section itself. */
static char *config_place(const struct config_file *f, const char *section, const char *key)
{
    mem_auto char *steps =
        key ? mem_printf("[\"%s\"][\"%s\"]", section, key) : mem_printf("[\"%s\"]", section);
    return mem_printf("%s:%zu", f->path, yaml_place_line(&f->yaml.place, str_of(steps)));
}

int config_blame(const struct config_file *f, const char *section, const char *key,
                 struct error *err)
{
    mem_auto char *place = config_place(f, section, key);
    return error_wrap(err, E_INVALID, "%s", place);
}

/* --- the file --- */

static int config_check_section(const char *name, struct mp keys, struct error *err)
{
    struct spelling near = {.typed = str_of(name)};
    for (size_t i = 0; i < COUNT_OF(config_sections); i++) {
        spelling_consider(&near, config_sections[i]);
        if (strcmp(name, config_sections[i]) != 0) continue;
        if (keys.type == MP_MAP || keys.type == MP_NIL) return 0;
        return error_set(err, E_INVALID,
                         "the section %s must have indented lines of the form 'OPTION: VALUE'",
                         name);
    }
    if (near.closest && keys.type == MP_MAP)
        return error_set(err, E_INVALID, "there is no section '%s'; did you mean '%s'?", name,
                         near.closest);
    return error_set(err, E_INVALID,
                     "there is no section '%.*s'. Indent each option below the command that "
                     "takes it; the sections are " CONFIG_SECTIONS,
                     CONFIG_KEY_SHOWN, name);
}

int config_file_parse(const char *path, struct str text, struct config_file *out, struct error *err)
{
    out->path = path;
    out->yaml.keeps_spelling = true;
    /* A file of comments is meant that way, but an empty one is usually the output of a command that failed. */
    int rc = yaml_file_parse(text, &out->yaml, err);
    if (rc == E_NOTFOUND && text_trim(text).n) return 0;
    if (rc == E_NOTFOUND) error_set(err, rc, "the file is empty. To set no option, write {}");
    if (rc == E_EXISTS) error_set(err, rc, "the file has several documents. Merge them into one");
    const struct mp sections = mp_read_buf(&out->yaml.packed);
    if (!rc && sections.type != MP_MAP)
        rc = error_set(err, E_INVALID, "the file must consist of the sections " CONFIG_SECTIONS);
    if (rc) return error_wrap(err, E_INVALID, "%s", path);
    mp_each(it, sections) {
        mem_auto char *name = mem_strndup(str_not_null(it.key.p), it.key.n);
        if (config_check_section(name, it.value, err)) return config_blame(out, name, NULL, err);
    }
    return 0;
}

int config_file_read(const char *path, struct config_file *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read_bytes(path, CONFIG_FILE_MAX, &text, err);
    if (rc) return rc;
    text_decode(&text);
    return config_file_parse(path, buf_str(&text), out, err);
}

/* --- one option --- */

/* Aliases are not accepted, so that an option has only one key, which cannot be repeated. */
static const struct option_row *config_find_row(const struct config_section *s, const char *key,
                                                struct error *err)
{
    buf_auto struct buf flat = BUF_INIT;
    const struct option_row *row = options_find(s->rows, str_of(key));
    if (row && strcmp(row->name, key) == 0) return row;
    options_append(s->rows, &flat);
    const char *closest =
        row ? row->name : option_hints_suggest(options_of(&flat), str_of(key + strspn(key, "-")));
    if (closest)
        error_set(err, E_INVALID, "'logship %s' has no option '%s'; did you mean '%s'?", s->name,
                  key, closest);
    else
        error_set(err, E_INVALID,
                  "'logship %s' has no option '%.*s'. Move it to another section, or look it up "
                  "with 'logship %s --help'",
                  s->name, CONFIG_KEY_SHOWN, key, s->name);
    return NULL;
}

/* Returns "true", "false", or NULL for any other value. */
static const char *config_flag_value(struct mp value)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on"};
    for (size_t i = 0; value.type == MP_STR && i < COUNT_OF(words); i++)
        if (value.s.n == strlen(words[i]) && !strncasecmp(value.s.p, words[i], value.s.n))
            return words[i % 2];
    return NULL;
}

static int config_check_text(const struct option_row *row, struct mp value, struct error *err)
{
    struct str text = mp_str(value);
    if (value.type == MP_NIL)
        return error_set(err, E_INVALID, "%s needs a value. For the default, remove the line",
                         row->name);
    if (value.type != MP_STR || (text.n && memchr(text.p, 0, text.n)))
        return error_set(err, E_INVALID, "%s must be a single value, as in '%s: VALUE'", row->name,
                         row->name);
    /* The file is copied, and services have another working directory than the operator's shell. */
    if ((option_takes(row, "FILE") || option_takes(row, "DIR")) && text.n && *text.p != '/' &&
        !str_is(text, "-"))
        return error_set(err, E_INVALID, "%s must be an absolute path, which begins with /",
                         row->name);
    return 0;
}

/* The items of a list, or the pairs of a map, repeat an option that may be repeated. For one that takes a
 * comma-separated list, they are joined. */
static int config_put_items(const struct option_row *row, struct mp items, struct option_list *out,
                            struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    if (items.count > CONFIG_ITEMS_MAX)
        return error_set(err, E_INVALID, "%s can have at most %d items", row->name,
                         CONFIG_ITEMS_MAX);
    mp_each(it, items) {
        if (it.value.type != MP_STR)
            return error_set(err, E_INVALID,
                             "each item of %s must be a single value, and \"\" if it is empty",
                             row->name);
        if (config_check_text(row, it.value, err)) return E_INVALID;
        if (text.len) buf_putc(&text, ',');
        if (it.map) buf_printf(&text, "%.*s%c", STR_ARGS(it.key), option_hints_pair_sign(row));
        buf_append(&text, it.value.s.p, it.value.s.n);
        if (row->type != OPTION_LIST) continue;
        option_list_add(out, istr_get(buf_str(&text)));
        buf_clear(&text);
    }
    if (row->type != OPTION_LIST) option_list_add(out, istr_get(buf_str(&text)));
    return 0;
}

static int config_put_values(const struct option_row *row, struct mp value, struct option_list *out,
                             struct error *err)
{
    bool takes_items =
        row->type == OPTION_LIST || option_takes(row, "LIST") || option_takes(row, "CIDR[,CIDR]");
    if (row->type == OPTION_FLAG && !config_flag_value(value))
        return error_set(err, E_INVALID, "%s must be true or false", row->name);
    if (takes_items && (value.type == MP_ARRAY || value.type == MP_MAP))
        return config_put_items(row, value, out, err);
    if (config_check_text(row, value, err)) return E_INVALID;
    option_list_add(out, row->type == OPTION_FLAG ? config_flag_value(value) : istr_get(value.s));
    return 0;
}

struct config_entry {
    const struct option_row *row;
    struct option_list values;
};

static void config_entry_free(struct config_entry *e)
{
    mem_free((void *)e->values.items);
}
#define config_entry_auto __attribute__((cleanup(config_entry_free)))

static int config_entry_read(const struct config_section *s, const struct mp_iter *pair,
                             struct config_entry *out, struct error *err)
{
    mem_auto char *key = mem_strndup(str_not_null(pair->key.p), pair->key.n);
    out->row = config_find_row(s, key, err);
    if (out->row && !config_put_values(out->row, pair->value, &out->values, err)) return 0;
    config_blame(s->file, s->name, key, err);
    return E_INVALID;
}

/* --- a section --- */

int config_section_put_words(const struct config_section *s, struct option_list *out,
                             struct error *err)
{
    mp_each(it, config_get(s->file, s->name)) {
        config_entry_auto struct config_entry e = {0};
        if (config_entry_read(s, &it, &e, err)) return E_INVALID;
        for (size_t i = 0; i < e.values.count; i++) {
            bool is_flag = e.row->type == OPTION_FLAG;
            if (is_flag && strcmp(e.values.items[i], "false") == 0) continue;
            option_list_add(out, istr_printf("--%s", e.row->name));
            if (!is_flag) option_list_add(out, e.values.items[i]);
        }
    }
    return 0;
}

/* A reader prints its own mistake after the name of the command, so the place is passed as a part of that name. */
static bool config_entry_store(const struct config_entry *e, const char *verb_and_place)
{
    struct error err = {0};
    for (size_t i = 0; i < e->values.count; i++) {
        const char *value = e->values.items[i], *mistake = NULL;
        if (e->row->type == OPTION_FLAG)
            *(bool *)e->row->value = strcmp(value, "true") == 0;
        else
            mistake = option_store(e->row, value);
        if (!mistake) continue;
        error_set(&err, E_INVALID, "%s: %s", e->row->name, mistake);
        return !cli_fail(verb_and_place, &err);
    }
    const struct option_reader *reader = e->row->value;
    return e->row->type != OPTION_READER || reader->read(verb_and_place, reader->text);
}

bool config_section_apply(const struct config_section *s, const char *verb, bool *given)
{
    mp_each(it, config_get(s->file, s->name)) {
        config_entry_auto struct config_entry e = {0};
        struct error err = {0};
        if (config_entry_read(s, &it, &e, &err)) return !cli_fail(verb, &err);
        mem_auto char *place = config_place(s->file, s->name, e.row->name),
                      *verb_and_place = mem_printf("%s: %s", verb, place);
        if (given[e.row - s->rows.items])
            print_line(stderr, "%s %s: warning: %s has no effect, because --%s is given too",
                       cli_program, verb_and_place, e.row->name, e.row->name);
        else if (!config_entry_store(&e, verb_and_place))
            return false;
        given[e.row - s->rows.items] |= e.values.count > 0;
    }
    return true;
}

void config_locate_error(const struct config_file *f, const char *section, struct error *err)
{
    for (const char *at = err->text; (at = strstr(at, "--"));) {
        at += strlen("--");
        mem_auto char *key = mem_strndup(at, strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-"));
        if (!config_has(f, section, key)) continue;
        config_blame(f, section, key, err);
        return;
    }
}
