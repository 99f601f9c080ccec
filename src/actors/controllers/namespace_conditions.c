#include "actors/controllers/namespace_conditions.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/schema/kind_holds.h"

#include <stdlib.h>

static void leftovers_add_finalizer(struct leftovers *l, struct str finalizer)
{
    unsigned i = 0;
    while (i < l->finalizer_count && !str_is(finalizer, l->finalizers[i].finalizer)) i++;
    if (i == COUNT_OF(l->finalizers)) return;
    if (i == l->finalizer_count)
        l->finalizers[l->finalizer_count++] =
            (struct finalizer_use){mem_printf("%.*s", STR_ARGS(finalizer)), 0};
    l->finalizers[i].objects++;
}

void leftovers_add(struct leftovers *l, const struct object *o)
{
    if (!l->kind_count || l->kinds[l->kind_count - 1].kind != o->id->kind) {
        mem_grow(l->kinds, l->kind_count, l->kind_cap, 8);
        l->kinds[l->kind_count++] = (struct kind_use){kind_retain(o->id->kind), 0};
    }
    l->kinds[l->kind_count - 1].objects++;
    mp_each(it, doc_path(o->body, "metadata.finalizers"))
        leftovers_add_finalizer(l, mp_str(it.value));
}

void leftovers_clear(struct leftovers *l)
{
    for (unsigned i = 0; i < l->finalizer_count; i++) mem_free(l->finalizers[i].finalizer);
    for (unsigned i = 0; i < l->kind_count; i++) kind_release(l->kinds[i].kind);
    mem_free(l->kinds);
    *l = (struct leftovers){0};
}

static int by_key(const void *x, const void *y)
{
    const struct kind_use *a = x, *b = y;
    return strcmp(a->kind->key, b->kind->key);
}

static int by_finalizer(const void *x, const void *y)
{
    const struct finalizer_use *a = x, *b = y;
    return strcmp(a->finalizer, b->finalizer);
}

static void put_resources(struct leftovers *l, struct buf *out)
{
    if (!l->kind_count) return;
    qsort(l->kinds, l->kind_count, sizeof *l->kinds, by_key);
    buf_puts(out, "Some resources are remaining: ");
    for (unsigned i = 0; i < l->kind_count; i++)
        buf_printf(out, "%s%s.%s has %u resource instances", i ? ", " : "",
                   l->kinds[i].kind->resource, l->kinds[i].kind->group, l->kinds[i].objects);
}

/* The texts of one condition. The condition is True if there is something to report. */
struct namespace_condition {
    const char *type, *true_reason, *false_reason, *false_message;
};

/* Takes over the reference to `status`, and returns a reference to the status with the condition set. The condition is
 * False if `report` is empty. */
static struct doc *set_condition(struct doc *status, const struct namespace_condition *texts,
                                 const struct buf *report, int64_t now_s)
{
    if (!report->len)
        return status_update_condition(status, texts->type, STR("False"),
                                       str_of(texts->false_reason), str_of(texts->false_message),
                                       now_s);
    return status_update_condition(status, texts->type, STR("True"), str_of(texts->true_reason),
                                   buf_str(report), now_s);
}

static void put_finalizers(struct leftovers *l, struct buf *out)
{
    if (!l->finalizer_count) return;
    qsort(l->finalizers, l->finalizer_count, sizeof *l->finalizers, by_finalizer);
    buf_puts(out, "Some content in the namespace has finalizers remaining: ");
    for (unsigned i = 0; i < l->finalizer_count; i++)
        buf_printf(out, "%s%s in %u resource instances", i ? ", " : "", l->finalizers[i].finalizer,
                   l->finalizers[i].objects);
}

struct doc *namespace_conditions(struct leftovers *l, const struct object *ns,
                                 const char *undiscovered, const char *refused, int64_t now_s)
{
    static const struct namespace_condition discovery = {"NamespaceDeletionDiscoveryFailure",
                                                         "DiscoveryFailed", "ResourcesDiscovered",
                                                         "All resources successfully discovered"};
    static const struct namespace_condition versions = {
        "NamespaceDeletionGroupVersionParsingFailure", "GroupVersionParsingFailed",
        "ParsedGroupVersions", "All legacy kube types successfully parsed"};
    static const struct namespace_condition content = {
        "NamespaceDeletionContentFailure", "ContentDeletionFailed", "ContentDeleted",
        "All content successfully deleted, may be waiting on finalization"};
    static const struct namespace_condition remaining = {"NamespaceContentRemaining",
                                                         "SomeResourcesRemain", "ContentRemoved",
                                                         "All content successfully removed"};
    static const struct namespace_condition finalizers = {
        "NamespaceFinalizersRemaining", "SomeFinalizersRemain", "ContentHasNoFinalizers",
        "All content-preserving finalizers finished"};
    buf_auto struct buf unknown = BUF_INIT, failed = BUF_INIT, left = BUF_INIT, kept = BUF_INIT;
    const struct buf none = BUF_INIT;
    if (undiscovered)
        buf_printf(&unknown, "Discovery failed for some groups, 1 failing: %s", undiscovered);
    if (refused)
        buf_printf(&failed, "Failed to delete all resource types, 1 remaining: %s", refused);
    put_resources(l, &left);
    put_finalizers(l, &kept);
    struct doc *status = doc_ref(status_doc(ns->status));
    status = set_condition(status, &discovery, &unknown, now_s);
    status = set_condition(status, &versions, &none, now_s);
    status = set_condition(status, &content, &failed, now_s);
    status = set_condition(status, &remaining, &left, now_s);
    status = set_condition(status, &finalizers, &kept, now_s);
    if (status != status_doc(ns->status)) return status;
    doc_unref(status);
    return NULL;
}
