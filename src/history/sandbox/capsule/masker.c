#include "history/sandbox/capsule/masker.h"

#include "base/arena.h"
#include "base/mem.h"
#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/vocabulary.h"

#include <ctype.h>
#include <strings.h>

struct masker *masker_new(const char *ns, const char *const *keep)
{
    struct masker *m = mem_new(struct masker);
    *m = (struct masker){
        .stand_ins = stand_ins_new(), .keep = keep_new(keep), .ns = str_of(ns), .learning = true};
    return m;
}

void masker_free(struct masker *m)
{
    struct map *sets[] = {&m->objects, &m->services, &m->enums, &m->texts, &m->words};
    for (size_t i = 0; i < COUNT_OF(sets); i++) map_free(sets[i]);
    keep_free(m->keep);
    stand_ins_free(m->stand_ins);
    mem_free(m);
}

void masker_begin(struct masker *m)
{
    m->learning = false;
    stand_ins_begin(m->stand_ins);
}

static void masker_note(struct masker *m, struct map *set, struct str text)
{
    if (text.n && !masker_set_has(set, text))
        map_put(set, arena_text(m->stand_ins->arena, text), text.n, m);
}

static void masker_note_enums(struct masker *m, struct mp schema, bool enumerated)
{
    if (enumerated && schema.type == MP_STR) masker_note(m, &m->enums, schema.s);
    mp_each(it, schema)
        masker_note_enums(m, it.value, it.map ? str_is(it.key, "enum") : enumerated);
}

void masker_note_object(struct masker *m, const struct kind *kind, struct str name, struct mp body)
{
    masker_note(m, &m->objects, name);
    if (kind == kind_service) masker_note(m, &m->services, name);
    if (kind == kind_crd) masker_note_enums(m, mp_get(body, "spec"), false);
    keep_note_object(m->keep, kind, name, body);
}

/* Moves the next run of letters, digits, bytes outside ASCII and characters of `more` from *rest to *word. */
static bool take_run(struct str *rest, const char *more, struct str *word)
{
    size_t begin = 0, end = 0;
    for (; end < rest->n; end++) {
        unsigned char c = (unsigned char)rest->p[end];
        if (isalnum(c) || c >= 0x80 || (c && strchr(more, c))) continue;
        if (end > begin) break;
        begin = end + 1;
    }
    if (end == begin) return false;
    *word = (struct str){rest->p + begin, end - begin};
    *rest = (struct str){rest->p + end, rest->n - end};
    return true;
}

void masker_put_kept(struct masker *m, struct str text, struct buf *out)
{
    if (m->learning && !masker_set_has(&m->texts, text)) {
        masker_note(m, &m->texts, text);
        for (struct str rest = text, word; take_run(&rest, "", &word);)
            masker_note(m, &m->words, word);
    }
    mask_text(m->stand_ins, text, out);
}

/* --- values --- */

void masker_put_value(struct masker *m, struct str text, struct buf *out)
{
    if (text.n) stand_in_put(m->stand_ins, STAND_IN_VALUE, text, out);
}

/* Returns the Service in a host name of the form [POD.]SERVICE[.NAMESPACE[.svc...]], or an empty string. */
static struct str service_of_host(const struct masker *m, struct str host)
{
    struct str labels[4] = {{0}};
    for (size_t i = 0; i < COUNT_OF(labels) && str_split(&host, '.', &labels[i]);) i++;
    for (size_t i = 0; i < 2; i++) {
        bool here = !labels[i + 1].n || (str_eq(labels[i + 1], m->ns) &&
                                         (!labels[i + 2].n || str_is(labels[i + 2], "svc")));
        if (here && masker_set_has(&m->services, labels[i]) &&
            (!i || masker_set_has(&m->objects, labels[0])))
            return labels[i];
    }
    return (struct str){0};
}

static bool names_credential(struct str key)
{
    static const char *const parts[] = {"pass", "pw", "secret", "token", "key", "cred", "pin"};
    mem_auto char *name = mem_printf("%.*s", STR_ARGS(key));
    for (size_t i = 0; i < COUNT_OF(parts); i++)
        if (strcasestr(name, parts[i])) return true;
    return false;
}

void masker_put_setting(struct masker *m, struct str key, struct str text, struct buf *out)
{
    struct map seen = {0};
    buf_auto struct buf identity = BUF_INIT;
    /* POSTGRES_PASSWORD=postgres must neither name the Service postgres nor equal DB_HOST=postgres. */
    if (masker_set_has(&m->services, text) && names_credential(key)) {
        buf_putc(&identity, '\0');
        buf_append(&identity, text.p, text.n);
        masker_put_value(m, buf_str(&identity), out);
        return;
    }
    masker_put_value(m, text, out);
    for (struct str rest = text, host; m->services.count && take_run(&rest, "-._", &host);) {
        struct str service = service_of_host(m, host);
        if (!service.n || map_put(&seen, service.p, service.n, m)) continue;
        buf_puts(out, " http://");
        mask_text(m->stand_ins, service, out);
    }
    map_free(&seen);
}

/* --- messages --- */

/* Matches counts, exit codes and quantities such as 512Mi, but nothing as long as a PIN. */
static bool is_short_number(struct str word)
{
    if (word.n > 1 && *word.p == 'v') word = (struct str){word.p + 1, word.n - 1};
    size_t digits = 0;
    while (digits < word.n && isdigit((unsigned char)word.p[digits])) digits++;
    struct str unit = {word.p + digits, word.n - digits};
    return digits && (unit.n ? digits <= 5 && word_list_has("m k M G T Ki Mi Gi Ti ms s h", unit)
                             : digits <= 3);
}

/* Appends a token, which is a piece of a message without white space, if all of it may stay. */
static bool put_known_token(struct masker *m, struct str token, struct buf *out)
{
    buf_auto struct buf masked = BUF_INIT;
    bool whole =
        masker_set_has(&m->texts, token) || is_short_number(token) || vocabulary_has(token);
    if (!whole && stand_in_exists(m->stand_ins, STAND_IN_VALUE, token)) return false;
    mask_text(m->stand_ins, token, &masked);
    /* An @ follows the password in a URL. It also occurs in the placeholder of a person, and before a digest. */
    const char *at = masked.len ? memchr(masked.data, '@', masked.len) : NULL;
    bool is_person = at && str_starts(buf_str(&masked), "person-");
    if (!whole && at && !is_person && !str_starts(str_of(at), "@sha256:")) return false;
    size_t words = 0;
    for (struct str rest = buf_str(&masked), word; !whole && take_run(&rest, "", &word); words++)
        if (!masker_set_has(&m->words, word) && !is_short_number(word) && !vocabulary_has(word) &&
            !str_is(word, "2001"))
            return false;
    if (!whole && !words && token.n > 2) return false;
    buf_append(out, masked.data, masked.len);
    return true;
}

/* Returns the token in the bytes from `begin` to `end`, without the quotes and punctuation around it. */
static struct str trim_token(const char *begin, const char *end)
{
    while (begin < end && *begin && strchr("\"'([{", *begin)) begin++;
    while (begin < end && end[-1] && strchr("\"')]},.:;", end[-1])) end--;
    return (struct str){begin, (size_t)(end - begin)};
}

/* Returns whether nothing had to be replaced by a value's placeholder. Adjacent unknown tokens share one placeholder,
 * which is that of the value if they quote one completely. */
static bool put_tokens(struct masker *m, struct str text, struct buf *out)
{
    buf_auto struct buf known = BUF_INIT;
    const char *end = text.p + text.n, *written = text.p;
    struct str hidden = {0};
    bool all = true;
    for (const char *at = text.p, *stop; at < end; at = stop + (stop < end)) {
        for (stop = at; stop < end && !isspace((unsigned char)*stop);) stop++;
        struct str token = trim_token(at, stop);
        buf_clear(&known);
        if (!token.n) continue;
        bool stays = put_known_token(m, token, &known);
        if (stays) masker_put_value(m, hidden, out);
        if (stays || !hidden.n) buf_append(out, written, (size_t)(token.p - written));
        buf_append(out, known.data, known.len);
        written = token.p + token.n;
        const char *from = stays ? written : hidden.n ? hidden.p : token.p;
        hidden = (struct str){from, (size_t)(written - from)};
        all &= stays;
    }
    masker_put_value(m, hidden, out);
    buf_append(out, written, (size_t)(end - written));
    return all;
}

void masker_put_message(struct masker *m, struct str text, struct buf *out)
{
    /* While learning, not all words are known yet, and unknown ones would be mistaken for values. */
    if (!m->learning && text.n) put_tokens(m, text, out);
}

void masker_put_literal(struct masker *m, struct str text, struct buf *out)
{
    buf_auto struct buf known = BUF_INIT;
    if (m->learning) return;
    if (put_tokens(m, text, &known))
        buf_append(out, known.data, known.len);
    else
        masker_put_value(m, text, out);
}

void masker_put_expression(struct masker *m, struct str text, struct buf *out)
{
    for (size_t i = 0, end; !m->learning && i < text.n; i = end) {
        char c = text.p[i];
        end = i + 1;
        if (c == '/' && end < text.n && text.p[end] == '/') {
            while (end < text.n && text.p[end] != '\n') end++;
            continue;
        }
        buf_putc(out, c);
        if (c != '"' && c != '\'') continue;
        /* A literal ends with as many quotes as it starts with, which is one or three. */
        size_t quotes = i + 2 < text.n && text.p[i + 1] == c && text.p[i + 2] == c ? 3 : 1;
        buf_append(out, text.p + i, quotes - 1);
        end = i + quotes;
        while (end < text.n &&
               (text.n - end < quotes || memcmp(text.p + end, text.p + i, quotes) != 0))
            end += text.p[end] == '\\' && end + 1 < text.n ? 2 : 1;
        masker_put_literal(m, (struct str){text.p + i + quotes, end - i - quotes}, out);
        if (end == text.n) break;
        buf_append(out, text.p + i, quotes);
        end += quotes;
    }
}
