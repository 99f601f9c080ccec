#include "kube/manifest/manifest.h"

#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"

struct api_type api_type_of_kind(const struct kind *kind)
{
    return (struct api_type){.key = kind->key,
                             .group = kind->group,
                             .api_version = kind->versions[0].api_version,
                             .resource = kind->resource,
                             .kind = kind->kind,
                             .namespaced = kind->namespaced};
}

bool manifest_job_is_finished(struct mp job)
{
    mp_each(it, mp_path(job, "status.conditions")) {
        struct mp type = mp_get(it.value, "type");
        if ((mp_is(type, "Complete") || mp_is(type, "Failed")) &&
            mp_is(mp_get(it.value, "status"), "True"))
            return true;
    }
    return false;
}

bool manifest_has_ended(const struct api_type *t, struct mp object)
{
    struct mp phase = mp_path(object, "status.phase");
    if (strcmp(t->key, "pods") == 0) return mp_is(phase, "Succeeded") || mp_is(phase, "Failed");
    return strcmp(t->key, "jobs.batch") == 0 && manifest_job_is_finished(object);
}

bool manifest_is_token_name(struct str secret, struct str account)
{
    enum { RANDOM_CHARACTERS = 5 };
    mem_auto char *prefix = mem_printf("%.*s-token-", STR_ARGS(account));
    return str_starts(secret, prefix) && secret.n == strlen(prefix) + RANDOM_CHARACTERS;
}

void manifest_set(struct buf *body, const char *path, struct mp value)
{
    if (value.type == MP_END && mp_path(mp_read_buf(body), path).type == MP_END) return;
    buf_auto struct buf before = *body;
    *body = BUF_INIT;
    edit_put(body, mp_read_buf(&before), path, value.type == MP_END ? (struct str){0} : value.raw);
}

void manifest_remove(struct buf *body, const char *path)
{
    manifest_set(body, path, (struct mp){0});
}

void manifest_put_delete_options(struct str uid, struct str version, struct buf *out)
{
    record_write(out, RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "DeleteOptions"),
                             FIELD_TEXT("propagationPolicy", "Background"),
                             FIELD_MAP("preconditions", FIELD_TEXT("uid", uid),
                                       OMIT_EMPTY(FIELD_TEXT("resourceVersion", version)))));
}
