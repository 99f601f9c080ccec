/* Sends the commands that turn the existing slices into the planned ones. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/endpoints/slices.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

/* The maximum length of the owner's name within a slice's name. A dash and five random characters follow it, which
 * makes 63 characters in total. */
enum { NAME_BASE_MAX = 57 };

static const char trigger_key[] = "endpoints.kubernetes.io/last-change-trigger-time",
                  applied_key[] = "kubectl.kubernetes.io/last-applied-configuration";

/* Appends the metadata of a slice. Its annotations are the trigger time that the slice already has and, if the job
 * copies them, the owner's annotations except kubectl's last applied configuration. */
static void put_metadata(struct buf *b, const struct slice_job *job, const struct object *existing)
{
    static const char headless[] = "service.kubernetes.io/headless";
    struct str name = object_name(job->owner);
    mem_auto char *generate =
        mem_printf("%.*s-", name.n < NAME_BASE_MAX ? (int)name.n : NAME_BASE_MAX, name.p);
    struct mp of_owner = doc_path(job->owner->body, "metadata.annotations");
    struct mp of_slice = doc_path(existing ? existing->body : NULL, "metadata.annotations");
    struct record_field annotations =
        FIELD_MAP("annotations", FIELD_IF(job->copies_annotations, FIELD_OTHERS(of_owner)),
                  FIELD_REMOVED(applied_key), FIELD_COPY(trigger_key, of_slice));
    struct record_field labels =
        FIELD_MAP("labels", FIELD_OTHERS(object_labels(job->owner)),
                  FIELD_TEXT("kubernetes.io/service-name", name),
                  FIELD_TEXT("endpointslice.kubernetes.io/managed-by", job->manager),
                  job->headless ? FIELD_TEXT(headless, "") : FIELD_REMOVED(headless));
    record_write(b, RECORD(OMIT_EMPTY(annotations), FIELD_TEXT("generateName", generate), labels,
                           FIELD_OWNERS(job->owner)));
}

static struct doc *slice_doc(const struct slice_job *job, const struct slice_plan *p,
                             const struct slice_plan_slice *s)
{
    buf_auto struct buf metadata = BUF_INIT;
    record_list_auto struct record_list endpoints = {0};
    const struct slice_plan_group *g = &p->groups[s->group];
    put_metadata(&metadata, job, s->existing);
    for (size_t i = s->first; i; i = job->wanted->items[i - 1].next)
        record_list_add(
            &endpoints,
            FIELD_VALUE(NULL, slice_content_bytes(job->wanted, job->wanted->items[i - 1].doc)));
    return RECORD_DOC(FIELD_VALUE("metadata", &metadata), FIELD_TEXT("addressType", g->type),
                      FIELD_LIST("endpoints", &endpoints),
                      OMIT_EMPTY(FIELD_VALUE("ports", g->ports)));
}

struct doc *slice_with_trigger_time(struct doc *d, struct str when)
{
    struct mp old = doc_path(d, "metadata.annotations");
    return replace_field(d, OMIT_EMPTY(FIELD_MAP("metadata.annotations", FIELD_OTHERS(old),
                                                 OMIT_EMPTY(FIELD_TEXT(trigger_key, when)))));
}

static void slice_create(struct slice_job *job, struct doc *body)
{
    char name[80];
    body_generate_name(job->system, mp_str(doc_path(body, "metadata.generateName")), name,
                       sizeof name);
    struct command *c = command_new(COMMAND_CREATE, kind_endpointslice, job->owner->id->ns,
                                    str_of(name), job->user);
    c->body = slice_with_trigger_time(body, job->trigger_time);
    c->generates_name = true;
    job->send(job->ctx, c);
}

static void slice_write(struct slice_job *job, const struct slice_plan *p,
                        const struct slice_plan_slice *s)
{
    struct doc *body = slice_doc(job, p, s);
    if (!s->existing) {
        slice_create(job, body);
    } else if (mp_same(doc_root(body), doc_root(s->existing->body))) {
        doc_unref(body);
    } else {
        struct command *c =
            command_on_version(COMMAND_UPDATE, s->existing, job->user, s->existing->revision);
        c->body = slice_with_trigger_time(body, job->trigger_time);
        job->send(job->ctx, c);
    }
}

void slices_reconcile(struct slice_job *job)
{
    struct slice_plan p = slice_plan_make(job);
    for (size_t i = 0; i < p.slice_count; i++) {
        const struct slice_plan_slice *s = &p.slices[i];
        bool stays_empty = s->group != PLAN_NONE && !s->count && p.groups[s->group].needs_empty;
        if (stays_empty) p.groups[s->group].needs_empty = false;
        if (s->count || stays_empty)
            slice_write(job, &p, s);
        else
            job->send(job->ctx, command_on_version(COMMAND_DELETE, s->existing, job->user,
                                                   s->existing->revision));
    }
    for (size_t i = 0; i < p.group_count; i++)
        if (p.groups[i].needs_empty) slice_write(job, &p, &(struct slice_plan_slice){.group = i});
    slice_plan_free(&p);
}
