#include "actors/controllers/common/adoption.h"

static bool is_claimed(const struct adoption *a, const struct adopter *owner,
                       const struct object *o)
{
    return selector_matches(owner->selector, object_labels(o)) &&
           (!a->accepts || a->accepts(owner->object, o));
}

static void rewind_to(int64_t *position, const struct object *o)
{
    if (ident_key(o->id) < *position) *position = ident_key(o->id);
}

struct offer {
    struct adoption *adoption;
    const struct object *orphan;
    uint64_t revision;
};

static void on_selector(void *ctx, struct selector_index_entry *entry)
{
    const struct offer *offer = ctx;
    struct adopter *owner = container_of(entry, struct adopter, entry);
    if (!is_claimed(offer->adoption, owner, offer->orphan)) return;
    rewind_to(&owner->adopt_from, offer->orphan);
    offer->adoption->offered(offer->adoption, owner, offer->revision);
}

void adoption_orphan_changed(struct adoption *a, const struct object *before,
                             const struct object *after, uint64_t revision)
{
    if (before && after && before->body == after->body) return;
    if (before) orphans_update(&a->orphans, before, -1);
    if (!after) return;
    orphans_update(&a->orphans, after, 1);
    struct offer offer = {a, after, revision};
    selector_index_each(&a->selectors, after->id->ns, object_labels(after), on_selector, &offer);
}

/* A new leader receives the owners before any orphan, so none of them has to search. */
void adopter_set_selector(struct adoption *a, struct adopter *owner, struct selector *selector,
                          uint64_t revision)
{
    istr ns = selector ? owner->object->id->ns : NULL;
    selector_index_put(&a->selectors, ns, selector, &owner->entry);
    selector_free(owner->selector);
    owner->selector = selector;
    owner->selector_revision = revision;
    owner->adopt_from = orphans_exist(&a->orphans, ns) ? 0 : IDENT_SET_END;
    owner->test_from = ident_set_count(&owner->members) ? 0 : IDENT_SET_END;
    owner->release_from = 0;
    owner->retry_from = IDENT_SET_END;
}

/* Returns whether the member must be released, and records the result. */
static bool member_test(const struct adoption *a, struct adopter *owner, const struct object *o)
{
    bool leaves = owner->selector && !o->deleted_s && !is_claimed(a, owner, o);
    ident_set_update(&owner->unselected, o->id, leaves ? 1 : -1);
    return leaves;
}

void adopter_member_changed(const struct adoption *a, struct adopter *owner,
                            const struct object *before, const struct object *after)
{
    if (after) {
        if (!before) ident_set_update(&owner->members, after->id, 1);
        if ((!before || before->body != after->body) && member_test(a, owner, after))
            rewind_to(&owner->release_from, after);
    } else if (before) {
        ident_set_update(&owner->members, before->id, -1);
        ident_set_update(&owner->unselected, before->id, -1);
    }
}

void adopter_clear(struct adoption *a, struct adopter *owner)
{
    adopter_set_selector(a, owner, NULL, 0);
    ident_set_clear(&owner->members);
    ident_set_clear(&owner->unselected);
    owner->object = NULL;
}

bool adopter_has_work(const struct adopter *owner)
{
    return owner->selector && !owner->object->deleted_s &&
           (owner->adopt_from != IDENT_SET_END || owner->retry_from != IDENT_SET_END ||
            owner->test_from != IDENT_SET_END || ident_set_count(&owner->unselected));
}

bool adopter_step(struct adoption *a, struct adopter *owner, struct adoption_step *out)
{
    *out = (struct adoption_step){0};
    if (!adopter_has_work(owner)) return false;
    if (owner->adopt_from != IDENT_SET_END) {
        const struct object *orphan = orphans_step(&a->orphans, a->world, owner->object->id->ns,
                                                   owner->selector, &owner->adopt_from);
        if (!orphan || !is_claimed(a, owner, orphan)) return true;
        rewind_to(&owner->retry_from, orphan);
        *out = (struct adoption_step){.object = orphan, .adopts = true};
        return true;
    }
    const struct object *member = ident_set_step(&owner->members, a->world, &owner->test_from);
    if (member) {
        member_test(a, owner, member);
        return true;
    }
    member = ident_set_step(&owner->unselected, a->world, &owner->release_from);
    if (member) {
        if (member_test(a, owner, member)) out->object = member;
        return true;
    }
    owner->adopt_from = owner->retry_from;
    owner->retry_from = IDENT_SET_END;
    owner->release_from = 0;
    return false;
}
