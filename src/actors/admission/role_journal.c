#include "actors/admission/role_journal.h"

#include "base/mem.h"

static const struct kind *const *const role_kinds[] = {&kind_role, &kind_clusterrole, &kind_binding,
                                                       &kind_clusterbinding};

void role_journal_reset(struct role_journal *j, uint64_t revision)
{
    for (size_t i = 0; i < ROLE_JOURNAL_MAX; i++) object_unref(j->ring[i].object);
    memset(j, 0, sizeof *j);
    j->since = revision;
}

void role_journal_changed(struct role_journal *j, const struct change *change)
{
    const struct object *any = change->after ? change->after : change->before;
    size_t kind = 0;
    while (kind < COUNT_OF(role_kinds) && *role_kinds[kind] != any->id->kind) kind++;
    if (kind == COUNT_OF(role_kinds)) return;
    struct role_change *slot = &j->ring[j->count++ % ROLE_JOURNAL_MAX];
    if (slot->object) j->since = slot->revision;
    object_unref(slot->object);
    *slot =
        (struct role_change){object_ref((struct object *)any), change->revision, !change->after};
}

static void read_all_roles(struct world *w, struct role_update *out)
{
    size_t count = 1;
    for (size_t i = 0; i < COUNT_OF(role_kinds); i++) count += world_count(w, *role_kinds[i]);
    out->changes = mem_alloc(count * sizeof *out->changes);
    for (size_t i = 0; i < COUNT_OF(role_kinds); i++)
        for (struct actor *a = world_first(w, *role_kinds[i], NULL); a; a = world_next(a, NULL))
            out->changes[out->count++] =
                (struct role_change){object_ref(a->object), a->object->revision, false};
}

struct role_update role_journal_read(const struct role_journal *j, struct world *w, uint64_t known)
{
    struct role_update u = {.is_whole = !known || known < j->since, .revision = w->revision};
    if (u.is_whole) {
        read_all_roles(w, &u);
        return u;
    }
    uint64_t first = j->count,
             oldest = j->count > ROLE_JOURNAL_MAX ? j->count - ROLE_JOURNAL_MAX : 0;
    while (first > oldest && j->ring[(first - 1) % ROLE_JOURNAL_MAX].revision > known) first--;
    u.changes = mem_alloc((j->count - first + 1) * sizeof *u.changes);
    for (; first < j->count; first++) {
        u.changes[u.count] = j->ring[first % ROLE_JOURNAL_MAX];
        object_ref(u.changes[u.count++].object);
    }
    return u;
}

void role_update_free(struct role_update *u)
{
    for (size_t i = 0; i < u->count; i++) object_unref(u->changes[i].object);
    mem_free(u->changes);
    *u = (struct role_update){0};
}
