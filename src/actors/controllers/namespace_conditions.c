#include "actors/controllers/namespace_conditions.h"

#include "base/mem.h"
#include "proto/object/condition.h"

#include <stdlib.h>

enum { FINALIZERS_MAX = 32 }; /* The message lists at most this many finalizers. */

struct finalizer_use {
    struct str finalizer;
    unsigned objects; /* The number of objects that have the finalizer. */
};
struct leftovers {
    struct finalizer_use finalizers[FINALIZERS_MAX];
    unsigned finalizer_count;
    struct buf resources; /* Text such as "pods. has 1 resource instances, ...". */
};

static void leftovers_add_finalizer(struct leftovers *l, struct str finalizer)
{
    unsigned i = 0;
    while (i < l->finalizer_count && !str_eq(l->finalizers[i].finalizer, finalizer)) i++;
    if (i == FINALIZERS_MAX) return;
    if (i == l->finalizer_count)
        l->finalizers[l->finalizer_count++] = (struct finalizer_use){finalizer, 0};
    l->finalizers[i].objects++;
}

static unsigned leftovers_add_kind(struct leftovers *l, struct world *w, const struct kind *kind,
                                   istr ns)
{
    unsigned count = 0;
    for (struct actor *a = world_first(w, kind, ns); a; a = world_next(a, ns), count++) {
        struct mp list = doc_path(a->object->body, "metadata.finalizers");
        for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
            leftovers_add_finalizer(l, mp_str(it.value));
    }
    return count;
}

static int by_key(const void *x, const void *y)
{
    const struct kind *a = *(const struct kind *const *)x, *b = *(const struct kind *const *)y;
    return strcmp(a->key, b->key);
}

static int by_finalizer(const void *x, const void *y)
{
    const struct finalizer_use *a = x, *b = y;
    return str_cmp(a->finalizer, b->finalizer);
}

static void leftovers_find(struct leftovers *l, struct world *w, istr ns)
{
    const struct kind **kinds = mem_alloc(kind_count() * sizeof(const struct kind *));
    unsigned count = 0;
    for (unsigned i = 0; i < kind_count(); i++)
        if (kind_at(i)->namespaced && world_first(w, kind_at(i), ns)) kinds[count++] = kind_at(i);
    qsort(kinds, count, sizeof(const struct kind *), by_key);
    for (unsigned i = 0; i < count; i++)
        buf_printf(&l->resources, "%s%s.%s has %u resource instances", i ? ", " : "",
                   kinds[i]->resource, kinds[i]->group, leftovers_add_kind(l, w, kinds[i], ns));
    qsort(l->finalizers, l->finalizer_count, sizeof *l->finalizers, by_finalizer);
    mem_free(kinds);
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

static void put_finalizers(const struct leftovers *l, struct buf *out)
{
    if (!l->finalizer_count) return;
    buf_puts(out, "Some content in the namespace has finalizers remaining: ");
    for (unsigned i = 0; i < l->finalizer_count; i++)
        buf_printf(out, "%s%.*s in %u resource instances", i ? ", " : "",
                   STR_ARGS(l->finalizers[i].finalizer), l->finalizers[i].objects);
}

struct doc *namespace_conditions(struct world *w, const struct object *ns, const char *refused,
                                 int64_t now_s)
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
    struct leftovers l = {.finalizer_count = 0};
    buf_auto struct buf failed = BUF_INIT, left = BUF_INIT, kept = BUF_INIT;
    const struct buf none = BUF_INIT;
    leftovers_find(&l, w, istr_get(object_name(ns)));
    if (refused)
        buf_printf(&failed, "Failed to delete all resource types, 1 remaining: %s", refused);
    if (l.resources.len) buf_printf(&left, "Some resources are remaining: %s", l.resources.data);
    put_finalizers(&l, &kept);
    struct doc *status = doc_ref(status_doc(ns->status));
    status = set_condition(status, &discovery, &none, now_s);
    status = set_condition(status, &versions, &none, now_s);
    status = set_condition(status, &content, &failed, now_s);
    status = set_condition(status, &remaining, &left, now_s);
    status = set_condition(status, &finalizers, &kept, now_s);
    buf_free(&l.resources);
    if (status != status_doc(ns->status)) return status;
    doc_unref(status);
    return NULL;
}
