#include "terminal/options.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/printable.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>

const char *cli_program = "logship";

static void options_help(const char *verb, const char *about, const struct option_row *rows,
                         size_t count)
{
    printf("usage: %s %s [options]\n\n%s\n\noptions:\n", cli_program, verb, about);
    for (size_t i = 0; i < count; i++) {
        char left[64];
        const char *meaning = rows[i].help, *dashes = rows[i].name[1] ? "--" : "-";
        if (rows[i].type == OPTION_FLAG) {
            snprintf(left, sizeof left, "%s%s", dashes, rows[i].name);
        } else {
            const char *gap = strstr(meaning, "  ");
            snprintf(left, sizeof left, "%s%s %.*s", dashes, rows[i].name, (int)(gap - meaning),
                     meaning);
            meaning = gap + 2;
        }
        printf("  %-26s %s%s\n", left, meaning, rows[i].required ? " (required)" : "");
    }
    printf("  %-26s show this help\n", "--help");
    bool some = false;
    for (size_t i = 0; i < count; i++) {
        if (rows[i].name[1]) continue;
        printf("%s --%s",
               some ? "" : "\nFor backward compatibility, these forms are also accepted:",
               rows[i].name);
        some = true;
    }
    if (some) putchar('\n');
}

const struct option_row *options_find(struct option_rows rows, struct str name)
{
    for (size_t i = 0; i < rows.count; i++) {
        const struct option_row *row = &rows.items[i];
        if (row->type == OPTION_ROWS)
            row = options_find(*(const struct option_rows *)row->value, name);
        if (row && str_is(name, row->name)) return row;
    }
    return NULL;
}

void option_list_add(struct option_list *list, const char *item)
{
    list->items = mem_resize(list->items, (list->count + 2) * sizeof *list->items);
    list->items[list->count++] = item;
    list->items[list->count] = NULL;
}

/* Stores the value in the row's variable. Returns an error message if the value is invalid, and NULL otherwise. */
static const char *options_store(const struct option_row *row, const char *value)
{
    uint64_t number;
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
    assert(row->type == OPTION_NUMBER || row->type == OPTION_UNSIGNED);
    unsigned long long number = 0;
    if (row->type == OPTION_UNSIGNED)
        number = *(unsigned *)row->value;
    else
        memcpy(&number, row->value, sizeof number);
    return number ? mem_printf("%llu", number) : NULL;
}

static int options_mistake(const char *verb, const char *text, const char *word)
{
    fprintf(stderr, "%s %s: %s: %s\nTry '%s %s --help'.\n", cli_program, verb, word, text,
            cli_program, verb);
    return -1;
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

static void options_flatten(struct option_rows rows, struct buf *out)
{
    for (size_t i = 0; i < rows.count; i++)
        if (rows.items[i].type == OPTION_ROWS)
            options_flatten(*(const struct option_rows *)rows.items[i].value, out);
        else
            buf_append(out, &rows.items[i], sizeof *rows.items);
}

int options_parse(const char *verb, const char *about, const struct option_row *rows, size_t count,
                  int argc, char **argv, int *operands)
{
    buf_auto struct buf flat = BUF_INIT;
    options_flatten((struct option_rows){rows, count}, &flat);
    rows = (const void *)flat.data;
    count = flat.len / sizeof *rows;
    int kept = 0;
    mem_auto bool *given = mem_zalloc(count + 1);
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i];
        if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
            options_help(verb, about, rows, count);
            return 1;
        }
        struct option_word w;
        if (!options_split(word, &w)) {
            argv[++kept] = argv[i];
            continue;
        }
        const struct option_row *row = options_find((struct option_rows){rows, count}, w.name);
        if (!row) return options_mistake(verb, "there is no such option", word);
        given[row - rows] = true;
        if (row->type == OPTION_FLAG) {
            bool off = w.value && strcmp(w.value, "false") == 0;
            if (w.value && !off && strcmp(w.value, "true") != 0)
                return options_mistake(verb, "takes no value", word);
            *(bool *)row->value = !off;
            continue;
        }
        const char *value = w.value ? w.value : ++i < argc ? argv[i] : NULL;
        if (!value) return options_mistake(verb, "needs a value", word);
        const char *mistake = options_store(row, value);
        if (mistake) return options_mistake(verb, mistake, word);
    }
    for (size_t i = 0; i < count; i++)
        if (rows[i].required && !given[i]) {
            fprintf(stderr, "%s %s: option --%s is required\nTry '%s %s --help'.\n", cli_program,
                    verb, rows[i].name, cli_program, verb);
            return -1;
        }
    if (operands)
        *operands = kept;
    else if (kept)
        return options_mistake(verb, "unexpected argument", argv[1]);
    for (size_t i = 0; i < count; i++) {
        const struct option_reader *reader = rows[i].value;
        if (rows[i].type == OPTION_READER && !reader->read(verb, reader->text)) return -1;
    }
    return 0;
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
