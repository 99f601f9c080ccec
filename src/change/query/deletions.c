#include "change/query/deletions.h"

#include "base/mem.h"
#include "proto/schema/kind_holds.h"

enum { CLAIMS_NAMED = 5 };

struct dependent {
    const struct object *object;
    struct dependent *next;
};

struct cascade {
    struct current_objects *current;
    /* The lists of objects, by the UID of an owner, by "/" and their namespace, and by their custom resource. */
    struct map dependents;
    struct map doomed;       /* For each UID, the last step that was found to delete it. */
    struct dependent *found; /* What goes with the current step. */
    size_t count, cap;
};

static void link_dependent(struct cascade *c, struct str key, const struct object *o)
{
    struct dependent *d = arena_new_of(c->current->memory, struct dependent),
                     *first = map_get(&c->dependents, str_not_null(key.p), key.n);
    *d = (struct dependent){o, first ? first->next : NULL};
    if (first)
        first->next = d;
    else
        map_put(&c->dependents, arena_text(c->current->memory, key), key.n, d);
}

static void index_dependents(struct cascade *c, const char *ns)
{
    for (unsigned k = 0; k < kind_count(); k++) {
        const struct kind *kind = kind_at(k);
        if (!kind || kind == kind_event || (*ns && !kind->namespaced)) continue;
        const struct current_list *l = current_list(c->current, kind, ns);
        for (size_t i = 0; i < l->count; i++) {
            const struct object *o = l->items[i];
            mem_auto char *home = mem_printf("/%s", str_not_null(o->id->ns));
            link_dependent(c, str_of(home), o);
            if (kind->custom) link_dependent(c, str_of(kind->key), o);
            mp_each(it, doc_path(o->body, "metadata.ownerReferences"))
                link_dependent(c, mp_str(mp_get(it.value, "uid")), o);
        }
    }
}

/* The garbage collector keeps an object as long as one of its owners exists. */
static bool keeps_an_owner(const struct cascade *c, const struct object *o)
{
    mp_each(it, doc_path(o->body, "metadata.ownerReferences")) {
        struct uid uid;
        if (uid_parse(mp_str(mp_get(it.value, "uid")), &uid) &&
            !map_get(&c->doomed, &uid, sizeof uid))
            return true;
    }
    return false;
}

static void add_dependents(struct cascade *c, struct undo_step *step, const char *key,
                           bool by_owner)
{
    for (const struct dependent *d = map_get(&c->dependents, key, strlen(key)); d; d = d->next) {
        if (by_owner && keeps_an_owner(c, d->object)) continue;
        if (map_put(&c->doomed, &d->object->id->uid, sizeof(struct uid), step) == step) continue;
        mem_grow(c->found, c->count, c->cap, 16);
        c->found[c->count++].object = d->object;
    }
}

/* Afterwards, the first of the found objects is the step's own. */
static void follow_cascade(struct cascade *c, struct undo_step *step, const struct object *root)
{
    c->count = 0;
    mem_grow(c->found, c->count, c->cap, 16);
    c->found[c->count++].object = root;
    map_put(&c->doomed, &root->id->uid, sizeof(struct uid), step);
    for (size_t i = 0; i < c->count; i++) {
        const struct ident *id = c->found[i].object->id;
        char uid[UID_TEXT];
        uid_text(&id->uid, uid);
        add_dependents(c, step, uid, true);
        if (id->kind != kind_namespace && id->kind != kind_crd) continue;
        mem_auto char *key =
            mem_printf("%s%.*s", id->kind == kind_crd ? "" : "/", (int)id->name_len, id->name);
        add_dependents(c, step, key, false);
    }
}

static bool loses_data(struct cascade *c, const struct object *o)
{
    struct str name =
        o->id->kind == kind_pvc ? mp_str(doc_path(o->body, "spec.volumeName")) : STR("");
    const struct object *volume = name.n ? current_get(c->current, kind_pv, "", name) : NULL;
    return volume && !mp_is(doc_path(volume->body, "spec.persistentVolumeReclaimPolicy"), "Retain");
}

/* Appends a text such as ", with 2 pods, 1 replicaset". Returns whether data is lost. */
static bool put_cascade(struct cascade *c, struct buf *text)
{
    unsigned kinds = kind_count();
    mem_auto size_t *counts = mem_zalloc(kinds * sizeof *counts);
    buf_auto struct buf list = BUF_INIT, claims = BUF_INIT;
    size_t lost = 0, named = 0;
    bool hides = false;
    for (size_t i = 1; i < c->count; i++) {
        const struct object *o = c->found[i].object;
        bool visible = current_may_list(c->current, o->id->kind, str_not_null(o->id->ns));
        counts[o->id->kind->index] += visible;
        hides |= !visible;
        if (!loses_data(c, o)) continue;
        lost++;
        if (visible && named < CLAIMS_NAMED)
            buf_printf(&claims, "%s%.*s", named++ ? ", " : ": ", STR_ARGS(object_name(o)));
    }
    for (unsigned k = 0; k < kinds; k++) {
        const struct kind *kind = kind_at(k);
        if (counts[k])
            buf_printf(&list, ", %zu %s", counts[k],
                       kind->custom     ? kind->key
                       : counts[k] == 1 ? kind->singular
                                        : kind->resource);
    }
    if (hides) buf_puts(&list, ", objects that you may not list");
    if (list.len) buf_printf(text, ", with%s", list.data + 1);
    if (lost)
        buf_printf(text, ", and the DATA of %zu claim%s%s%s", lost, lost == 1 ? "" : "s",
                   str_not_null(claims.data), named && named < lost ? ", ..." : "");
    return lost;
}

static bool may_delete(const struct undo_step *step)
{
    return step->action == UNDO_DELETE ||
           (step->action == UNDO_CHANGE && step->replacement.type != MP_END);
}

void undo_list_deletions(struct current_objects *current, const struct undo_steps *steps,
                         struct record_list *deletes, struct record_list *if_replaced)
{
    struct cascade c = {.current = current};
    const char *ns = NULL;
    for (const struct undo_step *i = steps->items; i < steps->items + steps->count; i++)
        if (may_delete(i)) ns = !ns || strcmp(ns, i->ns) == 0 ? i->ns : "";
    if (ns) index_dependents(&c, ns);
    for (struct undo_step *i = steps->items; i < steps->items + steps->count; i++) {
        if (!may_delete(i)) continue;
        buf_auto struct buf text = BUF_INIT;
        const struct kind *kind = kind_borrow(str_of(i->type->key));
        const struct object *root =
            kind ? current_get(current, kind, i->ns, str_of(i->name)) : NULL;
        undo_step_put_deletion(i, root != NULL, &text);
        if (root) follow_cascade(&c, i, root);
        bool loses = root && put_cascade(&c, &text);
        record_list_add(i->action == UNDO_DELETE ? deletes : if_replaced,
                        RECORD(FIELD_COPY("resource", i->planned),
                               FIELD_COPY("namespace", i->planned), FIELD_COPY("name", i->planned),
                               FIELD_TEXT("text", &text),
                               OMIT_EMPTY(FIELD_BOOL("dependents", !root || c.count > 1)),
                               OMIT_EMPTY(FIELD_BOOL("losesData", loses))));
    }
    mem_free(c.found);
    map_free(&c.dependents);
    map_free(&c.doomed);
}
