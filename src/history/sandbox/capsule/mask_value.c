#include "history/sandbox/capsule/mask_value.h"

#include "base/mem.h"
#include "history/sandbox/capsule/mask_text.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

enum meaning {
    MEANS_TEXT,
    /* The name of a kind or an API group. It stays, because the log's events have it too. */
    MEANS_TYPE,
    MEANS_USER, /* A user who acts in the cluster. */
    /* A person, judging by the key's name. It could also be a database account, for example. */
    MEANS_PERSON,
    MEANS_GROUP,
    MEANS_PROGRAM,
    MEANS_CREDENTIAL,
    MEANS_BINARY,
    MEANS_CLIENT,      /* A client's IP address. */
    MEANS_OWN_ADDRESS, /* The address of a pod or Service, which the sandbox needs. */
};

struct place {
    enum meaning meaning;
    struct str key; /* The key of the value, or of the list that contains it. */
    bool in_caller;
    unsigned levels; /* The nesting depth of JSON inside strings. */
};
enum { JSON_LEVELS_MAX = 3 };

/* `list` is a space-separated list of words. */
static bool is_listed(struct str word, const char *list)
{
    for (const char *at = list; word.n && *word.p && (at = strchr(at, *word.p)); at++)
        if ((at == list || at[-1] == ' ') && strcspn(at, " ") == word.n &&
            memcmp(at, word.p, word.n) == 0)
            return true;
    return false;
}

#define LABEL_MAPS "labels matchLabels selector nodeSelector"
/* The maps whose keys are chosen by people. All other keys are field names. */
#define FREE_MAPS LABEL_MAPS " annotations data binaryData stringData parameters volumeAttributes"

/* --- texts --- */

void mask_user(struct stand_ins *s, struct str user, struct buf *out)
{
    if (!user.n || str_starts(user, "system:")) {
        mask_text(s, user, out);
        return;
    }
    stand_ins_register_word(s, STAND_IN_PERSON, user);
    stand_in_put(s, STAND_IN_PERSON, user, out);
}

/* People choose the names of field managers and user agents, and some use their own name. */
static void mask_program(struct stand_ins *s, struct str name, struct buf *out)
{
    static const char known[] = "kubectl kube- kubelet logship helm Helm curl Go-http-client "
                                "Python- python- OpenAPI- argocd "
                                "Terraform k9s before-first-apply unknown";
    struct str first;
    bool plain = str_split(&name, ' ', &first) &&
                 (str_ends(first, "controller") || str_ends(first, "operator"));
    for (struct str rest = STR(known), one; !plain && str_split(&rest, ' ', &one);)
        plain = first.n >= one.n && memcmp(first.p, one.p, one.n) == 0;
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

static void mask_address(struct stand_ins *s, enum meaning meaning, struct str text,
                         struct buf *out)
{
    struct str rest = text, address;
    struct ip ip;
    if (text.n > 2 && *text.p == '[') rest = (struct str){text.p + 1, text.n - 2};
    bool valid = str_split(&rest, '/', &address) && ip_parse(address, &ip);
    if (valid && meaning == MEANS_OWN_ADDRESS && is_private(ip)) stand_ins_keep_address(s, ip);
    if (valid && meaning == MEANS_CLIENT)
        stand_in_put_address(s, ip, out);
    else
        mask_text(s, text, out);
}

static void mask_value(struct stand_ins *s, struct place at, struct mp v, struct buf *out);

/* Masks JSON inside a string, such as the manifest that kubectl apply stores in an annotation. Returns false if the
 * text is not JSON, or if masking changed nothing. */
static bool mask_json(struct stand_ins *s, struct place at, struct str text, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT, masked = BUF_INIT;
    if (at.levels == JSON_LEVELS_MAX || (!str_starts(text, "{") && !str_starts(text, "[")) ||
        json_parse(text.p, text.n, &packed, NULL))
        return false;
    mask_value(s, (struct place){.levels = at.levels + 1}, mp_read_buf(&packed), &masked);
    if (str_eq(buf_str(&packed), buf_str(&masked))) return false;
    json_write(mp_whole(masked.data, masked.len), out);
    if (str_ends(text, "\n")) buf_putc(out, '\n');
    return true;
}

static void mask_string(struct stand_ins *s, struct place at, struct str text, struct buf *out)
{
    buf_auto struct buf plain = BUF_INIT;
    bool own_name = text.n && !str_starts(text, "system:");
    if (at.meaning == MEANS_TYPE) {
        buf_append(out, text.p, text.n);
    } else if (at.meaning == MEANS_USER) {
        mask_user(s, text, out);
    } else if (at.meaning == MEANS_PERSON && own_name) {
        stand_in_put(s, STAND_IN_PERSON, text, out);
    } else if (at.meaning == MEANS_GROUP && own_name) {
        stand_in_put(s, STAND_IN_GROUP, text, out);
    } else if (at.meaning == MEANS_PROGRAM && text.n) {
        mask_program(s, text, out);
    } else if (at.meaning == MEANS_CREDENTIAL) {
        mask_credential(s, text, out);
    } else if (at.meaning == MEANS_BINARY) {
        mask_credential(s, text, &plain);
        if (plain.len) base64_encode(buf_str(&plain), out);
    } else if (at.meaning == MEANS_CLIENT || at.meaning == MEANS_OWN_ADDRESS) {
        mask_address(s, at.meaning, text, out);
    } else if (!mask_json(s, at, text, out)) {
        mask_text(s, text, out);
    }
}

/* --- what a field means --- */

static enum meaning meaning_by_name(struct str name)
{
    return mask_names_credential(name) ? MEANS_CREDENTIAL
           : mask_names_person(name)   ? MEANS_PERSON
                                       : MEANS_TEXT;
}

static enum meaning meaning_in_caller(struct str key)
{
    if (str_is(key, "user")) return MEANS_USER;
    if (is_listed(key, "groups actingGroups")) return MEANS_GROUP;
    if (str_is(key, "address")) return MEANS_CLIENT;
    return str_is(key, "agent") ? MEANS_PROGRAM : meaning_by_name(key);
}

static enum meaning meaning_of_field(struct place at, struct mp map, struct str key)
{
    if (is_listed(key, "apiVersion kind apiGroup apiGroups")) return MEANS_TYPE;
    if (is_listed(key, "podIP podIPs clusterIP clusterIPs podCIDR podCIDRs") ||
        at.meaning == MEANS_OWN_ADDRESS)
        return MEANS_OWN_ADDRESS;
    if (str_is(key, "manager") && str_is(at.key, "managedFields")) return MEANS_PROGRAM;
    if (str_is(key, "binaryData")) return MEANS_BINARY;
    if (is_listed(key, "data stringData") && mp_is(mp_get(map, "kind"), "Secret"))
        return MEANS_CREDENTIAL;
    if (str_is(key, "name") && mp_is(mp_get(map, "kind"), "User")) return MEANS_USER;
    if (str_is(key, "name") && mp_is(mp_get(map, "kind"), "Group")) return MEANS_GROUP;
    /* A selector's values must be masked like the labels that it matches. */
    if (str_is(key, "values") && mask_names_person(mp_str(mp_get(map, "key")))) return MEANS_PERSON;
    if (str_is(key, "value")) {
        /* This is the value of a variable or header, or has the form password: {value: x}. */
        struct str name = mp_str(mp_get(map, "name"));
        return meaning_by_name(name.n ? name : at.key);
    }
    return meaning_by_name(key);
}

static enum meaning meaning_of(struct place at, struct mp map, struct str key)
{
    if (at.in_caller) return meaning_in_caller(key);
    if (!is_listed(at.key, FREE_MAPS)) return meaning_of_field(at, map, key);
    if (at.meaning == MEANS_BINARY || at.meaning == MEANS_CREDENTIAL) return at.meaning;
    enum meaning meaning = meaning_by_name(key);
    /* Labels select objects, and nobody stores a password in them. */
    return meaning == MEANS_CREDENTIAL && is_listed(at.key, LABEL_MAPS) ? MEANS_TEXT : meaning;
}

/* --- maps and arrays --- */

/* In managedFields, fields are named "f:name", and list items are named "k:JSON" or "v:JSON". */
static size_t key_prefix(struct str key)
{
    return key.n > 2 && key.p[1] == ':' && strchr("fkv", *key.p) ? 2 : 0;
}

static void mask_key(struct stand_ins *s, struct place at, struct str key, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    size_t prefix = key_prefix(key);
    bool chosen = is_listed(at.key, FREE_MAPS) || (prefix && *key.p != 'f');
    /* No field name contains '@', '.', ':' or a space, so a key that does was chosen by a person and is masked too. */
    for (size_t i = prefix; i < key.n && !chosen; i++)
        chosen = key.p[i] == '@' || key.p[i] == '.' || key.p[i] == ':' || key.p[i] == ' ';
    if (chosen) mask_text(s, key, &text);
    mp_put_str(out, chosen ? buf_str(&text) : key);
}

static void mask_map(struct stand_ins *s, struct place at, struct mp map, struct buf *out)
{
    mp_put_map(out, map.count);
    for (struct mp_iter it = mp_items(map); mp_iter_next(&it);) {
        struct place inner = at;
        size_t prefix = key_prefix(it.key);
        inner.key = (struct str){it.key.p + prefix, it.key.n - prefix};
        inner.meaning = meaning_of(at, map, it.key);
        mask_key(s, at, it.key, out);
        mask_value(s, inner, it.value, out);
    }
}

static void mask_array(struct stand_ins *s, struct place at, struct mp array, struct buf *out)
{
    struct str last = {0};
    mp_put_array(out, array.count);
    for (struct mp_iter it = mp_items(array); mp_iter_next(&it); last = mp_str(it.value)) {
        struct place item = at;
        bool option = last.n && *last.p == '-' && !memchr(last.p, '=', last.n);
        if (option && !str_starts(mp_str(it.value), "--") && mask_names_credential(last))
            item.meaning = MEANS_CREDENTIAL;
        mask_value(s, item, it.value, out);
    }
}

static void mask_value(struct stand_ins *s, struct place at, struct mp v, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    if (v.type == MP_MAP) {
        mask_map(s, at, v, out);
    } else if (v.type == MP_ARRAY) {
        mask_array(s, at, v, out);
    } else if (v.type == MP_STR) {
        mask_string(s, at, v.s, &text);
        mp_put_str(out, buf_str(&text));
    } else if (v.type == MP_BIN) {
        mask_credential(s, v.s, &text);
        mp_put_bin(out, text.data, text.len);
    } else if (at.meaning == MEANS_CREDENTIAL && v.type == MP_INT) {
        mp_put_int(out, 0);
    } else {
        mp_put(out, v);
    }
}

void mask_document(struct stand_ins *s, struct mp document, struct buf *out)
{
    mask_value(s, (struct place){0}, document, out);
}

void mask_caller(struct stand_ins *s, struct mp caller, struct buf *out)
{
    mask_value(s, (struct place){.in_caller = true}, caller, out);
}
