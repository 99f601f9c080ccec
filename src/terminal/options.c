#include "terminal/options.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/redact.h"
#include "proto/scalar/duration.h"
#include "proto/scalar/moment.h"
#include "terminal/option_hints.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>

const char *cli_program = "logship";

char *option_form(const struct option_row *row)
{
    struct buf text = BUF_INIT;
    if (row->letter) buf_printf(&text, "-%c, ", row->letter);
    buf_printf(&text, "--%s", row->name);
    if (row->type != OPTION_FLAG)
        buf_printf(&text, " %.*s", (int)(strstr(row->help, "  ") - row->help), row->help);
    return buf_detach(&text);
}

bool option_takes(const struct option_row *row, const char *placeholder)
{
    return row->type != OPTION_FLAG && str_starts(str_of(row->help), placeholder) &&
           row->help[strlen(placeholder)] == ' ';
}

char *option_meaning(const struct option_row *row)
{
    struct buf text = BUF_INIT;
    buf_puts(&text, row->type == OPTION_FLAG ? row->help : strstr(row->help, "  ") + 2);
    if (row->required) buf_puts(&text, " (required)");
    return buf_detach(&text);
}

static bool option_has_alias(const struct option_row *row, struct str name)
{
    if (row->letter && name.n == 1 && *name.p == row->letter) return true;
    if (!row->aliases) return false;
    for (struct str rest = str_of(row->aliases), alias; str_split(&rest, ' ', &alias);)
        if (str_eq(alias, name)) return true;
    return false;
}

const struct option_row *options_find(struct option_rows rows, struct str name)
{
    for (size_t i = 0; i < rows.count; i++) {
        const struct option_row *row = &rows.items[i];
        if (row->type == OPTION_ROWS)
            row = options_find(*(const struct option_rows *)row->value, name);
        if (row && (str_is(name, row->name) || option_has_alias(row, name))) return row;
    }
    return NULL;
}

static void option_put_aliases(struct option_rows rows, const struct option_row *row,
                               struct buf *out)
{
    if (row->letter) buf_printf(out, " --%c", row->letter);
    if (!row->aliases) return;
    for (struct str rest = str_of(row->aliases), alias; str_split(&rest, ' ', &alias);)
        if (options_find(rows, alias) == row)
            buf_printf(out, " --%.*s (for --%s)", STR_ARGS(alias), row->name);
}

void options_print(struct option_rows rows, FILE *out)
{
    buf_auto struct buf aliases = BUF_INIT;
    fputs("\noptions:\n", out);
    for (size_t i = 0; i < rows.count; i++) {
        mem_auto char *form = option_form(&rows.items[i]),
                      *meaning = option_meaning(&rows.items[i]);
        fprintf(out, "  %-25s  %s\n", form, meaning);
        option_put_aliases(rows, &rows.items[i], &aliases);
    }
    fprintf(out, "  %-25s  show this help\n", "--help");
    if (aliases.len) fprintf(out, "\nThese older spellings are also accepted:%s\n", aliases.data);
}

void option_list_add(struct option_list *list, const char *item)
{
    list->items = mem_resize(list->items, (list->count + 2) * sizeof *list->items);
    list->items[list->count++] = item;
    list->items[list->count] = NULL;
}

static const char *options_store_duration(struct option_duration *d, const char *value)
{
    enum { MS_NS = 1000 * 1000 };
    uint64_t seconds;
    int64_t ns, age_s;
    if (str_to_u64(str_of(value), &seconds) && seconds <= UINT_MAX)
        d->ms = seconds * 1000;
    else if (!duration_parse(str_of(value), &ns, NULL) && ns >= 0)
        d->ms = ((uint64_t)ns + MS_NS - 1) / MS_NS;
    else if (moment_parse_age(str_of(value), &age_s)) /* This form also has days. */
        d->ms = (uint64_t)age_s * 1000;
    else
        return "the value must be a duration, such as 30s, 5m or 2h";
    d->text = value;
    return NULL;
}

const char *option_store(const struct option_row *row, const char *value)
{
    uint64_t number;
    if (row->type == OPTION_DURATION) return options_store_duration(row->value, value);
    if (row->type == OPTION_TEXT)
        *(const char **)row->value = value;
    else if (row->type == OPTION_READER)
        ((struct option_reader *)row->value)->text = value;
    else if (row->type == OPTION_LIST)
        option_list_add(row->value, value);
    else if (!str_to_u64(str_of(value), &number))
        return "the value must be a number";
    else if (row->type == OPTION_UNSIGNED && number > UINT_MAX)
        return "the value is too large: it can be at most 4294967295";
    else if (row->type == OPTION_UNSIGNED)
        *(unsigned *)row->value = (unsigned)number;
    else
        memcpy(row->value, &number, sizeof number);
    return NULL;
}

static const char *option_list_text(const struct option_list *list)
{
    struct buf text = BUF_INIT;
    if (list->count < 2) return list->count ? list->items[0] : NULL;
    for (size_t i = 0; i < list->count; i++)
        buf_printf(&text, "%s%s", i ? "," : "", list->items[i]);
    return buf_detach(&text);
}

const char *option_text(const struct option_row *row)
{
    if (row->type == OPTION_LIST) return option_list_text(row->value);
    if (row->type == OPTION_TEXT) return *(const char **)row->value;
    if (row->type == OPTION_READER) return ((const struct option_reader *)row->value)->text;
    if (row->type == OPTION_DURATION) return ((const struct option_duration *)row->value)->text;
    assert(row->type == OPTION_NUMBER || row->type == OPTION_UNSIGNED);
    unsigned long long number = 0;
    if (row->type == OPTION_UNSIGNED)
        number = *(unsigned *)row->value;
    else
        memcpy(&number, row->value, sizeof number);
    return number ? mem_printf("%llu", number) : NULL;
}

void option_put_shown(const struct option_row *row, struct buf *out)
{
    if (row->type == OPTION_FLAG)
        buf_puts(out, *(bool *)row->value ? "true" : "false");
    else if (option_takes(row, "TOKEN"))
        buf_puts(out, REDACTED);
    else if (row->type != OPTION_LIST)
        redact_put(str_of(option_text(row)), out);
    const struct option_list *list = row->type == OPTION_LIST ? row->value : NULL;
    for (size_t i = 0; list && i < list->count; i++) {
        if (i) buf_putc(out, ',');
        redact_put(str_of(list->items[i]), out);
    }
}

void options_report_mistake(const char *verb, const char *text)
{
    buf_auto struct buf message = BUF_INIT;
    mem_auto char *command = mem_printf("%s%s%s", cli_program, *verb ? " " : "", verb);
    buf_printf(&message, "%s: %s\nTry '%s --help'.\n", command, text, command);
    printable_escape(&message, 0, PRINTABLE_LINES);
    fputs(message.data, stderr);
}

static int options_mistake(const char *verb, const char *text, const char *word)
{
    mem_auto char *message = mem_printf("%s: %s", word, text);
    options_report_mistake(verb, message);
    return -1;
}

static int options_unknown(const char *verb, struct option_rows rows, struct str name,
                           const char *word)
{
    const char *closest = option_hints_suggest(rows, name);
    if (!closest) return options_mistake(verb, "there is no such option", word);
    mem_auto char *text = mem_printf("there is no such option; did you mean --%s?", closest);
    return options_mistake(verb, text, word);
}

struct option_word {
    struct str name;
    const char *value; /* The value if it is part of the same argument, and otherwise NULL. */
};

/* Splits an argument of the form "--name" or "--name=VALUE", or as in kubectl "-o", "-oVALUE" or "-o=VALUE". Returns
 * false if the argument is not an option. */
static bool options_split(const char *word, struct option_word *out)
{
    bool is_long = strncmp(word, "--", 2) == 0;
    if (word[0] != '-' || !word[1]) return false;
    const char *name = word + (is_long ? 2 : 1);
    size_t n = is_long ? strcspn(name, "=") : 1;
    bool equal = name[0] && name[n] == '=';
    *out = (struct option_word){{name, n}, name[0] && name[n] ? name + n + equal : NULL};
    return true;
}

struct option_rows options_of(const struct buf *array)
{
    return (struct option_rows){(const void *)array->data, array->len / sizeof(struct option_row)};
}

void options_append(struct option_rows rows, struct buf *array)
{
    for (size_t i = 0; i < rows.count; i++)
        if (rows.items[i].type == OPTION_ROWS)
            options_append(*(const struct option_rows *)rows.items[i].value, array);
        else if (!options_find(options_of(array), str_of(rows.items[i].name)))
            buf_append(array, &rows.items[i], sizeof *rows.items);
}

bool options_is_help(const char *word)
{
    return !strcmp(word, "--help") || !strcmp(word, "-h");
}

bool options_are_complete(struct option_rows rows, int count, char *const *words)
{
    for (int i = 0; i < count; i++) {
        struct option_word w;
        const struct option_row *row =
            options_split(words[i], &w) ? options_find(rows, w.name) : NULL;
        if (!row || (row->type != OPTION_FLAG && !w.value && ++i == count)) return false;
    }
    return true;
}

int options_read(const char *verb, struct option_rows rows, int argc, char **argv, int *operands,
                 bool *given)
{
    *operands = 0;
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i];
        struct option_word w;
        if (options_is_help(word)) return 1;
        if (!options_split(word, &w)) {
            argv[++*operands] = argv[i];
            continue;
        }
        const struct option_row *row = options_find(rows, w.name);
        if (!row) return options_unknown(verb, rows, w.name, word);
        given[row - rows.items] = true;
        if (row->type == OPTION_FLAG) {
            bool off = w.value && strcmp(w.value, "false") == 0;
            if (w.value && !off && strcmp(w.value, "true") != 0)
                return options_mistake(verb, "takes no value", word);
            *(bool *)row->value = !off;
            continue;
        }
        const char *value = w.value ? w.value : ++i < argc ? argv[i] : NULL;
        if (!value) return options_mistake(verb, "needs a value", word);
        const char *mistake = option_store(row, value);
        if (mistake) return options_mistake(verb, mistake, word);
    }
    return 0;
}

bool options_finish(const char *verb, struct option_rows rows, const bool *given)
{
    for (size_t i = 0; i < rows.count; i++) {
        if (!rows.items[i].required || given[i]) continue;
        mem_auto char *text = mem_printf("option --%s is required", rows.items[i].name);
        options_report_mistake(verb, text);
        return false;
    }
    for (size_t i = 0; i < rows.count; i++) {
        const struct option_reader *reader = rows.items[i].value;
        if (rows.items[i].type == OPTION_READER && !reader->read(verb, reader->text)) return false;
    }
    return true;
}

bool options_read_all(const char *verb, struct option_rows rows, int argc, char **argv, bool *given)
{
    int operands, rc = options_read(verb, rows, argc, argv, &operands, given);
    if (rc > 0 || (!rc && operands))
        rc = options_mistake(verb, "unexpected argument", rc ? "--help" : argv[1]);
    return !rc;
}

bool options_parse(const char *verb, struct option_rows rows, int argc, char **argv)
{
    buf_auto struct buf flat = BUF_INIT;
    options_append(rows, &flat);
    const struct option_rows all = options_of(&flat);
    mem_auto bool *given = mem_zalloc(all.count + 1);
    return options_read_all(verb, all, argc, argv, given) && options_finish(verb, all, given);
}

void arg_list_add(struct arg_list *a, const char *name, const char *value)
{
    option_list_add(&a->words, name);
    if (value) option_list_add(&a->words, value);
}

void arg_list_add_number(struct arg_list *a, const char *name, unsigned long long value)
{
    if (value) arg_list_add(a, name, mem_printf("%llu", value));
}

int cli_fail(const char *verb, const struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, err->text[0] ? err->text : error_string(err->code));
    printable_escape(&text, 0, PRINTABLE_LINES);
    fprintf(stderr, "%s %s: %s\n", cli_program, verb, text.data);
    return 1;
}
