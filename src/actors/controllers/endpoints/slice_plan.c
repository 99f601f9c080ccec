/* Distributes endpoints over EndpointSlices. Existing endpoints stay in their slices, and new ones go into slices with
 * free capacity. */
#include "actors/controllers/endpoints/slices.h"
#include "base/mem.h"

static int slice_compare(const void *left, const void *right)
{
    const struct slice_plan_slice *x = left, *y = right;
    const struct object *a = x->existing, *b = y->existing;
    uint64_t first = a->id->created_revision, second = b->id->created_revision;
    if (first != second) return first < second ? -1 : 1;
    return str_cmp(object_name(a), object_name(b));
}

static struct slice_plan_slice *plan_add(struct slice_plan *p, const struct object *existing,
                                         size_t group)
{
    if (p->slice_count == p->slice_cap) {
        p->slice_cap = p->slice_cap ? 2 * p->slice_cap : 8;
        p->slices = mem_resize(p->slices, p->slice_cap * sizeof *p->slices);
    }
    struct slice_plan_slice *s = &p->slices[p->slice_count++];
    *s = (struct slice_plan_slice){.existing = existing, .group = group};
    return s;
}

/* A linear search is enough here, because the endpoints of a Service nearly always have the same ports and form few
 * groups. */
static size_t plan_group(struct slice_plan *p, const char *type, struct str ports)
{
    for (size_t i = 0; i < p->group_count; i++)
        if (str_eq(p->groups[i].ports, ports) && strcmp(p->groups[i].type, type) == 0) return i;
    p->groups = mem_resize(p->groups, (p->group_count + 1) * sizeof *p->groups);
    p->groups[p->group_count] = (struct slice_plan_group){.type = type, .ports = ports};
    return p->group_count++;
}

static bool plan_has_type(const struct slice_plan *p, const char *type)
{
    for (size_t i = 0; i < p->group_count; i++)
        if (strcmp(p->groups[i].type, type) == 0) return true;
    return false;
}

static void plan_groups(struct slice_plan *p, struct slice_job *job)
{
    for (size_t i = 0; i < job->wanted->count; i++) {
        struct slice_endpoint *e = &job->wanted->items[i];
        e->group = plan_group(p, e->type, slice_content_bytes(job->wanted, e->ports));
        p->groups[e->group].endpoints++;
    }
    for (unsigned i = 0; i < 2 && job->keeps_empty[i]; i++) {
        if (plan_has_type(p, job->keeps_empty[i])) continue;
        size_t group = plan_group(p, job->keeps_empty[i], (struct str){0});
        p->groups[group].needs_empty = true;
    }
}

static size_t plan_group_of(const struct slice_plan *p, const struct object *slice)
{
    struct mp ports = doc_path(slice->body, "ports");
    struct str type = mp_str(doc_path(slice->body, "addressType"));
    for (size_t i = 0; i < p->group_count; i++) {
        struct mp wanted = mp_read(p->groups[i].ports.p, p->groups[i].ports.n);
        bool none = !wanted.count && !ports.count;
        if (str_is(type, p->groups[i].type) && (none || mp_same(wanted, ports))) return i;
    }
    return PLAN_NONE;
}

static void plan_place(struct slice_plan_slice *s, struct slice_job *job, size_t index)
{
    struct slice_endpoint *items = job->wanted->items, *e = &items[index];
    e->placed = true;
    e->next = 0;
    if (s->last)
        items[s->last - 1].next = index + 1;
    else
        s->first = index + 1;
    s->last = index + 1;
    s->count++;
}

/* An endpoint is identified by its group, its pod's UID and its address. */
struct plan_key {
    char bytes[80];
    size_t n;
};

static bool key_make(struct plan_key *k, size_t group, struct str address, const struct uid *target)
{
    k->n = sizeof group + sizeof *target + address.n;
    if (k->n > sizeof k->bytes) return false;
    memcpy(k->bytes, &group, sizeof group);
    memcpy(k->bytes + sizeof group, target, sizeof *target);
    if (address.n) memcpy(k->bytes + sizeof group + sizeof *target, address.p, address.n);
    return true;
}

static void plan_keep(struct slice_plan_slice *s, struct slice_job *job, const struct map *by_key)
{
    for (struct mp_iter it = mp_items(doc_path(s->existing->body, "endpoints"));
         mp_iter_next(&it);) {
        struct plan_key key;
        struct uid target;
        if (!uid_parse(mp_str(mp_path(it.value, "targetRef.uid")), &target))
            target = (struct uid){0};
        struct str address = mp_str(mp_at(mp_get(it.value, "addresses"), 0));
        struct slice_endpoint *e = NULL;
        if (key_make(&key, s->group, address, &target)) e = map_get(by_key, key.bytes, key.n);
        if (e && !e->placed && s->count < job->endpoints_max)
            plan_place(s, job, (size_t)(e - job->wanted->items));
        else
            s->altered = true;
    }
}

/* Keeps endpoints in the slices that already contain them. A duplicate is placed later, together with the new
 * endpoints. */
static void plan_existing(struct slice_plan *p, struct slice_job *job)
{
    struct map by_key = {0};
    struct slice_content *wanted = job->wanted;
    struct plan_key *keys = mem_alloc((wanted->count + 1) * sizeof *keys);
    for (size_t i = 0; i < wanted->count; i++) {
        struct slice_endpoint *e = &wanted->items[i];
        if (key_make(&keys[i], e->group, e->address, &e->target))
            map_put(&by_key, keys[i].bytes, keys[i].n, e);
    }
    for (size_t i = 0; i < p->existing_count; i++)
        if (p->slices[i].group != PLAN_NONE) plan_keep(&p->slices[i], job, &by_key);
    map_free(&by_key);
    mem_free(keys);
}

/* Returns the index of a slice of the group with free capacity, searching from *at, or adds a new slice. Slices that
 * have to be written anyway are filled first. Once those are full, *any is set and the other slices are used too. */
static size_t plan_find_room(struct slice_plan *p, size_t group, unsigned max, size_t *at,
                             bool *any)
{
    for (;; *at = 0, *any = true) {
        for (; *at < p->slice_count; ++*at) {
            const struct slice_plan_slice *s = &p->slices[*at];
            if (s->group == group && s->count < max && (*any || s->altered)) return *at;
        }
        if (*any) break;
    }
    *at = p->slice_count;
    plan_add(p, NULL, group)->altered = true;
    return *at;
}

static void plan_new(struct slice_plan *p, struct slice_job *job, size_t group)
{
    size_t at = 0;
    bool any = false;
    for (size_t i = 0; i < job->wanted->count; i++) {
        if (job->wanted->items[i].placed || job->wanted->items[i].group != group) continue;
        size_t room = plan_find_room(p, group, job->endpoints_max, &at, &any);
        plan_place(&p->slices[room], job, i);
    }
}

/* If a group has more than twice as many slices as it needs, its newest slices are marked for deletion. */
static void plan_compact(struct slice_plan *p, unsigned max)
{
    for (size_t i = 0; i < p->existing_count; i++)
        if (p->slices[i].group < p->group_count) p->groups[p->slices[i].group].slices++;
    for (size_t i = 0; i < p->group_count; i++) {
        struct slice_plan_group *g = &p->groups[i];
        size_t needed = g->endpoints ? (g->endpoints + max - 1) / max : 1;
        g->surplus = g->slices > 2 * needed ? g->slices - needed : 0;
    }
    for (size_t i = p->existing_count; i-- > 0;) {
        struct slice_plan_slice *s = &p->slices[i];
        if (s->group >= p->group_count || !p->groups[s->group].surplus) continue;
        p->groups[s->group].surplus--;
        s->group = PLAN_NONE;
    }
}

struct slice_plan slice_plan_make(struct slice_job *job)
{
    struct slice_plan p = {0};
    struct object *o;
    plan_groups(&p, job);
    for (size_t i = 0; (o = map_next(job->existing, &i));)
        if (!o->deleted_s) plan_add(&p, o, plan_group_of(&p, o));
    if (p.slice_count) qsort(p.slices, p.slice_count, sizeof *p.slices, slice_compare);
    p.existing_count = p.slice_count;
    plan_compact(&p, job->endpoints_max);
    plan_existing(&p, job);
    for (size_t group = 0; group < p.group_count; group++) plan_new(&p, job, group);
    return p;
}

void slice_plan_free(struct slice_plan *p)
{
    mem_free(p->slices);
    mem_free(p->groups);
}
