#include "setup/upgrade/upgrade_internal.h"

#include "actors/objects/world/upgrade_record.h"
#include "proto/record/record.h"

#include <stdio.h>

#define RECORD_COLLECTION "/api/v1/namespaces/" UPGRADE_NAMESPACE "/secrets"
#define RECORD_PATH       RECORD_COLLECTION "/" UPGRADE_SECRET

int stored_record_read(struct session *s, struct upgrade_record *out, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = session_fetch(s, SESSION_CALL(.path = RECORD_PATH), &a, err);
    const struct mp secret = mp_read_buf(&a.packed),
                    notes = mp_path(secret, "metadata.annotations");
    *out = (struct upgrade_record){.exists = !rc};
    if (rc) return a.status == 404 ? 0 : rc;
    if (!mp_is(mp_get(secret, "type"), UPGRADE_SECRET_TYPE))
        return error_set(err, E_CONFLICT,
                         "the Secret " UPGRADE_NAMESPACE "/" UPGRADE_SECRET
                         " is needed for upgrades: use a different name for your own Secret");
    snprintf(out->from, sizeof out->from, "%.*s", STR_ARGS(mp_str(mp_get(notes, UPGRADE_FROM))));
    snprintf(out->to, sizeof out->to, "%.*s", STR_ARGS(mp_str(mp_get(notes, UPGRADE_TO))));
    if (!str_to_u64(mp_str(mp_get(notes, UPGRADE_LOG_FORMAT)), &out->log_format))
        out->log_format = 0;
    return 0;
}

/* The record is read again, because the way back depends on it and a webhook may have changed it. */
int stored_record_write(struct session *s, const struct upgrade_record *r, bool exists,
                        struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    struct upgrade_record stored;
    record_write_json(&json,
                      RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", UPGRADE_SECRET),
                                       FIELD_MAP("annotations", FIELD_TEXT(UPGRADE_FROM, r->from),
                                                 FIELD_TEXT(UPGRADE_TO, r->to),
                                                 FIELD_DIGITS(UPGRADE_LOG_FORMAT, r->log_format))),
                             FIELD_TEXT("type", UPGRADE_SECRET_TYPE)));
    const struct session_call call = {.method = exists ? "PATCH" : "POST",
                                      .path = exists ? RECORD_PATH : RECORD_COLLECTION,
                                      .content_type =
                                          exists ? "application/merge-patch+json" : NULL,
                                      .body = buf_str(&json),
                                      .is_idempotent = exists};
    int rc = session_fetch(s, &call, NULL, err);
    if (!rc) rc = stored_record_read(s, &stored, err);
    if (!rc &&
        (!stored.exists || stored.log_format != r->log_format || strcmp(stored.to, r->to) != 0))
        rc = error_set(err, E_CONFLICT, "something else has changed it");
    return rc ? error_wrap(err, rc, "cannot write the Secret " UPGRADE_NAMESPACE "/" UPGRADE_SECRET)
              : 0;
}

int stored_record_delete(struct session *s, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    struct upgrade_record left;
    int rc = session_fetch(
        s, SESSION_CALL(.method = "DELETE", .path = RECORD_PATH, .is_idempotent = true), &a, err);
    if (rc && a.status != 404) return rc;
    rc = stored_record_read(s, &left, err);
    if (rc || !left.exists) return rc;
    return error_set(err, E_CONFLICT,
                     "the Secret " UPGRADE_NAMESPACE "/" UPGRADE_SECRET
                     " still exists; remove its finalizers");
}
