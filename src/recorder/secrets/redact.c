#include "recorder/secrets/redact.h"

#include "api/encoding/seal_repeatably.h"
#include "base/mem.h"
#include "kube/manifest/release_marks.h"
#include "kube/manifest/secret_digest.h"
#include "kube/manifest/secret_values.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"
#include "recorder/secrets/embedded.h"
#include "recorder/secrets/helm_summary.h"

#include <ctype.h>
#include <sodium.h>

enum {
    DIGEST_BYTES = 16,
    /* A shorter value occurs within a label by chance, so it counts only if it is the whole label. */
    CONTAINED_MIN = 6,
    /* After this many bytes of comparisons, an object's remaining labels are hidden without a search. */
    COMPARED_MAX = 64 << 20,
};

struct redactor {
    const struct redaction *options;
    const struct kind *kind;
    struct str ns, name;
    size_t compared;
    struct embedded_search search;
};

/* The digest covers the object's identity. Otherwise, anyone who may create a Secret could test guesses of the values
 * of all others. */
static void put_digest(const struct redactor *r, struct str key, struct mp value, bool as_base64,
                       struct buf *out)
{
    buf_auto struct buf input = BUF_INIT, encoded = BUF_INIT;
    unsigned char digest[DIGEST_BYTES];
    char text[sizeof SECRET_DIGEST_PREFIX + 2 * sizeof digest] = SECRET_DIGEST_PREFIX;
    if (value.type == MP_NIL || mp_is(value, "")) {
        mp_put(out, value);
        return;
    }
    record_write(&input, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, r->kind->key), FIELD_TEXT(NULL, r->ns),
                                     FIELD_TEXT(NULL, r->name), FIELD_TEXT(NULL, key),
                                     FIELD_VALUE(NULL, value)));
    crypto_generichash(digest, sizeof digest, (const unsigned char *)input.data, input.len,
                       r->options->key, sizeof r->options->key);
    sodium_bin2hex(text + strlen(text), 2 * sizeof digest + 1, digest, sizeof digest);
    if (as_base64) base64_encode(str_of(text), &encoded);
    mp_put_z(out, as_base64 ? encoded.data : text);
}

static void put_digests(const struct redactor *r, struct mp data, bool as_base64, struct buf *out)
{
    if (data.type != MP_MAP) {
        put_digest(r, STR(""), data, false, out);
        return;
    }
    mp_put_map(out, data.count);
    mp_each(it, data) {
        mp_put_str(out, it.key);
        put_digest(r, it.key, it.value, as_base64, out);
    }
}

/* --- the labels and annotations of a Secret --- */

static bool text_contains(struct str text, struct str part)
{
    return text.n && memmem(text.p, text.n, part.p, part.n);
}

/* Adds the value as text, in Base64 and in hexadecimal. */
static void add_spellings(const struct redactor *r, struct str value, struct record_list *spellings)
{
    buf_auto struct buf encoded = BUF_INIT;
    struct str trimmed = value;
    while (trimmed.n && isspace((unsigned char)trimmed.p[trimmed.n - 1])) trimmed.n--;
    /* A database or user is often named like its application. Hiding that label would conceal nothing. */
    if (!trimmed.n || text_contains(r->name, trimmed) || str_eq(r->ns, trimmed)) return;
    base64_encode(value, &encoded);
    while (encoded.data[encoded.len - 1] == '=') encoded.len--;
    mem_auto char *hex = mem_alloc(2 * trimmed.n + 1);
    sodium_bin2hex(hex, 2 * trimmed.n + 1, (const unsigned char *)trimmed.p, trimmed.n);
    record_list_add(spellings, FIELD_BYTES(NULL, trimmed.p, trimmed.n));
    record_list_add(spellings, FIELD_TEXT(NULL, &encoded));
    record_list_add(spellings, FIELD_TEXT(NULL, hex));
}

static bool repeats_value(struct redactor *r, struct str text, struct mp spellings)
{
    mp_each(it, spellings) {
        struct str value = mp_str(it.value);
        r->compared += text.n + CONTAINED_MIN;
        if (r->compared > COMPARED_MAX ||
            (value.n < CONTAINED_MIN ? str_eq(text, value) : text_contains(text, value)))
            return true;
    }
    return false;
}

/* A checksum of the data has no key, so it would allow guessing. */
static bool has_checksum(struct str text)
{
    enum { MD5_DIGITS = 32 };
    size_t digits = 0;
    for (size_t i = 0; i < text.n && digits < MD5_DIGITS; i++)
        digits = isxdigit((unsigned char)text.p[i]) ? digits + 1 : 0;
    return digits == MD5_DIGITS;
}

static bool may_keep_mark(struct redactor *r, const struct mp_iter *mark, bool is_annotation,
                          struct mp spellings)
{
    struct str text = mp_str(mark->value);
    if (str_is(text, "true") || str_is(text, "false") ||
        str_starts(mark->key, "meta.helm.sh/release-"))
        return true;
    /* An unknown annotation may hold an earlier value, or use any encoding. */
    if (is_annotation && !secret_values_is_harmless_annotation(mark->key)) return false;
    return mark->value.type == MP_STR && !has_checksum(text) &&
           !repeats_value(r, text, spellings) && !embedded_secret_is_in(&r->search, mark->value);
}

static void put_marks(struct redactor *r, struct mp marks, bool are_annotations,
                      struct mp spellings, struct buf *out)
{
    if (marks.type != MP_MAP) return;
    mp_put_map(out, marks.count);
    mp_each(it, marks) {
        mp_put_str(out, it.key);
        if (may_keep_mark(r, &it, are_annotations, spellings))
            mp_put(out, it.value);
        else
            put_digest(r, it.key, it.value, false, out);
    }
}

static void put_secret_metadata(struct redactor *r, struct mp metadata, struct mp secret,
                                struct buf *out)
{
    buf_auto struct buf labels = BUF_INIT, annotations = BUF_INIT;
    record_list_auto struct record_list list = {0};
    mp_each(it, mp_get(secret, "data")) {
        buf_auto struct buf bytes = BUF_INIT;
        struct str text = mp_str(it.value);
        add_spellings(r, base64_decode_lenient(text, &bytes) ? buf_str(&bytes) : text, &list);
    }
    mp_each(it, mp_get(secret, "stringData")) add_spellings(r, mp_str(it.value), &list);
    struct mp spellings = record_list_end(&list);
    put_marks(r, mp_get(metadata, "labels"), false, spellings, &labels);
    put_marks(r, mp_get(metadata, "annotations"), true, spellings, &annotations);
    record_write(out, FIELD_EDIT(NULL, metadata, OMIT_EMPTY(FIELD_VALUE("labels", &labels)),
                                 OMIT_EMPTY(FIELD_VALUE("annotations", &annotations))));
}

/* --- whole objects --- */

static void put_redacted(struct redactor *r, struct str key, struct mp value, bool as_base64,
                         struct buf *out);

/* The extra key "digest" shows that the record is incomplete, and changes whenever the original does. */
static void put_secret_data(struct redactor *r, struct mp secret, bool is_secret, struct buf *out)
{
    buf_auto struct buf summary = BUF_INIT, digest = BUF_INIT;
    struct mp data = mp_get(secret, "data");
    if (!str_starts(r->name, HELM_RECORD_PREFIX) ||
        !helm_summary_put(secret, is_secret, &summary)) {
        put_digests(r, data, is_secret, out);
        return;
    }
    put_digest(r, STR("release"), data, is_secret, &digest);
    record_write(out, RECORD(FIELD_VALUE("digest", &digest), FIELD_TEXT("release", &summary)));
}

/* `secret` is the original or its encrypted form. `is_secret` is false for a ConfigMap of Helm. */
static void put_secret(struct redactor *r, struct mp secret, struct mp original, bool is_secret,
                       struct buf *out)
{
    mp_put_map(out, secret.count);
    mp_each(it, secret) {
        mp_put_str(out, it.key);
        if (str_is(it.key, "metadata"))
            put_secret_metadata(r, it.value, original, out);
        else if (str_is(it.key, "data"))
            put_secret_data(r, secret, is_secret, out);
        else if (str_is(it.key, "stringData"))
            put_digests(r, it.value, false, out);
        else if (str_is(it.key, "sealed") && it.value.type == MP_BIN)
            mp_put(out, it.value);
        else
            put_redacted(r, it.key, it.value, false, out);
    }
}

static void put_redacted(struct redactor *r, struct str key, struct mp value, bool as_base64,
                         struct buf *out)
{
    const char *member = value.type == MP_MAP ? embedded_secret_member(value) : NULL;
    if (member && strcmp(member, "data") == 0) {
        put_secret(r, value, value, true, out);
    } else if (value.type == MP_MAP || value.type == MP_ARRAY) {
        (value.type == MP_MAP ? mp_put_map : mp_put_array)(out, value.count);
        mp_each(it, value) {
            if (it.map) mp_put_str(out, it.key);
            if (member && str_is(it.key, member))
                put_digest(r, it.key, it.value, false, out);
            else
                put_redacted(r, it.map ? it.key : key, it.value, str_is(key, "binaryData"), out);
        }
    } else if (embedded_secret_is_in(&r->search, value)) {
        put_digest(r, key, value, as_base64, out);
    } else {
        mp_put(out, value);
    }
}

struct doc *redact_object(const struct redaction *options, const struct kind *kind,
                          struct doc *object)
{
    buf_auto struct buf out = BUF_INIT;
    struct mp root = doc_root(object), metadata = mp_get(root, "metadata");
    struct redactor r = {.options = options,
                         .kind = kind,
                         .ns = mp_str(mp_get(metadata, "namespace")),
                         .name = mp_str(mp_get(metadata, "name"))};
    if (root.type == MP_MAP && secret_values_are_in(kind, r.name)) {
        doc_auto struct doc *kept = doc_ref(object);
        if (options->seal_keys && kind == kind_secret)
            kept = seal_encrypt_repeatably(options->seal_keys, kept);
        put_secret(&r, doc_root(kept), root, kind == kind_secret, &out);
    } else if (embedded_secret_is_in(&(struct embedded_search){0}, root)) {
        put_redacted(&r, STR(""), root, false, &out);
    } else {
        return object;
    }
    doc_unref(object);
    return doc_from_buf(&out);
}
