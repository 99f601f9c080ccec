/* Reads a PATCH request, which mutate.c then carries out. */
#include "api/server/field_faults.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "api/write/handlers.h"
#include "api/write/mutate.h"
#include "api/write/ownership.h"
#include "base/mem.h"

static bool mutate_patch_type(struct request *r, struct mutation *m)
{
    static const struct {
        const char *media;
        enum mutation_how how;
    } types[] = {{.media = "application/json-patch+json", .how = MUTATE_JSON},
                 {.media = "application/merge-patch+json", .how = MUTATE_MERGE},
                 {.media = "application/strategic-merge-patch+json", .how = MUTATE_STRATEGIC},
                 {.media = "application/apply-patch+yaml", .how = MUTATE_APPLY}};
    struct str header = http_header(r->x, "Content-Type");
    struct media media = {0};
    media_next(&header, &media);
    /* A strategic merge patch needs a schema that says how to merge lists, which custom resources lack. */
    bool custom = r->route.kind->custom;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        m->how = types[i].how;
        if (str_is(media.type, types[i].media) && !(custom && m->how == MUTATE_STRATEGIC))
            return true;
    }
    reply_error(r, 415, NULL,
                "the body of the request was in an unknown format - accepted media types "
                "include: application/json-patch+json, application/merge-patch+json, "
                "%sapplication/apply-patch+yaml",
                custom ? "" : "application/strategic-merge-patch+json, ");
    return false;
}

/* A null patch changes nothing, so it is replaced with an empty one. A null merge patch is left alone, because it would
 * replace the object with null. */
static void mutate_read_null(struct mutation *m)
{
    if (m->how == MUTATE_MERGE || mutate_read(&m->input).type != MP_NIL) return;
    buf_clear(&m->input);
    (m->how == MUTATE_JSON ? mp_put_array : mp_put_map)(&m->input, 0);
}

/* An apply configuration is parsed as YAML, which is a superset of JSON. */
static bool mutate_read_patch(struct request *r, struct mutation *m)
{
    struct error err = {0};
    bool yaml = m->how == MUTATE_APPLY;
    int rc = body_parse(r, yaml, &m->input, &err);
    if (rc == 0) mutate_read_null(m);
    if (rc == 0) return true;
    reply_error(r, rc == E_TOOBIG ? 413 : 400, NULL, "error decoding %s: %s",
                yaml ? "YAML" : "patch", err.text);
    return false;
}

void serve_patch(struct request *r)
{
    struct mutation *m = mutate_new(r);
    if (!mutate_patch_type(r, m) || !write_options_parse(r, &m->options)) return;
    m->options.patched = m->how != MUTATE_APPLY;
    m->options.applied = m->how == MUTATE_APPLY;
    if (!ownership_check(r, m->how == MUTATE_APPLY) || !mutate_read_patch(r, m)) return;
    struct mp patch = mutate_read(&m->input);
    request_audit_body(r, patch, false);
    if (patch.type != (m->how == MUTATE_JSON ? MP_ARRAY : MP_MAP)) {
        reply_error(r, 400, NULL, "a patch of this type must be %s",
                    m->how == MUTATE_JSON ? "an array of operations" : "an object");
        return;
    }
    if (m->how == MUTATE_APPLY) field_faults_note_as_yaml(http_body(r->x), &r->repeated);
    if (m->how == MUTATE_JSON && !legacy_setting_is_enabled(r->api))
        field_faults_note_json_patch(patch, &r->repeated);
    m->has_version = mutate_names_version(patch);
    mutate_start(r);
}
