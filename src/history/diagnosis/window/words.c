#include "history/diagnosis/window/words.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "history/versions/text_lines.h"

#include <ctype.h>
#include <inttypes.h>

enum { WORDS_BYTES = 1024, PROSE_WORDS = 3 };

struct str text_after(struct str text, const char *part)
{
    const char *at = text.n ? memmem(text.p, text.n, part, strlen(part)) : NULL;
    return at ? (struct str){at + strlen(part), (size_t)(text.p + text.n - at) - strlen(part)}
              : (struct str){0};
}

static bool is_in_word(char c, const char *extra)
{
    return isalnum((unsigned char)c) || (c && strchr(extra, c));
}

bool text_names(struct str text, struct str name)
{
    if (!name.n || text.n < name.n) return false;
    const char *end = text.p + text.n;
    for (const char *at = text.p; (at = memmem(at, (size_t)(end - at), name.p, name.n)); at++)
        if ((at == text.p || !is_in_word(at[-1], "-_")) &&
            (at + name.n == end || !is_in_word(at[name.n], "-_")))
            return true;
    return false;
}

bool text_next_word(struct str *rest, const char *extra, struct str *word)
{
    for (; rest->n && !is_in_word(*rest->p, extra); rest->n--) rest->p++;
    *word = *rest;
    for (; rest->n && is_in_word(*rest->p, extra); rest->n--) rest->p++;
    word->n -= rest->n;
    return word->n;
}

void text_add_words(struct str text, struct map *words)
{
    for (struct str word; text_next_word(&text, "-_.", &word);)
        map_put(words, word.p, word.n, words);
}

struct str message_of(struct mp map)
{
    enum { MESSAGE_MAX = 2048 };
    struct str text = mp_str(mp_get(map, "message"));
    size_t n = text.n < MESSAGE_MAX ? text.n : MESSAGE_MAX;
    while (n && n < text.n && (text.p[n] & 0xc0) == 0x80) n--;
    return (struct str){text.p, n};
}

void value_put_text(struct mp value, struct buf *out)
{
    mp_each(it, value) value_put_text(it.value, out);
    if (value.type == MP_STR) buf_printf(out, "%.*s\n", STR_ARGS(value.s));
    if (value.type == MP_INT) buf_printf(out, "%" PRId64 "\n", value.i);
}

void text_put_words(struct str text, struct buf *out)
{
    for (struct str word; text_next_word(&text, "", &word);)
        for (size_t i = 0; i < word.n; i++) {
            unsigned char c = (unsigned char)word.p[i];
            if (!i || (isupper(c) && islower((unsigned char)word.p[i - 1]))) buf_putc(out, ' ');
            buf_putc(out, (char)tolower(c));
        }
    buf_putc(out, ' ');
}

bool words_have_phrase(struct str words, const char *phrases)
{
    for (struct str rest = str_of(phrases), phrase; rest.n && str_split(&rest, '|', &phrase);)
        if (text_names(words, phrase)) return true;
    return false;
}

bool text_has_phrase(struct str text, const char *phrases)
{
    buf_auto struct buf words = BUF_INIT;
    text_put_words(text, &words);
    return words_have_phrase(buf_str(&words), phrases);
}

void text_put_without_frames(struct str text, struct buf *out)
{
    bool is_python = false;
    for (struct str line; text.n && str_split(&text, '\n', &line);) {
        is_python = str_starts(line, "  File \"") || (is_python && str_starts(line, "    "));
        bool is_frame = is_python || str_starts(line, "\tat ") || str_starts(line, "    at ") ||
                        (str_starts(line, "\t") && text_has(line, ".go:"));
        if (is_frame || !text_trim(line).n) continue;
        buf_append(out, line.p, line.n);
        buf_putc(out, '\n');
    }
}

static bool is_plain_word(struct str word)
{
    while (word.n && isalpha((unsigned char)*word.p)) word.p++, word.n--;
    return !word.n || str_is(word, ".");
}

bool put_own_words(struct mp value, struct mp other_value, bool with_settings, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT, other = BUF_INIT;
    struct map known = {0};
    value_put_text(value, &text);
    value_put_text(other_value, &other);
    text_add_words(buf_str(&other), &known);
    text_lines_auto struct text_lines own = text_lines_of(buf_str(&text)),
                                      others = text_lines_of(buf_str(&other));
    mem_auto uint32_t *matches = text_lines_match(&others, &own);
    bool found = false, is_file = value.type == MP_STR && text_has(value.s, "\n");
    for (size_t i = 0; i < own.count; i++) {
        struct str rest = text_trim(own.items[i]), word;
        bool is_comment = is_file && (str_starts(rest, "#") || str_starts(rest, "//"));
        if (matches[i] != LINE_IS_NEW || !rest.n || is_comment) continue;
        found = true;
        /* The words of a sentence are too common to identify a change. */
        unsigned count = 0;
        for (struct str line = rest; count <= PROSE_WORDS && text_next_word(&line, "-_./:", &word);)
            count++;
        for (bool first = is_file && with_settings;
             out->len < WORDS_BYTES && text_next_word(&rest, "-_.", &word); first = false)
            if (first || (!map_get(&known, word.p, word.n) &&
                          (count <= PROSE_WORDS || !is_plain_word(word))))
                buf_printf(out, "%.*s\n", STR_ARGS(word));
    }
    map_free(&known);
    return found;
}

enum allusion text_alludes(struct str text, struct str names, struct str except)
{
    enum { WORD_MIN = 4 };
    static const char common[] =
        "client|upstream|name|value|data|file|conf|config|yaml|json|error|enabled|enable|"
        "service|server|http|https|request|true|false|"
        "host|port|timeout|connect|connection|info|warn|level|message|"
        "status|code|example|main|time|type|local|with";
    buf_auto struct buf words = BUF_INIT, parts = BUF_INIT;
    text_put_words(text, &words);
    bool has_any = false, has_all = true;
    text_put_words(names, &parts);
    for (struct str rest = buf_str(&parts), part; text_next_word(&rest, "", &part);) {
        part.n -= part.n > WORD_MIN && str_ends(part, "s") && !words_have_phrase(part, common);
        mem_auto char *forms = mem_printf("%.*s|%.*ss", STR_ARGS(part), STR_ARGS(part));
        if (part.n < WORD_MIN || !isalpha((unsigned char)*part.p)) continue;
        bool is_there = words_have_phrase(buf_str(&words), forms);
        has_all &= is_there;
        has_any |= is_there && !words_have_phrase(part, common) && !text_has_phrase(except, forms);
    }
    return !has_any ? ALLUDES_NOT : has_all ? ALLUDES_FULLY : ALLUDES_PARTLY;
}

bool text_has_number(struct str text, struct str digits)
{
    for (struct str word; text_next_word(&text, "-_.,#", &word);) {
        size_t n = word.n;
        while (n && word.n - n < strlen("ms.") && !isdigit((unsigned char)word.p[n - 1])) n--;
        if (str_eq((struct str){word.p, n}, digits)) return true;
    }
    return false;
}
