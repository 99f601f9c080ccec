#include "master/members/facts.h"

#include "proto/codec/mp.h"

#include <sodium.h>
#include <stdio.h>

#define NAME "facts"

struct fingerprint fingerprint_of(struct str key, const char *salt)
{
    static const char context[] = "logship fingerprint";
    struct fingerprint f;
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof f.bytes);
    crypto_generichash_update(&state, (const unsigned char *)context, sizeof context);
    crypto_generichash_update(&state, (const unsigned char *)salt, strlen(salt) + 1);
    crypto_generichash_update(&state, (const unsigned char *)key.p, key.n);
    crypto_generichash_final(&state, f.bytes, sizeof f.bytes);
    sodium_memzero(&state, sizeof state);
    return f;
}

bool fingerprint_equal(const struct fingerprint *a, const struct fingerprint *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

bool fingerprint_is_set(const struct fingerprint *f)
{
    static const struct fingerprint none;
    return !fingerprint_equal(f, &none);
}

int facts_find_key(const struct facts *f, enum key_kind kind, const struct fingerprint *key)
{
    for (int i = 0; i < FACTS_KEYS && fingerprint_is_set(key); i++)
        if (fingerprint_equal(&f->keys[kind][i], key)) return i;
    return -1;
}

static void put_name(struct buf *out, const char *name, uint32_t *count)
{
    mp_put_z(out, name);
    ++*count;
}

void facts_write(const struct facts *f, struct buf *out)
{
    mp_put_array(out, 2);
    mp_put_z(out, NAME);
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    put_name(out, "build", &count);
    mp_put_z(out, f->build);
    put_name(out, "format", &count);
    mp_put_uint(out, f->format);
    put_name(out, "sealKey", &count);
    mp_put_bin(out, &f->seal_key, sizeof f->seal_key);
    put_name(out, "accountKey", &count);
    mp_put_bin(out, &f->account_key, sizeof f->account_key);
    put_name(out, "clock", &count);
    mp_put_int(out, f->clock_ms);
    put_name(out, "monotonicClock", &count);
    mp_put_uint(out, f->monotonic_ms);
    put_name(out, "blank", &count);
    mp_put_bool(out, f->blank);
    put_name(out, "revision", &count);
    mp_put_uint(out, f->revision);
    put_name(out, "digest", &count);
    mp_put_bin(out, &f->digest, sizeof f->digest);
    put_name(out, "agreeing", &count);
    mp_put_uint(out, f->agreeing);
    put_name(out, "erased", &count);
    mp_put_uint(out, f->erased);
    put_name(out, "enforces", &count);
    mp_put_bool(out, f->enforces);
    put_name(out, "withheld", &count);
    mp_put_bool(out, f->not_serving);
    put_name(out, "diskFree", &count);
    mp_put_uint(out, f->disk_free_bytes);
    put_name(out, "diskSize", &count);
    mp_put_uint(out, f->disk_bytes);
    put_name(out, "dataSize", &count);
    mp_put_uint(out, f->data_bytes);
    put_name(out, "diskFullIn", &count);
    mp_put_uint(out, f->disk_full_s);
    put_name(out, "certificateExpires", &count);
    mp_put_int(out, f->certificate_s);
    put_name(out, "authorityExpires", &count);
    mp_put_int(out, f->authority_s);
    put_name(out, "concerns", &count);
    mp_put_z(out, f->concerns);
    put_name(out, "memberLists", &count);
    mp_put_bool(out, f->member_lists);
    put_name(out, "nodeAddress", &count);
    mp_put_z(out, f->node_address);
    put_name(out, "apiAddress", &count);
    mp_put_z(out, f->api_address);
    put_name(out, "keys", &count);
    mp_put_bin(out, f->keys, sizeof f->keys);
    put_name(out, "keepPast", &count);
    mp_put_z(out, f->keep_past);
    mp_end_map(out, mark, count);
}

/* Leaves zeros when the value is missing or has another size. */
static void read_bytes(struct mp facts, const char *name, void *to, size_t n)
{
    struct mp v = mp_get(facts, name);
    if (v.type == MP_BIN && v.s.n == n) memcpy(to, v.s.p, n);
}

static void read_text(struct mp facts, const char *name, char *out, size_t size)
{
    struct str text = mp_str(mp_get(facts, name));
    size_t n = text.n < size ? text.n : size - 1;
    if (n) memcpy(out, text.p, n);
    out[n] = '\0';
}

static uint64_t read_number(struct mp facts, const char *name)
{
    int64_t v = mp_i64(mp_get(facts, name), 0);
    return v > 0 ? (uint64_t)v : 0;
}

bool facts_read(struct str message, struct facts *out)
{
    struct mp root = mp_read(message.p, message.n), facts = mp_at(root, 1);
    if (!mp_is(mp_at(root, 0), NAME) || facts.type != MP_MAP || !mp_valid(message.p, message.n))
        return false;
    *out = (struct facts){.format = read_number(facts, "format"),
                          .clock_ms = mp_i64(mp_get(facts, "clock"), 0),
                          .monotonic_ms = read_number(facts, "monotonicClock"),
                          .blank = mp_bool(mp_get(facts, "blank"), false),
                          .revision = read_number(facts, "revision"),
                          .agreeing = read_number(facts, "agreeing"),
                          .erased = read_number(facts, "erased"),
                          .enforces = mp_bool(mp_get(facts, "enforces"), false),
                          .member_lists = mp_bool(mp_get(facts, "memberLists"), false),
                          .not_serving = mp_bool(mp_get(facts, "withheld"), false),
                          .disk_free_bytes = read_number(facts, "diskFree"),
                          .disk_bytes = read_number(facts, "diskSize"),
                          .data_bytes = read_number(facts, "dataSize"),
                          .disk_full_s = read_number(facts, "diskFullIn"),
                          .certificate_s = mp_i64(mp_get(facts, "certificateExpires"), 0),
                          .authority_s = mp_i64(mp_get(facts, "authorityExpires"), 0)};
    read_text(facts, "build", out->build, sizeof out->build);
    read_text(facts, "concerns", out->concerns, sizeof out->concerns);
    read_text(facts, "nodeAddress", out->node_address, sizeof out->node_address);
    read_text(facts, "apiAddress", out->api_address, sizeof out->api_address);
    read_bytes(facts, "keys", out->keys, sizeof out->keys);
    read_text(facts, "keepPast", out->keep_past, sizeof out->keep_past);
    read_bytes(facts, "sealKey", &out->seal_key, sizeof out->seal_key);
    read_bytes(facts, "accountKey", &out->account_key, sizeof out->account_key);
    read_bytes(facts, "digest", &out->digest, sizeof out->digest);
    return true;
}
