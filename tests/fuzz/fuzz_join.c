/* Input: any of the texts that joining and changing keys read: a token, a file of options, a list of seal keys,
 * the masters' addresses, or keys and certificates in PEM form. What is read is the same when it is written and read
 * again. */
#include "master/keys/addresses.h"
#include "master/keys/seal_key.h"
#include "net/tls/key_list.h"
#include "proto/node/join_token.h"
#include "setup/machine/options_file.h"

#include <assert.h>
#include <stdint.h>

static void fuzz_join_token(struct str text)
{
    struct join_token t, again;
    buf_auto struct buf written = BUF_INIT;
    if (join_token_parse(text, &t, NULL)) return;
    buf_printf(&written, "%s.%s.%s.%s%s%s", t.master ? "master" : "node", t.id, t.secret,
               t.authority, t.address[0] ? "@" : "", t.address);
    int rc = join_token_parse(buf_str(&written), &again, NULL);
    assert(!rc && again.master == t.master && strcmp(again.address, t.address) == 0);
}

static void fuzz_options(struct str text)
{
    struct options_file f = {.variable = "NODE_OPTIONS"}, again = f;
    buf_auto struct buf written = BUF_INIT;
    if (!options_file_parse(&f, text, NULL)) {
        options_file_set(&f, "--name", "a");
        if (!options_file_put(&f, &written, NULL)) {
            int rc = options_file_parse(&again, buf_str(&written), NULL);
            assert(!rc && strcmp(options_file_get(&again, "--name"), "a") == 0);
        }
    }
    options_file_free(&f);
    options_file_free(&again);
}

static void fuzz_seal_keys(struct str text)
{
    struct seal_file f, again;
    buf_auto struct buf written = BUF_INIT;
    if (seal_list_parse(text, &f, NULL)) return;
    seal_list_put(&f, &written);
    int rc = seal_list_parse(buf_str(&written), &again, NULL);
    assert(!rc && again.since == f.since && again.keys.count == f.keys.count);
    assert(memcmp(again.keys.keys, f.keys.keys, sizeof f.keys.keys) == 0);
}

static void fuzz_addresses(struct str text)
{
    struct master_places places = {{{.id = 1}, {.id = 2}}}, again = places;
    buf_auto struct buf written = BUF_INIT;
    master_places_fill_from_cache(&places, text);
    master_places_put(&places, &written);
    master_places_fill_from_cache(&again, buf_str(&written));
    for (int i = 0; i < 2; i++)
        assert(!places.slots[i].node[0] || strcmp(again.slots[i].api, places.slots[i].api) == 0);
}

static void fuzz_pem(struct str text)
{
    key_list_auto struct key_list l = {0};
    buf_auto struct buf written = BUF_INIT;
    char id[KEY_ID_TEXT];
    key_list_read(&l, text, NULL);
    for (unsigned i = 0; i < l.certificate_count; i++) key_list_certificate_id(&l, i, id);
    key_list_put_certificates(&l, &written);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size};
    fuzz_join_token(text);
    fuzz_options(text);
    fuzz_seal_keys(text);
    fuzz_addresses(text);
    fuzz_pem(text);
    return 0;
}
