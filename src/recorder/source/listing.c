/* Lists a collection page by page, and records how it differs from the recording. */
#include "recorder/source/source_internal.h"

#include "base/backoff.h"
#include "client/list_pager.h"
#include "proto/scalar/timefmt.h"

enum {
    PAGE_ITEMS = 128,
    PAGE_BYTES = 2 << 20,
    PAGE_EXPIRIES_MAX = 3,
    PAGE_UNLIMITED_BYTES = 256 << 20, /* Some aggregated APIs ignore the limit of a list. */
    /* A watch can start at the version of the first list only while the server's cache reaches back to it. */
    FIRST_VERSION_MS = 45 * 1000,
    /* These limit the search for the versions that one collection had during a gap. */
    FILL_REQUESTS = 200,
    FILL_BYTES = 2 << 20,
    FILL_MS = 5000,
    REREAD_RETRY_MS = 60 * 1000,
};

struct changed_object {
    /* The oldest version that has been found. The later ones are in `filled`. */
    struct doc *oldest;
    uint64_t recorded; /* The version in the recording, or 0. */
};

struct source_listing {
    struct recorded_list recorded;
    struct map unseen; /* The recorded objects that no page has had, by namespace and name. */
    struct arena *names;
    uint64_t exact; /* The version that is requested, or 0 for the current one. */
    /* For a rereading, the collection's reread_due_ms as long as the schema does not change again. Otherwise 0. */
    uint64_t reread;
    char *version;
    struct list_pager pager;
    int64_t listed_ms, fill_until_ms;
    struct changed_object changed[FILL_REQUESTS];
    struct doc *filled[FILL_REQUESTS];
    size_t changed_count, filled_count, fill_bytes, fill_requests;
};

static struct source_listing *listing_new(struct recorder *r, struct collection *c)
{
    struct source_listing *l = mem_new(struct source_listing);
    if (c->queued) output_flush(r, INT64_MAX);
    heartbeats_free(&c->heartbeats);
    l->recorded = recorded_list(r, c->kind, c->ns);
    l->names = arena_new();
    for (size_t i = 0; i < l->recorded.count; i++) {
        struct object *o = l->recorded.items[i];
        mem_auto char *name =
            mem_printf("%s/%.*s", str_not_null(o->id->ns), STR_ARGS(object_name(o)));
        map_put(&l->unseen, arena_text(l->names, str_of(name)), strlen(name), o);
    }
    return l;
}

void listing_discard(struct source_listing *l)
{
    if (!l) return;
    while (l->changed_count) doc_unref(l->changed[--l->changed_count].oldest);
    while (l->filled_count) doc_unref(l->filled[--l->filled_count]);
    recorded_list_free(&l->recorded);
    map_free(&l->unseen);
    list_pager_free(&l->pager);
    arena_free(l->names);
    mem_free(l);
}

static uint64_t listing_version_of(const struct doc *object)
{
    return object ? response_version(mp_str(doc_path(object, "metadata.resourceVersion"))) : 0;
}

static void listing_queue(struct recorder *r, struct collection *c, struct doc *object,
                          enum observed how)
{
    output_queue(r, c, (struct observation){.object = object, .how = how},
                 listing_version_of(object), 0);
}

static void listing_remove_unseen(struct recorder *r, struct collection *c,
                                  const struct source_listing *l)
{
    const struct object *o;
    for (size_t at = 0; (o = map_next(&l->unseen, &at));) {
        buf_auto struct buf bytes = BUF_INIT;
        record_write(&bytes,
                     RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", object_name(o)),
                                      OMIT_EMPTY(FIELD_TEXT("namespace", o->id->ns)),
                                      OMIT_EMPTY(FIELD_TEXT("resourceVersion", l->version)))));
        const struct observation seen = {.object = doc_from_buf(&bytes),
                                         .is_deleted = true,
                                         .how = c->loss         ? OBSERVED_AFTER_GAP
                                                : c->bridge_end ? OBSERVED_LATE
                                                                : OBSERVED_EXISTING,
                                         .time_ms = l->listed_ms};
        output_queue(r, c, seen, response_version(str_of(l->version)), 0);
    }
}

void listing_remove_all(struct recorder *r, struct collection *c)
{
    struct source_listing *l = listing_new(r, c);
    listing_remove_unseen(r, c, l);
    listing_discard(l);
}

/* --- the versions within a gap --- */

/* Queues the versions of the last changed object. The oldest is a single change if its predecessor is recorded. */
static void fill_end_object(struct recorder *r, struct collection *c, bool is_complete)
{
    struct source_listing *l = c->listing;
    listing_queue(r, c, l->changed[--l->changed_count].oldest,
                  is_complete ? OBSERVED_LATE : OBSERVED_AFTER_GAP);
    while (l->filled_count) listing_queue(r, c, l->filled[--l->filled_count], OBSERVED_LATE);
}

/* A restarted API server cannot resume watches, but etcd still has the last minutes. A list at the revision just before
 * an object's version returns its previous version. */
static void fill_continue(struct recorder *r, struct collection *c)
{
    struct source_listing *l = c->listing;
    if (l->changed_count && l->fill_requests++ < FILL_REQUESTS && l->fill_bytes < FILL_BYTES &&
        r->now_ms < l->fill_until_ms) {
        const struct doc *object = l->changed[l->changed_count - 1].oldest;
        mem_auto char *ns = object_text(doc_root(object), "metadata.namespace"),
                      *name = object_text(doc_root(object), "metadata.name");
        buf_auto struct buf path = BUF_INIT;
        type_path(&c->type, ns, NULL, &path);
        collection_put_exact(&path, listing_version_of(object) - 1, name);
        c->state = COLLECTION_FILLING;
        transport_get(r->transport, &c->call, path.data, TRANSPORT_READ, FILL_MS);
        return;
    }
    while (l->changed_count) fill_end_object(r, c, false);
    listing_remove_unseen(r, c, l);
    buf_clear(&c->received);
    /* A watch from version 0 starts with all objects, which suits an API whose lists have no version. */
    buf_puts(&c->received, *l->version ? l->version : "0");
    if (!c->is_incomplete && !c->bridge_end) c->listed_ms = l->listed_ms;
    c->is_incomplete = false;
    if (l->exact == c->bridge_end) c->bridge_end = 0;
    collection_stop(c);
}

static void fill_take(struct recorder *r, struct collection *c, struct mp items)
{
    struct source_listing *l = c->listing;
    struct changed_object *changed = &l->changed[l->changed_count - 1];
    struct mp item = mp_at(items, 0);
    uint64_t version = response_version(mp_str(mp_path(item, "metadata.resourceVersion")));
    bool is_between =
        version > changed->recorded && version < listing_version_of(changed->oldest) &&
        mp_same(mp_path(item, "metadata.uid"), doc_path(changed->oldest, "metadata.uid"));
    struct doc *earlier = is_between ? output_prepare(r, c, item) : NULL;
    if (!earlier) {
        fill_end_object(r, c, version == changed->recorded);
        return;
    }
    l->filled[l->filled_count++] = changed->oldest;
    l->fill_bytes += earlier->len;
    changed->oldest = earlier;
}

/* --- pages --- */

/* Handles an object that is excluded, or that was until now. Returns false for any other. */
static bool listing_apply_exclusions(struct recorder *r, struct collection *c, struct mp item,
                                     bool is_recorded)
{
    if (!r->exclusions.len) return false;
    bool is_excluded = output_excludes(r, c->kind, item);
    int64_t created_ms = time_parse_s(mp_str(mp_path(item, "metadata.creationTimestamp"))) * 1000 -
                         session_clock_offset_ms(r->session);
    bool was_excluded =
        !is_recorded && c->listed_ms && (c->is_incomplete || created_ms < c->complete_ms);
    if (is_excluded ? is_recorded : was_excluded)
        output_queue(r, c,
                     (struct observation){.object = output_prepare(r, c, item),
                                          .is_deleted = is_excluded,
                                          .how = OBSERVED_EXCLUDED},
                     response_version(mp_str(mp_path(item, "metadata.resourceVersion"))), 0);
    return is_excluded || was_excluded;
}

static void listing_take_item(struct recorder *r, struct collection *c, struct mp item,
                              struct buf *existing)
{
    struct source_listing *l = c->listing;
    struct mp metadata = mp_get(item, "metadata");
    mem_auto char *name = mem_printf("%.*s/%.*s", STR_ARGS(mp_str(mp_get(metadata, "namespace"))),
                                     STR_ARGS(mp_str(mp_get(metadata, "name"))));
    const struct object *old = map_del(&l->unseen, name, strlen(name));
    if (!l->reread && listing_apply_exclusions(r, c, item, old)) return;
    struct uid uid = observation_uid(metadata);
    /* A restored cluster uses its versions again, for other content. */
    bool is_restored = str_is(str_of(c->loss), LOSS_RESTORED);
    bool is_known =
        old && c->listed_ms && !is_restored && uid_equal(&uid, &old->id->uid) &&
        old->source_version == response_version(mp_str(mp_get(metadata, "resourceVersion")));
    /* A rereading leaves new versions to the watch, which delivers them all. */
    if (l->reread ? !is_known : is_known) return;
    /* The items of an aggregated API may lack the type that its watch events have, which is no change. */
    if (l->reread && !mp_get(item, "apiVersion").type) return;
    struct doc *object = output_prepare(r, c, item);
    if (!object) return;
    if (l->reread) {
        const struct observation seen = {
            .kind = c->kind, .object = object, .how = OBSERVED_REREAD, .time_ms = c->complete_ms};
        buf_append(existing, &seen, sizeof seen);
    } else if (!c->listed_ms && (!c->loss || observation_written_ms(item) < r->started_ms - 1000)) {
        const struct observation seen = {
            .kind = c->kind, .object = object, .how = OBSERVED_EXISTING, .time_ms = r->started_ms};
        buf_append(existing, &seen, sizeof seen);
    } else if (c->loss && !is_restored && c->kind != kind_lease && c->kind != kind_event &&
               listing_version_of(object) > 1 && l->changed_count < FILL_REQUESTS &&
               l->fill_bytes < FILL_BYTES / 2) {
        l->changed[l->changed_count++] =
            (struct changed_object){object, old ? old->source_version : 0};
        l->fill_bytes += object->len;
    } else {
        listing_queue(r, c, object, c->loss ? OBSERVED_AFTER_GAP : OBSERVED_LATE);
    }
}

/* A list that has outlasted its continue token would do so again. So its pages grow eightfold each time, where
 * client-go gives up paging at once. */
static unsigned listing_scale(const struct collection *c, unsigned size)
{
    return (unsigned)backoff_delay(size, PAGE_UNLIMITED_BYTES / 2, 3ULL * c->expiries);
}

static void listing_request(struct recorder *r, struct collection *c)
{
    const struct source_listing *l = c->listing;
    buf_auto struct buf path = BUF_INIT;
    type_path(&c->type, c->ns, NULL, &path);
    list_pager_put_params(&l->pager, c->page_size, &path);
    if (l->exact && !list_pager_has_more(&l->pager)) collection_put_exact(&path, l->exact, NULL);
    transport_get(r->transport, &c->call, path.data,
                  list_pager_has_more(&l->pager) ? TRANSPORT_NEXT_PAGE : TRANSPORT_READ,
                  SOURCE_REQUEST_MS);
}

static void listing_take_page(struct recorder *r, struct collection *c,
                              const struct list_page *page)
{
    struct source_listing *l = c->listing;
    struct buf existing = BUF_INIT;
    if (!l->version) {
        l->version = arena_text(l->names, page->version.n ? page->version : STR(""));
        l->listed_ms = l->exact && !c->bridge_end ? r->started_ms : r->now_ms;
        if (!r->first_version && !c->is_apart) r->first_version = response_version(page->version);
    }
    if (c->call.body.len < listing_scale(c, PAGE_BYTES) / 4 &&
        c->page_size < listing_scale(c, PAGE_ITEMS))
        c->page_size *= 2;
    buf_free(&c->call.body);
    mp_each(it, page->items) listing_take_item(r, c, it.value, &existing);
    output_write(r, &existing);
    if (list_pager_has_more(&l->pager)) {
        listing_request(r, c);
        return;
    }
    c->expiries = 0;
    if (l->reread) {
        if (c->reread_due_ms == l->reread) c->reread_due_ms = 0;
        collection_stop(c);
        return;
    }
    l->fill_until_ms = r->now_ms + FILL_MS;
    fill_continue(r, c);
}

void listing_start(struct recorder *r, struct collection *c)
{
    c->listing = listing_new(r, c);
    c->state = COLLECTION_LISTING;
    c->page_size = listing_scale(c, PAGE_ITEMS);
    source_metrics.lists++;
    /* The server builds the cache of a custom resource on first use, so it could not watch from an earlier version. */
    if (!c->loss && !c->is_apart && !c->kind->custom && !c->bridges &&
        r->now_ms - r->started_ms < FIRST_VERSION_MS)
        c->listing->exact = r->first_version;
    if (c->is_incomplete) c->listing->exact = response_version(buf_str(&c->received));
    if (c->bridge_end)
        c->listing->exact = bridge_next_version(r, c, response_version(buf_str(&c->received)));
    listing_request(r, c);
}

void listing_reread(struct recorder *r, struct collection *c)
{
    collection_stop(c);
    listing_start(r, c);
    c->listing->reread = c->reread_due_ms = clock_now_ms() + REREAD_RETRY_MS;
}

void listing_step(struct recorder *r, struct collection *c)
{
    struct source_listing *l = c->listing;
    buf_auto struct buf packed = BUF_INIT;
    struct list_page page = {0};
    struct error err;
    if (c->state == COLLECTION_LISTING && c->call.body.len > listing_scale(c, PAGE_BYTES) &&
        c->page_size > 1) {
        c->page_size = (c->page_size + 3) / 4;
        listing_request(r, c);
    }
    if (!c->call.is_done && c->call.body.len <= PAGE_UNLIMITED_BYTES) return;
    int rc = c->call.is_done ? transport_result(&c->call, &packed, &err)
                             : error_set(&err, E_TOOBIG, "the list is too large, and has no pages");
    if (!rc) rc = list_pager_take(&l->pager, mp_whole(packed.data, packed.len), &page, &err);
    if (c->bridge_end && rc != E_NOTFOUND && (rc || response_version(page.version) != l->exact)) {
        collection_lose(r, c, LOSS_EXPIRED);
    } else if (c->state == COLLECTION_FILLING) {
        if (rc)
            fill_end_object(r, c, false);
        else
            fill_take(r, c, page.items);
        fill_continue(r, c);
    } else if (!rc) {
        listing_take_page(r, c, &page);
    } else if (rc == E_GONE && list_pager_has_more(&l->pager) && c->expiries < PAGE_EXPIRIES_MAX) {
        c->expiries++;
        collection_stop(c);
    } else if (!l->exact || c->bridge_end || list_pager_has_more(&l->pager) || rc == E_DENIED ||
               c->call.request.err.code || c->call.status == 429) {
        c->expiries = 0; /* The page may have been too large to arrive in time. */
        collection_fail(r, c, &err);
    } else if (c->is_incomplete) {
        collection_lose(r, c, r->outage ? r->outage : LOSS_UNREAD);
    } else {
        l->exact = 0;
        listing_request(r, c);
    }
}
