#include "actors/controllers/crd_names.h"

#include "base/arena.h"
#include "kube/crd/conditions.h"
#include "proto/codec/lookup.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <stdio.h>

/* --- the index --- */

/* Builds the index key of a name. Kind names and resource names get different keys, because they do not conflict with
 * each other. */
static struct str name_key(struct buf *out, struct str group, struct str name, bool kind)
{
    buf_clear(out);
    buf_printf(out, "%.*s/%c%.*s", STR_ARGS(group), kind ? 'K' : 'R', STR_ARGS(name));
    return buf_str(out);
}

static void add_key(struct arena *memory, struct lookup *keys, struct str group, struct mp name,
                    bool kind)
{
    buf_auto struct buf text = BUF_INIT;
    if (!mp_str(name).n) return;
    struct str key = name_key(&text, group, name.s, kind);
    lookup_add(keys, (struct str){arena_text(memory, key), key.n}, name);
}

/* Returns the index keys of all names in spec.names or status.acceptedNames. The keys are allocated in the arena. */
static struct lookup name_keys(struct arena *memory, const struct object *crd, bool accepted)
{
    static const struct {
        const char *field;
        bool kind;
    } fields[] = {{.field = "plural", .kind = false},
                  {.field = "singular", .kind = false},
                  {.field = "kind", .kind = true},
                  {.field = "listKind", .kind = true}};
    struct lookup keys = {0};
    if (!crd) return keys;
    struct str group = mp_str(doc_path(crd->body, "spec.group"));
    struct mp names =
        accepted ? status_path(crd->status, "acceptedNames") : doc_path(crd->body, "spec.names");
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        add_key(memory, &keys, group, mp_get(names, fields[i].field), fields[i].kind);
    mp_each(it, mp_get(names, "shortNames")) add_key(memory, &keys, group, it.value, false);
    return keys;
}

/* Adds (sign 1) or removes (sign -1) the names in `keys` for this CRD. `others` holds the names of the CRD's other
 * version; names in both sets are unchanged and are skipped. */
static void update_keys(struct crd_names *index, bool accepted, struct actor *a,
                        const struct lookup *keys, const struct lookup *others, int sign,
                        struct actor_list *affected)
{
    for (uint32_t i = 0; i < keys->count; i++) {
        struct str key = keys->items[i].key;
        if (lookup_find(others, key) != LOOKUP_NONE) continue;
        bool changed =
            actor_index_update(accepted ? &index->accepted : &index->wanted, key, a, sign);
        if (changed && accepted && affected) actor_index_collect(&index->wanted, key, affected);
    }
}

void crd_names_changed(struct crd_names *index, struct world *w, const struct object *before,
                       const struct object *after, struct actor_list *affected)
{
    struct actor *a = actor_of(w, after ? after : before);
    struct arena *memory = arena_new();
    /* The requested names are updated first, so that a removed CRD is not reported as affected. */
    for (int accepted = 0; accepted < 2; accepted++) {
        lookup_auto struct lookup old = name_keys(memory, before, accepted);
        lookup_auto struct lookup new = name_keys(memory, after, accepted);
        update_keys(index, accepted, a, &old, &new, -1, affected);
        update_keys(index, accepted, a, &new, &old, 1, affected);
    }
    arena_free(memory);
}

void crd_names_clear(struct crd_names *index)
{
    actor_index_clear(&index->wanted);
    actor_index_clear(&index->accepted);
}

/* --- one CRD --- */

struct naming {
    const struct crd_names *index;
    const struct object *crd;
    struct mp wanted, accepted; /* The values of spec.names and status.acceptedNames. */
    const char *reason;         /* The Kubernetes reason for the last conflict found, or NULL. */
    char message[320];
};

static bool is_taken_by_builtin(struct str group, struct str name, bool kind)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        const struct kind *k = kind_at(i);
        if (!str_is(group, k->group)) continue;
        if (kind ? str_is(name, k->kind) : str_is(name, k->resource) || str_is(name, k->singular))
            return true;
    }
    return false;
}

static bool is_taken(const struct naming *n, struct str name, bool kind)
{
    struct str group = mp_str(doc_path(n->crd->body, "spec.group"));
    buf_auto struct buf key = BUF_INIT;
    actor_list_auto struct actor_list holders = {0};
    actor_index_collect(&n->index->accepted, name_key(&key, group, name, kind), &holders);
    for (size_t i = 0; i < holders.count; i++)
        if (holders.items[i]->object != n->crd) return true;
    return is_taken_by_builtin(group, name, kind);
}

static void conflict(struct naming *n, const char *reason, struct str name)
{
    snprintf(n->message, sizeof n->message, "\"%.*s\" is already in use", STR_ARGS(name));
    n->reason = reason;
}

/* Returns the name from the spec. If that name is taken, it records the conflict and returns the previously accepted
 * name. */
static struct mp choose_name(struct naming *n, const char *key, const char *reason, bool kind)
{
    struct mp wanted = mp_get(n->wanted, key), accepted = mp_get(n->accepted, key);
    struct str name = mp_str(wanted);
    if (!name.n || str_eq(name, mp_str(accepted)) || !is_taken(n, name, kind)) return wanted;
    conflict(n, reason, name);
    return accepted;
}

static struct mp choose_short_names(struct naming *n)
{
    struct mp wanted = mp_get(n->wanted, "shortNames"),
              accepted = mp_get(n->accepted, "shortNames");
    mp_each(it, wanted) {
        struct str name = mp_str(it.value);
        if (!is_taken(n, name, false) || mp_list_has(accepted, name)) continue;
        conflict(n, "ShortNamesConflict", name);
        return accepted;
    }
    return wanted;
}

/* Only the last conflict is reported, so the order of these checks matters. */
static void put_names(struct naming *n, struct buf *out)
{
    struct mp plural = choose_name(n, "plural", "PluralConflict", false);
    struct mp singular = choose_name(n, "singular", "SingularConflict", false);
    struct mp short_names = choose_short_names(n);
    struct mp kind = choose_name(n, "kind", "KindConflict", true);
    struct mp list_kind = choose_name(n, "listKind", "ListKindConflict", true);
    record_write(out, RECORD(OMIT_EMPTY(FIELD_VALUE("plural", plural)),
                             OMIT_EMPTY(FIELD_VALUE("singular", singular)),
                             OMIT_EMPTY(FIELD_VALUE("shortNames", short_names)),
                             OMIT_EMPTY(FIELD_VALUE("kind", kind)),
                             OMIT_EMPTY(FIELD_VALUE("listKind", list_kind)),
                             FIELD_COPY("categories", n->wanted)));
}

/* Consumes the reference to `status`. */
static struct doc *with_approval(struct doc *status, const struct object *crd, int64_t now_s)
{
    static const char *const reasons[] = {[CRD_APPROVAL_MISSING] = "MissingAnnotation",
                                          [CRD_APPROVAL_INVALID] = "InvalidAnnotation",
                                          [CRD_APPROVAL_BYPASSED] = "UnapprovedAnnotation",
                                          [CRD_APPROVAL_GIVEN] = "ApprovedAnnotation"};
    buf_auto struct buf why = BUF_INIT;
    enum crd_approval approval = crd_approval_of(mp_str(doc_path(crd->body, "spec.group")),
                                                 doc_path(crd->body, "metadata.annotations"), &why);
    if (approval == CRD_APPROVAL_UNNEEDED) return status;
    return status_update_condition(status, "KubernetesAPIApprovalPolicyConformant",
                                   approval == CRD_APPROVAL_GIVEN ? STR("True") : STR("False"),
                                   str_of(reasons[approval]), buf_str(&why), now_s);
}

struct doc *crd_names_status(const struct crd_names *index, const struct object *crd,
                             bool is_legacy, int64_t now_s)
{
    struct naming n = {.index = index,
                       .crd = crd,
                       .wanted = doc_path(crd->body, "spec.names"),
                       .accepted = status_path(crd->status, "acceptedNames")};
    buf_auto struct buf names = BUF_INIT;
    put_names(&n, &names);
    struct doc *status = doc_ref(status_doc(crd->status));
    if (!mp_same(n.accepted, mp_read_buf(&names))) {
        doc_unref(status);
        status = edit_doc(status_doc(crd->status), "acceptedNames", buf_str(&names));
    }
    status = with_approval(status, crd, now_s);
    status = status_update_condition(status, "NamesAccepted", n.reason ? STR("False") : STR("True"),
                                     str_of(n.reason ? n.reason : "NoConflicts"),
                                     str_of(n.reason ? n.message : "no conflicts found"), now_s);
    /* Once a CRD is established, it stays established. */
    if (doc_condition_is_true(status, "Established")) return status;
    if (n.reason)
        return status_update_condition(status, "Established", STR("False"), STR("NotAccepted"),
                                       STR("not all names are accepted"), now_s);
    /* Manifests for Kubernetes 1.20 often have a placeholder there, which a controller replaces later. */
    if (!is_legacy && crd_has_invalid_ca(doc_path(crd->body, "spec")))
        return status_update_condition(status, "Established", STR("False"), STR("InvalidCABundle"),
                                       STR("The conversion webhook CABundle is invalid"), now_s);
    return status_update_condition(status, "Established", STR("True"), STR("InitialNamesAccepted"),
                                   STR("the initial names have been accepted"), now_s);
}
