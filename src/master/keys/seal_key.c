#include "master/keys/seal_key.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "proto/codec/base64.h"

#include <inttypes.h>
#include <string.h>

#define SEAL_LIST_HEAD "logship seal keys"

static bool seal_list_take(struct str line, struct seal_file *f)
{
    buf_auto struct buf key = BUF_INIT;
    struct str word = {0};
    if (!line.n || line.p[0] == '#') return true;
    str_split(&line, ' ', &word);
    if (!line.p) return false;
    if (str_is(word, "since")) return str_to_u64(text_trim(line), &f->since);
    if (!str_is(word, "key") || f->keys.count == SEAL_KEYS_MAX ||
        !base64_decode(text_trim(line), &key) || key.len != SEAL_KEY_BYTES)
        return false;
    memcpy(f->keys.keys[f->keys.count++], key.data, SEAL_KEY_BYTES);
    return true;
}

int seal_list_parse(struct str text, struct seal_file *out, struct error *err)
{
    struct seal_file f = {0};
    struct str line;
    if (!text_line(&text, &line) || !str_is(line, SEAL_LIST_HEAD))
        return error_set(err, E_INVALID, "the first line must be '" SEAL_LIST_HEAD "'");
    for (unsigned number = 2; text_line(&text, &line); number++)
        if (!seal_list_take(line, &f))
            return error_set(err, E_INVALID,
                             "line %u is not 'key' and %d bytes in Base64, or there are more than "
                             "%d keys",
                             number, SEAL_KEY_BYTES, SEAL_KEYS_MAX);
    if (!f.keys.count) return error_set(err, E_INVALID, "the list has no key");
    *out = f;
    return 0;
}

void seal_list_put(const struct seal_file *f, struct buf *text)
{
    buf_puts(text, SEAL_LIST_HEAD "\n");
    for (unsigned i = 0; i < f->keys.count; i++) {
        buf_puts(text, "key ");
        base64_encode((struct str){(const char *)f->keys.keys[i], SEAL_KEY_BYTES}, text);
        buf_putc(text, '\n');
    }
    if (f->since) buf_printf(text, "since %" PRIu64 "\n", f->since);
}

int seal_key_save(const char *file, const struct seal_file *f, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    if (f->keys.count == 1 && !f->since)
        buf_append(&text, f->keys.keys[0], SEAL_KEY_BYTES);
    else
        seal_list_put(f, &text);
    return files_update(file, buf_str(&text), 0600, err);
}

/* Stores the decoded text in `text`, and returns whether the file is a list. */
static bool seal_is_list(struct str bytes, struct buf *text)
{
    buf_append(text, bytes.p, bytes.n);
    text_decode(text);
    return bytes.n > SEAL_KEY_BYTES && str_starts(buf_str(text), SEAL_LIST_HEAD);
}

int seal_key_parse(struct str bytes, struct seal_file *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    if (seal_is_list(bytes, &text)) return seal_list_parse(buf_str(&text), out, err);
    if (bytes.n < SEAL_KEY_BYTES) return error_set(err, E_INVALID, "the key is too short");
    *out = (struct seal_file){.keys.count = 1};
    memcpy(out->keys.keys[0], bytes.p, SEAL_KEY_BYTES);
    return 0;
}

int seal_key_read(const char *file, bool in_use, struct seal_file *out, struct error *err)
{
    char bytes[4096];
    size_t n = 0;
    int rc = files_read(file, bytes, sizeof bytes, &n, err);
    if (rc) return error_wrap(err, rc, "--seal-key");
    buf_auto struct buf text = BUF_INIT;
    if (seal_is_list((struct str){bytes, n}, &text)) {
        rc = seal_list_parse(buf_str(&text), out, err);
        return rc ? error_wrap(err, rc, "--seal-key %s", file) : 0;
    }
    /* A new key would not decrypt the Secrets of a cluster that has run. */
    if (n < SEAL_KEY_BYTES && in_use)
        return error_set(err, E_INVALID,
                         "--seal-key %s has %zu bytes, but the cluster's key has %d", file, n,
                         SEAL_KEY_BYTES);
    if (n < SEAL_KEY_BYTES)
        return error_set(err, E_INVALID,
                         "--seal-key %s has %zu bytes, but a key has exactly %d; create one with "
                         "'head -c %d /dev/urandom > FILE' and use it on all masters",
                         file, n, SEAL_KEY_BYTES, SEAL_KEY_BYTES);
    mem_auto char *extract = printable_command("head -c %d %s > FILE", SEAL_KEY_BYTES, file);
    if (n > SEAL_KEY_BYTES && !in_use)
        return error_set(err, E_INVALID,
                         "--seal-key %s has more than %d bytes, the exact size of a key; create "
                         "one with 'head -c %d /dev/urandom > FILE'. If other masters already run "
                         "with this file, extract the key that they use: '%s'",
                         file, SEAL_KEY_BYTES, SEAL_KEY_BYTES, extract);
    if (n > SEAL_KEY_BYTES)
        trace_warn("core",
                   "--seal-key %s has more than %d bytes; the extra bytes are ignored, as they "
                   "were when this cluster was created. '%s' makes a file of the right size",
                   file, SEAL_KEY_BYTES, extract);
    return seal_key_parse((struct str){bytes, n}, out, err);
}
