#include "setup/machine/options_file.h"

#include "base/mem.h"

#include <ctype.h>

#define REPLACED_VARIABLE "LOGSHIP_REPLACED"

static bool names_option(const char *word)
{
    return str_starts(str_of(word), "--");
}

static void add_split(struct option_list *words, struct str word)
{
    const char *equals = str_starts(word, "--") ? memchr(word.p, '=', word.n) : NULL;
    size_t n = equals ? (size_t)(equals - word.p) : word.n;
    option_list_add(words, mem_strndup(word.p, n));
    if (equals) option_list_add(words, mem_strndup(equals + 1, word.n - n - 1));
}

/* Returns the start of the value in the last assignment to `variable`, or NULL if there is none. Sets *line to the
 * start of that line. */
static const char *find_value(const char *variable, struct str text, const char **line)
{
    const char *found = NULL;
    size_t n = strlen(variable);
    for (struct str one; str_split(&text, '\n', &one);) {
        const char *begin = one.p;
        while (one.n && isblank((unsigned char)*one.p)) one.p++, one.n--;
        if (one.n <= n || !str_starts(one, variable) || one.p[n] != '=') continue;
        *line = begin;
        found = one.p + n + 1;
    }
    return found;
}

static void remove_assignments(struct buf *text, const char *name)
{
    const char *line = NULL;
    while (text->len && find_value(name, buf_str(text), &line)) {
        size_t at = (size_t)(line - text->data);
        const char *end = memchr(line, '\n', text->len - at);
        size_t next = end ? (size_t)(end + 1 - text->data) : text->len;
        memmove(text->data + at, text->data + next, text->len - next);
        text->len -= next - at;
    }
}

static int parse_variable(struct options_file *f, struct str text, struct error *err)
{
    const char *line = NULL, *p = text.n ? find_value(f->variable, text, &line) : NULL;
    if (!p) return error_set(err, E_INVALID, "it has no line %s=...", f->variable);
    const char *end = text.p + text.n, *word = NULL;
    char last = '\n';
    if (p < end && (*p == '"' || *p == '\'')) last = *p++;
    for (; p < end && *p != last; p++) {
        bool continues = *p == '\\' && p + 1 < end && (p[1] == '\n' || p[1] == '\r');
        if (!continues && strchr("\\\"'", *p))
            return error_set(err, E_INVALID,
                             "the value of %s must not contain quotation marks or backslashes",
                             f->variable);
        bool parts = continues || isspace((unsigned char)*p);
        if (parts && word) add_split(&f->words, (struct str){word, (size_t)(p - word)});
        word = parts ? NULL : word ? word : p;
        if (continues) p += p[1] == '\r' && p + 2 < end && p[2] == '\n' ? 2 : 1;
    }
    if (word) add_split(&f->words, (struct str){word, (size_t)(p - word)});
    if (p == end && last != '\n')
        return error_set(err, E_INVALID, "the value of %s has no closing quotation mark",
                         f->variable);
    const char *rest = memchr(p, '\n', (size_t)(end - p));
    buf_append(&f->before, text.p, (size_t)(line - text.p));
    if (rest) buf_append(&f->after, rest + 1, (size_t)(end - rest - 1));
    return 0;
}

int options_file_parse(struct options_file *f, struct str text, struct error *err)
{
    struct options_file aside = {.variable = REPLACED_VARIABLE};
    const char *line;
    if (!text.n || !find_value(REPLACED_VARIABLE, text, &line)) return parse_variable(f, text, err);
    int rc = parse_variable(&aside, text, err);
    buf_append(&aside.before, aside.after.data, aside.after.len);
    remove_assignments(&aside.before, REPLACED_VARIABLE);
    if (!rc) rc = parse_variable(f, buf_str(&aside.before), err);
    f->replaced = aside.words;
    aside.words = (struct option_list){0};
    options_file_free(&aside);
    return rc;
}

static int put_variable(const char *variable, const struct option_list *words,
                        const char *before_option, struct buf *text, struct error *err)
{
    buf_printf(text, "%s=\"", variable);
    for (size_t i = 0; i < words->count; i++) {
        const char *word = words->items[i];
        if (!*word || strpbrk(word, " \t\r\n\v\f\\\"'$`"))
            return error_set(err, E_INVALID,
                             "'%s' cannot be used as an argument in a systemd unit: it is empty, "
                             "or contains whitespace, a quotation mark, \\ or $",
                             word);
        buf_printf(text, "%s%s", !i ? "" : names_option(word) ? before_option : " ", word);
    }
    buf_puts(text, "\"\n");
    return 0;
}

int options_file_put(const struct options_file *f, struct buf *text, struct error *err)
{
    buf_append(text, f->before.data, f->before.len);
    int rc = f->replaced.count ? put_variable(REPLACED_VARIABLE, &f->replaced, " ", text, err) : 0;
    if (!rc) rc = put_variable(f->variable, &f->words, " \\\n  ", text, err);
    if (!rc) buf_append(text, f->after.data, f->after.len);
    return rc;
}

static void free_all(struct option_list *words)
{
    for (size_t i = 0; i < words->count; i++) mem_free((char *)words->items[i]);
    mem_free((void *)words->items);
    *words = (struct option_list){0};
}

void options_file_free(struct options_file *f)
{
    free_all(&f->words);
    free_all(&f->replaced);
    buf_free(&f->before);
    buf_free(&f->after);
}

static const char *find_option(const struct option_list *words, const char *name)
{
    for (size_t i = words->count; i-- > 0;) {
        if (strcmp(words->items[i], name) != 0) continue;
        const char *next = words->items[i + 1];
        return next && !names_option(next) ? next : "";
    }
    return NULL;
}

const char *options_file_get(const struct options_file *f, const char *name)
{
    const char *value = find_option(&f->words, name);
    return value ? value : find_option(&f->configured, name);
}

uint64_t options_file_number(const struct options_file *f, const char *name)
{
    uint64_t number;
    return str_to_u64(str_of(options_file_get(f, name)), &number) ? number : 0;
}

void options_file_remove(struct options_file *f, const char *name)
{
    size_t kept = 0;
    bool goes = false;
    for (size_t i = 0; i < f->words.count; i++) {
        const char *word = f->words.items[i];
        if (names_option(word)) goes = strcmp(word, name) == 0;
        if (goes)
            mem_free((char *)word);
        else
            f->words.items[kept++] = word;
    }
    f->words.count = kept;
    if (f->words.items) f->words.items[kept] = NULL;
}

void options_file_set(struct options_file *f, const char *name, const char *value)
{
    const char *now = options_file_get(f, name);
    size_t times = 0;
    for (size_t i = 0; i < f->words.count; i++) times += strcmp(f->words.items[i], name) == 0;
    /* An unchanged option keeps its position in the file. */
    if (times == 1 && strcmp(now, value ? value : "") == 0) return;
    char *copy = value ? mem_strdup(value) : NULL;
    options_file_remove(f, name);
    option_list_add(&f->words, mem_strdup(name));
    if (copy) option_list_add(&f->words, copy);
}

void options_file_merge(struct options_file *f, const struct option_list *words)
{
    struct option_list split = {0};
    for (size_t i = 0; i < words->count; i++) add_split(&split, str_of(words->items[i]));
    for (size_t i = 0; i < split.count; i++)
        if (names_option(split.items[i])) options_file_remove(f, split.items[i]);
    for (size_t i = 0; i < split.count; i++) option_list_add(&f->words, mem_strdup(split.items[i]));
    free_all(&split);
}

/* Appends copies of all occurrences of the option, with their values. */
static void copy_option(const struct option_list *from, const char *name, struct option_list *to)
{
    bool is_wanted = false;
    for (size_t i = 0; i < from->count; i++) {
        if (names_option(from->items[i])) is_wanted = strcmp(from->items[i], name) == 0;
        if (is_wanted) option_list_add(to, mem_strdup(from->items[i]));
    }
}

void options_file_set_aside(struct options_file *f, const char *name)
{
    if (!find_option(&f->replaced, name)) copy_option(&f->words, name, &f->replaced);
    options_file_remove(f, name);
}

void options_file_take_back(struct options_file *f,
                            bool (*is_due)(const void *ctx, const char *name), const void *ctx)
{
    struct option_list kept = {0};
    for (size_t i = 0; i < f->replaced.count; i++) {
        const char *name = f->replaced.items[i];
        if (!names_option(name)) continue;
        struct option_list *to = is_due(ctx, name) ? &f->words : &kept;
        if (!find_option(to, name)) copy_option(&f->replaced, name, to);
    }
    free_all(&f->replaced);
    f->replaced = kept;
}

int options_file_set_variable(struct options_file *f, const char *name, const char *value,
                              struct error *err)
{
    if (strpbrk(value, "\r\n"))
        return error_set(err, E_INVALID, "%s has a line break: correct it, or unset it", name);
    remove_assignments(&f->before, name);
    remove_assignments(&f->after, name);
    buf_printf(&f->before, "%s=\"", name);
    for (const char *c = value; *c; c++)
        buf_printf(&f->before, "%s%c", strchr("\"\\$`", *c) ? "\\" : "", *c);
    buf_puts(&f->before, "\"\n");
    return 0;
}
