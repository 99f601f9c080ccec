#include "actors/command/review.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"

void review_free(struct review *r)
{
    if (!r) return;
    mem_free(r->name);
    doc_unref(r->caller);
    doc_unref(r->connection);
    object_unref(r->old);
    object_unref(r->next);
    object_unref(r->space);
    object_unref(r->definition);
    for (size_t i = 0; i < r->configuration_count; i++) object_unref(r->configurations[i]);
    mem_free(r->configurations);
    doc_unref(r->body);
    doc_unref(r->status);
    doc_unref(r->notes);
    mem_free(r);
}

void command_review_free(struct command_review *v)
{
    if (!v) return;
    list_remove(&v->link);
    doc_unref(v->given);
    doc_unref(v->shown);
    doc_unref(v->notes);
    mem_free(v);
}

void command_review_note(struct command_review *v, struct doc *notes)
{
    if (!notes || !v->notes) {
        if (notes) v->notes = doc_ref(notes);
        return;
    }
    struct doc *both =
        RECORD_DOC(FIELD_ARRAY("warnings", FIELD_ITEMS_OF(doc_path(v->notes, "warnings")),
                               FIELD_ITEMS_OF(doc_path(notes, "warnings"))),
                   FIELD_MAP("annotations", FIELD_ITEMS_OF(doc_path(v->notes, "annotations")),
                             FIELD_ITEMS_OF(doc_path(notes, "annotations"))));
    doc_unref(v->notes);
    v->notes = both;
}
