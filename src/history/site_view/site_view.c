#include "history/site_view/site_view.h"

#include "proto/codec/json.h"
#include "proto/node/join_token.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

#include <stdio.h>

#define VIEW_ANNOTATION "logship.io/sites"

// clang-format off
static const struct record_layout branch_layout = LAYOUT_MAP(site_branch,
    MEMBER(site_branch, id, "id"),
    MEMBER(site_branch, site, "site"),
    MEMBER(site_branch, user, "user"),
    MEMBER_TIME_MS(site_branch, time_ms, "time"),
    MEMBER(site_branch, fork.index, "forkIndex", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_branch, fork.term, "forkTerm", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_branch, fork.revision, "forkRevision", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_branch, skips_to, "skipsTo", .empty = RECORD_EMPTY_OMITTED));

static const struct record_layout master_layout = LAYOUT_MAP(site_master,
    MEMBER(site_master, site, "site"),
    MEMBER(site_master, api, "api"),
    MEMBER(site_master, node, "node"),
    MEMBER(site_master, peer, "peer"),
    MEMBER(site_master, key, "key", .empty = RECORD_EMPTY_OMITTED));

static const struct record_layout founder_layout = LAYOUT_MAP(site_founder,
    MEMBER(site_founder, key, "key"),
    MEMBER(site_founder, id, "id"),
    MEMBER(site_founder, peer, "peer"));

const struct record_layout site_view_layout = LAYOUT_MAP(site_view,
    MEMBER(site_view, cluster, "cluster"),
    MEMBER(site_view, origin, "origin"),
    MEMBER(site_view, generation, "generation"),
    MEMBER(site_view, first_site, "firstSite"),
    MEMBER(site_view, revision, "revision", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(site_view, last_id, "lastMaster"),
    MEMBER_STRUCTS(site_view, branches, branch_count, &branch_layout, "branches"),
    MEMBER_STRUCTS(site_view, masters, master_count, &master_layout, "masters"),
    MEMBER_STRUCTS(site_view, founders, founder_count, &founder_layout, "founders"));
// clang-format on

/* --- Branches --- */

struct branch_path site_view_path(const struct site_view *v)
{
    struct branch_path p = {v->origin, v->generation, v->branch_count, {0}};
    for (unsigned i = 0; i < v->branch_count; i++) p.ids[i] = v->branches[i].id;
    return p;
}

enum branch_relation site_view_compare(const struct site_view *own, const struct site_view *other)
{
    const struct branch_path a = site_view_path(own), b = site_view_path(other);
    return branch_path_compare(&a, &b);
}

/* A standby master that is behind can be promoted, so a later branch may fork before an earlier one. */
static void lower_to_forks_after(const struct site_view *v, uint64_t generation,
                                 struct site_fork *lowest)
{
    for (uint64_t back = 0; back < v->generation - generation; back++) {
        const struct site_fork *f = &v->branches[v->branch_count - 1 - back].fork;
        if (f->index < lowest->index) *lowest = *f;
    }
}

struct site_fork site_view_find_fork(const struct site_view *a, const struct site_view *b)
{
    const struct branch_path x = site_view_path(a), y = site_view_path(b);
    uint64_t common = a->generation < b->generation ? a->generation : b->generation;
    while (common && branch_path_at(&x, common) &&
           branch_path_at(&x, common) != branch_path_at(&y, common))
        common--;
    uint64_t id = branch_path_at(&x, common);
    if (!id || id != branch_path_at(&y, common)) return (struct site_fork){0};
    struct site_fork lowest = {.index = UINT64_MAX};
    lower_to_forks_after(a, common, &lowest);
    lower_to_forks_after(b, common, &lowest);
    return lowest;
}

void site_view_begin(struct site_view *v, const char *cluster, const struct site_branch *first)
{
    *v = (struct site_view){.origin = first->id, .branch_count = 1, .branches[0] = *first};
    snprintf(v->cluster, sizeof v->cluster, "%s", cluster);
    memcpy(v->first_site, first->site, sizeof v->first_site);
}

void site_view_add_branch(struct site_view *v, const struct site_branch *b)
{
    if (v->branch_count == BRANCH_PATH_MAX)
        memmove(v->branches, v->branches + 1, --v->branch_count * sizeof *b);
    v->branches[v->branch_count++] = *b;
    v->generation++;
    v->founder_count = 0;
    v->revision = 0;
}

/* --- Masters --- */

/* Addresses appear unquoted in files, messages and metrics. */
static bool address_is_plain(const char *address)
{
    char complete[ADDRESS_TEXT];
    return address_complete(str_of(address), 0, complete) && !strchr(address, '/');
}

void site_view_add_founder(struct site_view *v, uint64_t key, const char *peer)
{
    if (v->founder_count == MEMBER_SLOTS) return;
    struct site_founder *f = &v->founders[v->founder_count++];
    *f = (struct site_founder){.key = key, .id = ++v->last_id};
    snprintf(f->peer, sizeof f->peer, "%s", peer);
}

const struct site_founder *site_view_find_founder(const struct site_view *v, uint64_t key)
{
    for (unsigned i = 0; key && i < v->founder_count; i++)
        if (v->founders[i].key == key) return &v->founders[i];
    return NULL;
}

const struct site_master *site_view_find_master(const struct site_view *v, const char *api)
{
    for (unsigned i = 0; i < v->master_count; i++)
        if (strcmp(v->masters[i].api, api) == 0) return &v->masters[i];
    return NULL;
}

unsigned site_view_count_masters(const struct site_view *v, const char *site)
{
    unsigned count = 0;
    for (unsigned i = 0; i < v->master_count; i++) count += strcmp(v->masters[i].site, site) == 0;
    return count;
}

int site_view_put_master(struct site_view *v, const struct site_master *m, struct error *err)
{
    if (!address_is_plain(m->api) || !address_is_plain(m->node) || !address_is_plain(m->peer))
        return error_set(err, E_INVALID, "a master's addresses must have the form HOST:PORT");
    const struct site_master *old = site_view_find_master(v, m->api);
    if (!old && v->master_count == SITE_MASTERS_MAX)
        return error_set(err, E_FULL,
                         "all sites together can have at most %d masters: 'logship site remove' "
                         "removes those that are gone",
                         SITE_MASTERS_MAX);
    v->masters[old ? (size_t)(old - v->masters) : v->master_count++] = *m;
    return 0;
}

void site_view_remove_master(struct site_view *v, unsigned position)
{
    v->master_count--;
    memmove(v->masters + position, v->masters + position + 1,
            (v->master_count - position) * sizeof v->masters[0]);
}

/* --- Reading and writing --- */

int site_name_check(struct str name, struct error *err)
{
    const char *why = name_check_dns_label(name);
    return why ? error_set(err, E_INVALID, "invalid site name: %s", why) : 0;
}

static bool branches_are_valid(const struct site_view *v)
{
    if (!v->origin || !v->branch_count || v->branch_count - 1 > v->generation ||
        v->generation >= SITE_ID_LIMIT)
        return false;
    for (unsigned i = 0; i < v->branch_count; i++) {
        const struct site_branch *b = &v->branches[i];
        if (!b->id || site_name_check(str_of(b->site), NULL) || b->fork.index >= SITE_ID_LIMIT ||
            b->fork.term >= SITE_ID_LIMIT || (b->skips_to && b->skips_to <= b->fork.revision))
            return false;
    }
    return !site_name_check(str_of(v->first_site), NULL);
}

static bool masters_are_valid(const struct site_view *v)
{
    for (unsigned i = 0; i < v->master_count; i++) {
        const struct site_master *m = &v->masters[i];
        if (site_name_check(str_of(m->site), NULL) || !address_is_plain(m->api) ||
            !address_is_plain(m->node) || !address_is_plain(m->peer) ||
            site_view_find_master(v, m->api) != m)
            return false;
    }
    for (unsigned i = 0; i < v->founder_count; i++) {
        const struct site_founder *f = &v->founders[i];
        if (site_view_find_founder(v, f->key) != f || !address_is_plain(f->peer) ||
            f->id > v->last_id || f->id <= (i ? f[-1].id : 0))
            return false;
    }
    return v->last_id < SITE_ID_LIMIT && (v->founder_count || !v->generation);
}

int site_view_read(struct mp value, struct site_view *out, struct error *err)
{
    mem_auto struct site_view *v = mem_new(struct site_view);
    int rc = record_read(&site_view_layout, value, v, err);
    if (rc) return error_wrap(err, rc, "the list of sites");
    if (!branches_are_valid(v) || !masters_are_valid(v))
        return error_set(err, E_INVALID, "the list of sites is inconsistent");
    *out = *v;
    return 0;
}

int site_view_of_world(struct world *w, struct site_view *out, struct error *err)
{
    const struct object *secret = sites_secret_find(w);
    buf_auto struct buf packed = BUF_INIT;
    if (!secret) return error_set(err, E_NOTFOUND, "the cluster has only one site");
    struct str json =
        mp_str(mp_get(doc_path(secret->body, "metadata.annotations"), VIEW_ANNOTATION));
    int rc = json_parse(str_not_null(json.p), json.n, &packed, err);
    if (!rc && !mp_is(mp_get(mp_read_buf(&packed), "cluster"), w->cluster))
        return error_set(err, E_NOTFOUND, "the list of sites belongs to another cluster");
    if (!rc) rc = site_view_read(mp_read_buf(&packed), out, err);
    if (!rc) out->revision = secret->revision;
    return rc;
}

struct doc *site_view_body(const struct site_view *v)
{
    buf_auto struct buf json = BUF_INIT;
    mem_auto struct site_view *stored = mem_copy(v, sizeof *v);
    stored->revision = 0;
    record_write_json(&json, FIELD_STRUCT(NULL, &site_view_layout, stored));
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_MAP("annotations", FIELD_TEXT(VIEW_ANNOTATION, &json))),
        FIELD_TEXT("type", SITES_SECRET_TYPE));
}
