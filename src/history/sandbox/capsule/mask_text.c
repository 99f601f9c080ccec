#include "history/sandbox/capsule/mask_text.h"

#include "base/mem.h"
#include "history/sandbox/capsule/vocabulary.h"
#include "proto/log/recording.h"
#include "proto/object/object.h"

#include <ctype.h>

enum { NAME_MAX_BYTES = 100, PART_MAX_BYTES = 256 };

static bool is_alnum(char c)
{
    return isalnum((unsigned char)c) != 0;
}

static bool is_one_of(char c, const char *set)
{
    return c && strchr(set, c);
}

static struct str after(struct str text, size_t n)
{
    return (struct str){text.p + n, text.n - n};
}

/* Returns the length of the leading run of letters, digits and characters in `more`. */
static size_t run_of(struct str text, const char *more, size_t most)
{
    size_t n = 0;
    while (n < text.n && n < most && (is_alnum(text.p[n]) || is_one_of(text.p[n], more))) n++;
    return n;
}

static size_t span_of(struct str text, const char *set, size_t most)
{
    size_t n = 0;
    while (n < text.n && n < most && is_one_of(text.p[n], set)) n++;
    return n;
}

/* --- names --- */

/* Returns the words of a name in lowercase, each preceded by "_". For example, dbPassword2 becomes "_db_password". */
static struct str name_words(struct str name, char space[2 * NAME_MAX_BYTES + 1])
{
    size_t n = 0;
    if (name.n > NAME_MAX_BYTES) name = after(name, name.n - NAME_MAX_BYTES);
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i], last = i ? (unsigned char)name.p[i - 1] : 0;
        if (!isalpha(c)) continue;
        if (!isalpha(last) || (isupper(c) && islower(last))) space[n++] = '_';
        space[n++] = (char)tolower(c);
    }
    space[n] = '\0';
    return (struct str){space, n};
}

bool mask_names_person(struct str name)
{
    static const char people[] =
        "_user _username _user_name _login _author _owner _creator "
        "_maintainer _requester _contact _email _phone _first_name _last_name _full_name "
        "_created_by _changed_by _modified_by _updated_by _deployed_by _approved_by _requested_by";
    char space[2 * NAME_MAX_BYTES + 1];
    return word_list_ends(people, name_words(name, space));
}

/* --- matchers at the start of a word: each appends a placeholder and returns the bytes consumed, or 0 --- */

/* Matches the hash of a pod template in the names and labels of ReplicaSets, ControllerRevisions and pods, and the
 * suffix that Kustomize gives to ConfigMaps and Secrets. Either would let a reader test guesses of the hidden values.
 * In a long pod name, the random suffix directly follows what is left of the hash. */
static size_t take_hash(struct stand_ins *s, struct str text, struct buf *out)
{
    enum { HASH_LENGTH = 10, SUFFIX_LENGTH = 5 };
    size_t n = span_of(text, "bcdfghjklmnpqrstvwxz2456789", HASH_LENGTH + SUFFIX_LENGTH);
    if (n < HASH_LENGTH || (n < text.n && is_alnum(text.p[n])) ||
        span_of(text, "0123456789", n) == n)
        return 0;
    stand_in_put(s, STAND_IN_HASH, (struct str){text.p, n}, out);
    return n;
}

/* Keeps a UID whole. Its last group can look like a hash, and masking that would detach an object from its owner. */
static size_t take_uid(struct stand_ins *s, struct str text, struct buf *out)
{
    struct uid uid;
    size_t n = UID_TEXT - 1;
    (void)s;
    if (run_of(text, "-", n) < n || (n < text.n && is_alnum(text.p[n])) ||
        !uid_parse((struct str){text.p, n}, &uid))
        return 0;
    buf_append(out, text.p, n);
    return n;
}

/* Like run_of, but also accepts all characters outside ASCII. */
static size_t international_run_of(struct str text, const char *more, size_t most)
{
    size_t n = 0;
    while (n < text.n && n < most &&
           (is_alnum(text.p[n]) || text.p[n] & 0x80 || is_one_of(text.p[n], more)))
        n++;
    return n;
}

static size_t take_email(struct stand_ins *s, struct str text, struct buf *out)
{
    bool letter = is_alnum(*text.p) || (*text.p & 0xc0) == 0xc0;
    size_t at = letter ? international_run_of(text, "._%+-'", 64) : 0;
    if (!at || at == text.n || text.p[at] != '@') return 0;
    size_t n = at + 1 + international_run_of(after(text, at + 1), ".-", PART_MAX_BYTES), top = 0;
    while (n > at + 1 && !is_alnum(text.p[n - 1])) n--;
    while (isalpha((unsigned char)text.p[n - 1 - top])) top++;
    if (top < 2 || text.p[n - 1 - top] != '.') return 0;
    stand_in_put(s, STAND_IN_PERSON, (struct str){text.p, n}, out);
    return n;
}

/* Returns whether the address starts a CIDR range that is too large to identify a single machine. */
static bool is_network(struct str text, size_t n, struct ip ip)
{
    struct ip_range range;
    if (n == text.n || text.p[n] != '/') return false;
    n += 1 + span_of(after(text, n + 1), "0123456789", 3);
    return ip_range_parse((struct str){text.p, n}, &range) && ip_equal(range.first, ip) &&
           range.bits <= (ip.size == 4 ? 24 : 48);
}

static size_t take_address(struct stand_ins *s, struct str text, struct buf *out)
{
    struct ip ip;
    size_t n = span_of(text, "0123456789abcdefABCDEF:.", IP_TEXT - 1);
    while (n > 2 && (text.p[n - 1] == '.' || (text.p[n - 1] == ':' && text.p[n - 2] != ':'))) n--;
    if (n < 3) return 0;
    if (!memchr(text.p, ':', n) || !ip_parse((struct str){text.p, n}, &ip)) {
        n = span_of(text, "0123456789.", 16);
        while (n && text.p[n - 1] == '.') n--;
        if (n < 7 || !ip_parse((struct str){text.p, n}, &ip)) return 0;
    }
    if (n < text.n && is_alnum(text.p[n])) return 0;
    if (ip_is_loopback(ip) || ip_equal(ip, (struct ip){.size = ip.size}) ||
        stand_ins_keeps_address(s, ip) || is_network(text, n, ip))
        buf_append(out, text.p, n);
    else
        stand_in_put_address(s, ip, out);
    return n;
}

static size_t take_any(struct stand_ins *s, struct str all, size_t at, struct buf *out)
{
    static size_t (*const at_words[])(struct stand_ins *, struct str, struct buf *) = {
        take_email, stand_in_put_word, take_uid, take_hash, take_address};
    struct str text = after(all, at);
    size_t n = 0;
    if (at && is_alnum(all.p[at - 1])) return n;
    for (size_t i = 0; !n && i < COUNT_OF(at_words); i++) n = at_words[i](s, text, out);
    return n;
}

void mask_text(struct stand_ins *s, struct str text, struct buf *out)
{
    for (size_t at = 0, n; at < text.n; at += n) {
        n = take_any(s, text, at, out);
        if (n) continue;
        n = is_alnum(text.p[at]) ? run_of(after(text, at), "", text.n) : 1;
        buf_append(out, text.p + at, n);
    }
}

/* --- texts whose meaning is known --- */

void mask_user(struct stand_ins *s, struct str user, struct buf *out)
{
    /* A recording must not seem to know a person where it knows only a program. */
    if (user_is_unidentified(user)) {
        size_t n = str_is(user, UNKNOWN_USER) ? user.n : strlen(PROGRAM_USER_PREFIX);
        buf_append(out, user.p, n);
        if (n < user.n) mask_program(s, (struct str){user.p + n, user.n - n}, out);
        return;
    }
    if (!user.n || str_starts(user, "system:")) {
        mask_text(s, user, out);
        return;
    }
    stand_ins_register_word(s, STAND_IN_PERSON, user);
    stand_in_put(s, STAND_IN_PERSON, user, out);
}

/* People choose the names of field managers and user agents, and some use their own name. */
void mask_program(struct stand_ins *s, struct str name, struct buf *out)
{
    static const char known[] = "kubectl kube- kubelet logship helm Helm curl Go-http-client "
                                "Python- python- OpenAPI- argocd "
                                "Terraform k9s before-first-apply unknown";
    struct str first;
    bool plain = str_split(&name, ' ', &first) &&
                 (word_list_ends("controller operator", first) || word_list_starts(known, first));
    size_t before = out->len;
    if (plain) {
        mask_text(s, first, out);
    } else if (stand_in_put_word(s, first, out) != first.n) {
        out->len = before;
        stand_in_put(s, STAND_IN_PROGRAM, first, out);
    }
}

static bool is_private(struct ip ip)
{
    static const struct ip_range ranges[] = {{.first = {4, {10}}, .bits = 8},
                                             {.first = {4, {172, 16}}, .bits = 12},
                                             {.first = {4, {192, 168}}, .bits = 16},
                                             {.first = {4, {100, 64}}, .bits = 10},
                                             {.first = {16, {0xfc}}, .bits = 7}};
    for (size_t i = 0; i < COUNT_OF(ranges); i++)
        if (ip_range_contains(ranges[i], ip)) return true;
    return false;
}

/* Parses an address, which may be in brackets or have a prefix length. */
static bool address_in(struct str text, struct ip *ip)
{
    struct str address;
    if (text.n > 2 && *text.p == '[') text = (struct str){text.p + 1, text.n - 2};
    return str_split(&text, '/', &address) && ip_parse(address, ip);
}

void mask_client_address(struct stand_ins *s, struct str text, struct buf *out)
{
    struct ip ip;
    if (address_in(text, &ip))
        stand_in_put_address(s, ip, out);
    else
        mask_text(s, text, out);
}

void mask_own_address(struct stand_ins *s, struct str text, struct buf *out)
{
    struct ip ip;
    if (address_in(text, &ip) && is_private(ip)) stand_ins_keep_address(s, ip);
    mask_text(s, text, out);
}
