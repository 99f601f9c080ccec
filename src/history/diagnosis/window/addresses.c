#include "history/diagnosis/window/addresses.h"

#include "base/mem.h"
#include "history/diagnosis/window/words.h"

#include <ctype.h>

/* Each search for a port reads the whole text, so their number is limited. */
enum { SETTING_MAX = 128, SIBLINGS_MAX = 64 };

/* A placeholder such as $(HOST) stays part of its word, which then is no address. */
#define WORD_CHARACTERS "-._:/@$%+{}"

static bool is_host(struct str text)
{
    struct str rest = text, word;
    return text_next_word(&rest, "-._", &word) && word.n == text.n &&
           isalnum((unsigned char)*text.p);
}

static unsigned port_of(struct str text)
{
    uint64_t port;
    return str_to_u64(text, &port) && port <= UINT16_MAX ? (unsigned)port : 0;
}

/* The port for DB_HOST may be in DB_PORT. */
static unsigned find_sibling_port(struct str text, struct str setting)
{
    if (!str_ends(setting, "_HOST")) return 0;
    mem_auto char *name = mem_printf("\n%.*s_PORT=", (int)(setting.n - strlen("_HOST")), setting.p);
    struct str rest = str_starts(text, name + 1) ? text_after(text, "=") : text_after(text, name),
               value;
    return rest.n && str_split(&rest, '\n', &value) ? port_of(value) : 0;
}

/* CART_SERVICE holds an address, but SERVICE_ACCOUNT does not. */
static bool names_address(struct str setting)
{
    buf_auto struct buf words = BUF_INIT;
    if (!setting.n || setting.n > SETTING_MAX) return false;
    text_put_words(setting, &words);
    return words_have_phrase(buf_str(&words), "host|hostname|addr|address|url|uri|endpoint") ||
           str_ends(buf_str(&words), " service ") || str_ends(buf_str(&words), " server ");
}

static bool parse_address(struct address_search *s, struct str word, struct named_address *out)
{
    struct str after_scheme = text_after(word, "://"), rest = after_scheme.n ? after_scheme : word,
               authority, host;
    /* gRPC writes "dns:///HOST". */
    if (str_starts(word, "dns:///")) rest = text_after(word, ":///");
    if (!rest.n || !str_split(&rest, '/', &authority)) return false;
    while (text_after(authority, "@").n) authority = text_after(authority, "@");
    str_split(&authority, ':', &host);
    *out = (struct named_address){s->previous, host, .port = port_of(authority)};
    if (!is_host(host) || (authority.p && !out->port)) return false;
    bool has_hint = names_address(s->previous);
    out->is_certain =
        after_scheme.n || has_hint || str_ends(host, ".svc") || text_after(host, ".svc.").n;
    if (!out->port && after_scheme.n)
        out->port = str_starts(word, "http:") ? 80 : str_starts(word, "https:") ? 443 : 0;
    else if (!out->port && has_hint && s->siblings++ < SIBLINGS_MAX)
        out->port = find_sibling_port(s->text, s->previous);
    return out->is_certain || out->port;
}

bool addresses_next(struct address_search *s, struct named_address *out)
{
    for (struct str word; text_next_word(&s->rest, WORD_CHARACTERS, &word);) {
        bool is_name = s->rest.n && *s->rest.p == '=';
        if (!is_name && parse_address(s, word, out)) {
            /* Only a list has several addresses for one setting. */
            if (!s->rest.n || *s->rest.p != ',') s->previous = (struct str){0};
            return true;
        }
        /* In JSON, a colon stands alone between a key and its value. */
        if (!str_is(word, ":")) s->previous = word;
    }
    return false;
}
