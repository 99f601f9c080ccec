#include "history/archive/schedule.h"

#include "proto/codec/base64.h"
#include "proto/object/edit.h"
#include "proto/record/layout.h"

#include <sodium.h>

#define SCHEDULE_TYPE "logship.io/backup-schedule"
enum { LOG_INTERVAL_MIN_MS = 100, LOG_INTERVAL_MAX_MS = 3600 * 1000, SCHEDULE_KEEP_MAX = 10000 };
#define SCHEDULE_AGE_MAX_S ((int64_t)100 * 366 * 24 * 3600)

// clang-format off
static const struct record_layout schedule_layout = LAYOUT_MAP(backup_schedule,
    MEMBER(backup_schedule, location.url, "location"),
    MEMBER(backup_schedule, location.s3.endpoint, "endpoint"),
    MEMBER(backup_schedule, location.s3.region, "region"),
    MEMBER(backup_schedule, location.s3.access_key, "accessKey"),
    MEMBER(backup_schedule, location.s3.secret_key, "secretKey"),
    MEMBER_BINARY(backup_schedule, location.s3.ca, "ca"),
    MEMBER(backup_schedule, location.s3.proxy, "proxy", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(backup_schedule, location.s3.virtual_host, "virtualHost"),
    MEMBER_BYTES(backup_schedule, key, "key"),
    MEMBER(backup_schedule, cron_text, "schedule"),
    MEMBER(backup_schedule, keep_count, "keepCount"),
    MEMBER(backup_schedule, keep_s, "keepSeconds"),
    MEMBER(backup_schedule, max_age_s, "maxAgeSeconds"),
    MEMBER(backup_schedule, log_interval_ms, "logIntervalMs"),
    MEMBER(backup_schedule, has_history, "history"),
    MEMBER(backup_schedule, id, "id"),
    MEMBER(backup_schedule, restored_ms, "restored", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(backup_schedule, since_ms, "since"));
// clang-format on

void schedule_free(struct backup_schedule *s)
{
    buf_free(&s->bytes);
    sodium_memzero(s, sizeof *s);
}

void schedule_write(const struct backup_schedule *s, struct buf *out)
{
    record_write(out, FIELD_STRUCT(NULL, &schedule_layout, s));
}

static int schedule_check(struct backup_schedule *s, struct error *err)
{
    if (cron_parse(s->cron_text, &s->cron, err))
        return error_wrap(err, E_INVALID,
                          "--schedule must be like '0 */12 * * *' (in UTC) or '@every 6h'");
    if (cron_next(&s->cron, NULL, 0) == CRON_NEVER)
        return error_set(err, E_INVALID, "--schedule names a date that does not exist");
    if (s->keep_count > SCHEDULE_KEEP_MAX || s->keep_s < 0 || s->keep_s > SCHEDULE_AGE_MAX_S ||
        !s->keep_count == !s->keep_s)
        return error_set(err, E_INVALID,
                         "--keep must be a number from 1 to %d, or a time like 7d, up to 100y",
                         SCHEDULE_KEEP_MAX);
    if (s->max_age_s < 0 || s->max_age_s > SCHEDULE_AGE_MAX_S)
        return error_set(err, E_INVALID, "--max-age must be a time like 36h, up to 100y");
    if (s->log_interval_ms < LOG_INTERVAL_MIN_MS || s->log_interval_ms > LOG_INTERVAL_MAX_MS)
        return error_set(err, E_INVALID, "--log-interval must be a time from 100ms to 1h");
    return 0;
}

int schedule_read(struct str bytes, struct backup_schedule *out, struct error *err)
{
    *out = (struct backup_schedule){0};
    if (bytes.n > SCHEDULE_BYTES_MAX)
        return error_set(err, E_INVALID, "the settings are larger than 256 KiB; check --s3-ca");
    if (!mp_valid(bytes.p, bytes.n))
        return error_set(err, E_INVALID, "the settings are malformed, or their text is not UTF-8");
    buf_append(&out->bytes, bytes.p, bytes.n);
    int rc = record_read(&schedule_layout, mp_read_buf(&out->bytes), out, err);
    return rc ? rc : schedule_check(out, err);
}

static struct envelope_key schedule_key(const unsigned char seal_key[SEAL_KEY_BYTES])
{
    struct envelope_key key = {0};
    crypto_kdf_derive_from_key(key.bytes, sizeof key.bytes, 1, "schedule", seal_key);
    return key;
}

/* Returns an encrypted copy of a Secret's body, with `plain` as its only value. */
static struct doc *schedule_seal(struct mp body, struct str plain, const struct seal_keys *keys)
{
    const struct envelope_key key = schedule_key(keys->keys[0]);
    buf_auto struct buf sealed = BUF_INIT, text = BUF_INIT, out = BUF_INIT;
    envelope_seal(&key, SCHEDULE_TYPE, plain, &sealed);
    base64_encode(buf_str(&sealed), &text);
    record_write(&out, FIELD_EDIT(NULL, body, FIELD_MAP("data", FIELD_TEXT("schedule", &text))));
    return seal_encrypt(keys, doc_from_buf(&out), NULL);
}

struct doc *schedule_to_secret(const struct backup_schedule *s, const struct seal_keys *keys)
{
    buf_auto struct buf plain = BUF_INIT, body = BUF_INIT;
    schedule_write(s, &plain);
    record_write(&body,
                 RECORD(FIELD_MAP("metadata", FIELD_NONE), FIELD_TEXT("type", SCHEDULE_TYPE)));
    return schedule_seal(mp_read_buf(&body), buf_str(&plain), keys);
}

/* Decrypts the value of a Secret that seal_decrypt has returned. Returns the position of the seal key that fits, or -1
 * if none does. */
static int schedule_unseal(const struct object *opened, const struct seal_keys *keys,
                           struct buf *plain)
{
    buf_auto struct buf sealed = BUF_INIT;
    if (!opened || !base64_decode(mp_str(doc_path(opened->body, "data.schedule")), &sealed))
        return -1;
    for (unsigned i = 0; i < keys->count; i++) {
        const struct envelope_key key = schedule_key(keys->keys[i]);
        if (!envelope_open(&key, SCHEDULE_TYPE, buf_str(&sealed), plain, NULL)) return (int)i;
    }
    return -1;
}

int schedule_from_secret(struct object *secret, const struct seal_keys *keys,
                         struct backup_schedule *out, struct error *err)
{
    buf_auto struct buf plain = BUF_INIT;
    struct object *opened = seal_decrypt(keys, secret, NULL);
    int position = schedule_unseal(opened, keys, &plain);
    if (opened) object_unref(opened);
    *out = (struct backup_schedule){0};
    if (position >= 0) return schedule_read(buf_str(&plain), out, err);
    return error_set(err, E_CORRUPT,
                     "the Secret with the backup schedule was edited, or is of another cluster");
}

struct doc *schedule_reencrypt(struct object *secret, const struct seal_keys *keys)
{
    buf_auto struct buf plain = BUF_INIT;
    struct object *opened = keys->count > 1 ? seal_decrypt(keys, secret, NULL) : NULL;
    struct doc *body = schedule_unseal(opened, keys, &plain) > 0
                           ? schedule_seal(doc_root(opened->body), buf_str(&plain), keys)
                           : NULL;
    if (opened) object_unref(opened);
    return body;
}
