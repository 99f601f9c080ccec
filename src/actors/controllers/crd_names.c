#include "actors/controllers/crd_names.h"

#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <stdio.h>

struct naming {
    struct world *world;
    const struct object *crd;
    struct mp wanted, accepted; /* spec.names; status.acceptedNames */
    const char *reason;         /* of the last conflict, as in Kubernetes, or NULL */
    char message[320];
};

static bool is_resource_of(struct mp names, struct str name)
{
    return str_eq(mp_str(mp_get(names, "plural")), name) ||
           str_eq(mp_str(mp_get(names, "singular")), name) ||
           mp_list_has(mp_get(names, "shortNames"), name);
}

static bool is_kind_of(struct mp names, struct str name)
{
    return str_eq(mp_str(mp_get(names, "kind")), name) ||
           str_eq(mp_str(mp_get(names, "listKind")), name);
}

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
    for (struct actor *a = world_first(n->world, kind_crd, NULL); a; a = world_next(a, NULL)) {
        const struct object *o = a->object;
        if (o == n->crd || !str_eq(mp_str(doc_path(o->body, "spec.group")), group)) continue;
        struct mp names = status_path(o->status, "acceptedNames");
        if (kind ? is_kind_of(names, name) : is_resource_of(names, name)) return true;
    }
    return is_taken_by_builtin(group, name, kind);
}

static void conflict(struct naming *n, const char *reason, struct str name)
{
    snprintf(n->message, sizeof n->message, "\"%.*s\" is already in use", STR_ARGS(name));
    n->reason = reason;
}

/* The name in the spec, or the accepted one if the first is taken. */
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
    for (struct mp_iter it = mp_items(wanted); mp_iter_next(&it);) {
        struct str name = mp_str(it.value);
        if (mp_list_has(accepted, name) || !is_taken(n, name, false)) continue;
        conflict(n, "ShortNamesConflict", name);
        return accepted;
    }
    return wanted;
}

/* The order of the choices decides which conflict is reported. */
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

struct doc *crd_names_status(struct world *w, const struct object *crd, int64_t now_s)
{
    struct naming n = {.world = w,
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
    status = status_update_condition(status, "NamesAccepted", n.reason ? STR("False") : STR("True"),
                                     str_of(n.reason ? n.reason : "NoConflicts"),
                                     str_of(n.reason ? n.message : "no conflicts found"), now_s);
    /* An established definition stays established. */
    if (doc_condition_is_true(status, "Established")) return status;
    if (n.reason)
        return status_update_condition(status, "Established", STR("False"), STR("NotAccepted"),
                                       STR("not all names are accepted"), now_s);
    return status_update_condition(status, "Established", STR("True"), STR("InitialNamesAccepted"),
                                   STR("the initial names have been accepted"), now_s);
}
