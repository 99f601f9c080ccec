#include "history/backup/archive/schedule.h"

#include "actors/system/guarded_objects.h"
#include "history/backup/archive/private_secret.h"
#include "proto/record/layout.h"

#include <sodium.h>

static const struct private_secret schedule_secret = {.type = SCHEDULE_SECRET_TYPE,
                                                      .key = "schedule"};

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

struct doc *schedule_to_secret(const struct backup_schedule *s, const struct seal_keys *keys)
{
    buf_auto struct buf plain = BUF_INIT, body = BUF_INIT;
    schedule_write(s, &plain);
    record_write(&body, RECORD(FIELD_MAP("metadata", FIELD_NONE)));
    return private_secret_seal(&schedule_secret, keys, mp_read_buf(&body), buf_str(&plain));
}

int schedule_from_secret(struct object *secret, const struct seal_keys *keys,
                         struct backup_schedule *out, struct error *err)
{
    buf_auto struct buf plain = BUF_INIT;
    *out = (struct backup_schedule){0};
    if (private_secret_open(&schedule_secret, keys, secret, &plain) >= 0)
        return schedule_read(buf_str(&plain), out, err);
    return error_set(
        err, E_CORRUPT,
        "the Secret with the backup schedule was edited, or belongs to another cluster");
}

struct doc *schedule_reencrypt(struct object *secret, const struct seal_keys *keys)
{
    return private_secret_reencrypt(&schedule_secret, keys, secret);
}
