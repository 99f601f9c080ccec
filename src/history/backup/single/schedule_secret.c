#include "history/backup/single/schedule_secret.h"

#include "proto/object/edit.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#define PAUSED_ANNOTATION "logship.io/paused"

struct object *schedule_secret_find(struct world *w)
{
    struct object *o = guarded_secret_find(w, SCHEDULE_SECRET);
    /* In a fork, Secrets have no content. */
    return o && !o->deleted_s && doc_path(o->body, "sealed").type != MP_END ? o : NULL;
}

bool schedule_secret_is_paused(const struct object *secret)
{
    return mp_get(doc_path(secret->body, "metadata.annotations"), PAUSED_ANNOTATION).type != MP_END;
}

int64_t schedule_secret_restored_ms(const struct object *secret)
{
    struct mp time = mp_get(doc_path(secret->body, "metadata.annotations"), PAUSED_ANNOTATION);
    int64_t us;
    return time_parse(mp_str(time), &us) ? us / 1000 : 0;
}

void schedule_secret_put_pause(const struct object *secret, int64_t now_ms,
                               struct entry_writer *entry)
{
    buf_auto struct buf annotations = BUF_INIT;
    record_write(&annotations, FIELD_EDIT(NULL, doc_path(secret->body, "metadata.annotations"),
                                          FIELD_TIME_MS(PAUSED_ANNOTATION, now_ms)));
    const struct event paused = {
        .type = EVENT_UPDATED,
        .kind = kind_secret,
        .ns = STR(SCHEDULE_NAMESPACE),
        .name = STR(SCHEDULE_SECRET),
        .body = edit_doc(secret->body, "metadata.annotations", buf_str(&annotations))};
    entry_txn(entry, &(struct txn){.user = STR("system:logship-restore")});
    entry_event(entry, &paused);
    doc_unref(paused.body);
}
