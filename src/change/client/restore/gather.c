#include "change/client/restore/gather.h"

#include "base/mem.h"
#include "base/printable.h"
#include "client/past/listing.h"
#include "client/past/moment.h"
#include "client/past/past_list.h"
#include "client/past/suggestions.h"
#include "client/polling.h"
#include "proto/log/recording.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/timefmt.h"
#include "proto/schema/kind_info.h"
#include "terminal/local_time.h"
#include "terminal/print.h"
#include "terminal/who.h"

#include <inttypes.h>
#include <stdio.h>

/* The number of recent changes that are searched for the deletion. */
enum { DELETION_SEARCH_MAX = 5000 };

/* ---- The restore point */

static int fail_with_changes_hint(const struct past_target *t, int code, const char *problem,
                                  struct error *err)
{
    buf_auto struct buf command = BUF_INIT;
    printable_put_command(&command, "%s past changes %s/%s", cli_program, t->type, t->name);
    suggestions_put_place(&command);
    return error_set(err, code, "%s/%s %s. To list its changes, run: %s", t->type, t->name, problem,
                     command.data);
}

/* The deletions of a gap are recorded in no particular order, so only the state before the gap has all contents. */
static bool put_start_of_gap(const struct restore_from *f, const struct past_target *t,
                             struct mp deletion, struct buf *out)
{
    char time[TIME_TEXT];
    int64_t time_us;
    if (!mp_is(mp_path(deletion, "caller.observed"), observed_name(OBSERVED_AFTER_GAP)) ||
        !time_parse(mp_str(mp_get(deletion, "time")), &time_us))
        return false;
    struct mp gap = find_gap_before(f->recording, t->key, time_us / 1000);
    if (gap.type == MP_END) return false;
    time_format_ms(mp_i64(mp_get(gap, "fromMs"), 0), time);
    buf_puts(out, time);
    print_line(stderr, "As of %s, before the gap in the recording in which %s/%s was deleted.",
               time, t->type, t->name);
    return true;
}

/* Repeats the search for the sake of its warnings. Only the time since the deletion could hide a later one. */
static int warn_since(struct past_cli *p, struct buf *target, struct mp deletion, struct error *err)
{
    buf_auto struct buf list = BUF_INIT;
    if (deletion.type != MP_END)
        buf_printf(target, "&since=%" PRId64, mp_i64(mp_get(deletion, "revision"), 1));
    return past_cli_list(p, target->data, DELETION_SEARCH_MAX, &list, err);
}

static int find_deletion(const struct restore_from *f, const struct past_target *t, struct buf *out,
                         struct error *err)
{
    struct past_cli *p = f->past, silent = *p;
    buf_auto struct buf target = BUF_INIT, list = BUF_INIT, warnings = BUF_INIT;
    silent.warnings = &warnings;
    buf_puts(&target, "/logship/past/changes?order=newest");
    past_cli_target_params(p, t, &target);
    int rc = past_cli_list(&silent, target.data, DELETION_SEARCH_MAX, &list, err);
    if (rc) return rc;
    struct mp changes = mp_get(mp_read_buf(&list), "items");
    struct mp deletion = find_last_deletion(changes);
    if (warnings.len && (rc = warn_since(p, &target, deletion, err))) return rc;
    if (!changes.count) return past_cli_error_never_existed(p, t, mp_read_buf(&list), err);
    if (deletion.type == MP_END)
        return fail_with_changes_hint(
            t, E_INVALID, "was not deleted; add --at TIME to restore an earlier state", err);
    if (put_start_of_gap(f, t, deletion, out)) return 0;
    int64_t revision = mp_i64(mp_get(deletion, "revision"), 1) - 1;
    buf_auto struct buf who = BUF_INIT;
    who_put(deletion, !user_is_unidentified(mp_str(mp_get(deletion, "who"))), &who);
    buf_printf(out, "%" PRId64, revision);
    print_line(stderr, "As of revision %" PRId64 ", before %s deleted %s/%s.", revision,
               who.len ? who.data : "the cluster", t->type, t->name);
    return 0;
}

static int find_time_of_revision(struct restore_from *f, const struct past_target *t,
                                 const char *revision, int64_t *ms, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT;
    int64_t time_us;
    buf_puts(&path, "/logship/past/timeline?steps=1");
    session_put_param(&path, "until", revision);
    session_put_param(&path, "namespace",
                      strcmp(t->key, "namespaces") == 0 ? t->name : past_cli_namespace(f->past, t));
    int rc = past_cli_ask(f->past, path.data, &answer, err);
    if (rc) return rc;
    if (!time_parse(mp_str(mp_get(mp_read_buf(&answer.packed), "until")), &time_us))
        return error_set(err, E_INVALID, "the time of revision %s is unknown", revision);
    *ms = time_us / 1000;
    return 0;
}

/* The state at a revision lasts until the next one. If the first lists or a gap ended in between, it is complete. */
static int place_revision(struct restore_from *f, const struct past_target *t, uint64_t revision,
                          struct error *err)
{
    mem_auto char *own = mem_printf("%" PRIu64, revision),
                  *next = mem_printf("%" PRIu64, revision + 1);
    int64_t next_ms = 0;
    int rc = find_time_of_revision(f, t, own, &f->time_ms, err);
    if (!rc) rc = find_time_of_revision(f, t, next, &next_ms, err);
    int64_t end_ms = mp_i64(mp_get(f->recording, "listedMs"), 0);
    for (struct mp_iter it = mp_items(mp_get(f->recording, "gaps"));;
         end_ms = mp_i64(mp_get(it.value, "toMs"), 0)) {
        if (end_ms > f->time_ms && end_ms < next_ms) f->time_ms = end_ms;
        if (!mp_iter_next(&it)) return rc;
    }
}

/* A revision names a version that was observed. A time, or a whole namespace, also needs a complete state. */
static int check_recorded_moment(struct restore_from *f, const struct past_target *t,
                                 const char *text, struct error *err)
{
    char limit[TIME_TEXT];
    struct moment m = {0};
    int rc = moment_parse(str_of(text), NULL, f->past->now_ms, &m, err);
    f->time_ms = m.last_ms;
    if (!rc && m.is_revision) rc = place_revision(f, t, m.revision, err);
    if (rc) return rc;
    bool needs_all = !m.is_revision || strcmp(t->key, "namespaces") == 0;
    int64_t start_ms = mp_i64(mp_get(f->recording, needs_all ? "listedMs" : "startedMs"), 0);
    if (!start_ms)
        return error_set(err, E_BUSY,
                         "the recorder has not finished its first lists. Try again when it has");
    time_format_ms(start_ms, limit);
    if (f->time_ms < start_ms)
        return error_set(err, E_INVALID,
                         "that is before the start of the recording, so the state is unknown. Use "
                         "--at %s or later",
                         limit);
    struct mp gap = find_gap_at(f->recording, t->key, f->time_ms);
    if (!needs_all || gap.type == MP_END) return 0;
    time_format_ms(mp_i64(mp_get(gap, "fromMs"), 0), limit);
    return error_set(err, E_INVALID,
                     "the recording has a gap at that time, so the state is unknown. For the last "
                     "known state, use --at %s",
                     limit);
}

int restore_from_open(struct restore_from *f, struct past_cli *past, const struct past_target *t,
                      const char *as_of, struct error *err)
{
    buf_auto struct buf moment = BUF_INIT;
    f->past = past;
    int rc = as_of ? past_cli_put_fixed_moment(past, as_of, &moment, err)
                   : find_deletion(f, t, &moment, err);
    if (!rc && f->recording.type != MP_END) rc = check_recorded_moment(f, t, moment.data, err);
    if (rc) return rc;
    f->prefix = mem_printf("/logship/at/%s", moment.data);
    rc = catalog_load(&f->then, past->session, f->prefix, err);
    return rc ? rc : catalog_load(&f->now, past->session, "", err);
}

void restore_from_close(struct restore_from *f)
{
    mem_free(f->prefix);
    catalog_free(&f->then);
    catalog_free(&f->now);
    map_free(&f->uids);
    buf_free(&f->denied);
    buf_free(&f->unrecorded);
}

/* ---- Objects */

static int add_object(struct restore_from *f, const struct api_type *t, const char *ns,
                      const char *name, struct restore_plan *plan, struct error *err)
{
    session_answer_auto struct session_answer then = {0}, now = {0};
    int rc = listing_fetch_object(f->past, f->prefix, t, ns, name, &then, err);
    if (rc) return rc;
    uint64_t version;
    if (mp_get(f->recording, "auditLog").type &&
        str_to_u64(mp_str(mp_path(mp_read_buf(&then.packed), "metadata.resourceVersion")),
                   &version) &&
        version == DERIVED_VERSION)
        return error_set(err, E_INVALID, DERIVED_REASON);
    struct mp live = {0};
    rc = listing_fetch_object(f->past, "", t, ns, name, &now, err);
    if (!rc) live = mp_read_buf(&now.packed);
    if (rc && rc != E_NOTFOUND) return rc;
    restore_plan_add(plan, t, mp_read_buf(&then.packed), live);
    return 0;
}

/* Adds the object unless its UID is already in the plan. Some objects, such as Events, are served in two API groups. */
static void add_once(struct restore_from *f, const struct api_type *t, struct mp past,
                     struct mp live, struct restore_plan *plan)
{
    struct str uid = mp_str(mp_path(past, "metadata.uid"));
    if (map_get(&f->uids, uid.p, uid.n)) return;
    restore_plan_add(plan, t, past, live);
    uid = mp_str(mp_path(plan->items[plan->count - 1].past, "metadata.uid"));
    map_put(&f->uids, uid.p, uid.n, f);
}

/* Adds the type's CRD if it has been deleted, because it must be restored before its objects. */
static int add_definition(struct restore_from *f, const struct api_type *t,
                          struct restore_plan *plan, struct error *err)
{
    if (catalog_find_by_kind(&f->now, str_of(t->api_version), str_of(t->kind))) return 0;
    const struct api_type *definitions =
        catalog_find_by_name(&f->then, "customresourcedefinitions.apiextensions.k8s.io");
    return definitions ? add_object(f, definitions, NULL, t->key, plan, err) : 0;
}

/* Adds the objects that the namespace has now but did not have at the restore point. */
static void add_added(struct restore_from *f, const struct api_type *t, const struct listing *then,
                      const struct listing *now, struct restore_plan *plan)
{
    struct mp object;
    for (size_t i = 0; listing_next(now, &i, &object);) {
        /* An older object that the recording lacks was excluded from it, and has not been added since. */
        if (mp_get(f->recording, "exclusions").type &&
            time_parse_s(mp_str(mp_path(object, "metadata.creationTimestamp"))) <=
                f->time_ms / 1000)
            continue;
        struct str uid = mp_str(mp_path(object, "metadata.uid"));
        if (map_get(&f->uids, uid.p, uid.n) ||
            listing_get(then, mp_str(mp_path(object, "metadata.name"))).type != MP_END)
            continue;
        restore_plan_add_new(plan, t, object);
        uid = mp_str(mp_path(plan->items[plan->count - 1].live, "metadata.uid"));
        map_put(&f->uids, uid.p, uid.n, f);
    }
}

static int add_type(struct restore_from *f, const struct api_type *t, const char *ns,
                    struct restore_plan *plan, struct error *err)
{
    struct listing then = {0}, now = {0};
    struct mp object;
    int rc = listing_fetch(&then, f->past, f->prefix, t, ns, err);
    /* A user with only namespaces/past gets the current discovery documents, which may list newer types. */
    if (rc == E_NOTFOUND) rc = 0;
    if (!rc && then.by_name.count) rc = add_definition(f, t, plan, err);
    bool served = catalog_find_by_kind(&f->now, str_of(t->api_version), str_of(t->kind)) != NULL;
    if (!rc && served) rc = listing_fetch(&now, f->past, "", t, ns, err);
    for (size_t i = 0; !rc && listing_next(&then, &i, &object);)
        add_once(f, t, object, listing_get(&now, mp_str(mp_path(object, "metadata.name"))), plan);
    if (!rc) add_added(f, t, &then, &now, plan);
    listing_free(&then);
    listing_free(&now);
    return rc;
}

/* Records a type that cannot be read, so that the rest of the namespace can still be restored. Types that only
 * controllers write are skipped silently, because nothing is lost without them. */
static int go_on_without(struct buf *missing, const struct api_type *t)
{
    if (kind_key_has(t->key, KIND_MADE_BY_CLUSTER)) return 0;
    buf_printf(missing, "%s%s", missing->len ? ", " : "", t->key);
    return 0;
}

static bool is_wanted(const struct catalog *c, size_t i)
{
    const struct api_type *t = &c->types[i];
    /* The resources in the "extensions" group are also served in newer groups. */
    bool unwanted = strcmp(t->resource, "events") == 0 || strcmp(t->group, "extensions") == 0;
    return t->namespaced && t->listed && t->created && !unwanted && catalog_is_first_version(c, t);
}

static bool is_unrecorded(const struct restore_from *f, const struct api_type *t)
{
    mp_each(it, mp_get(f->recording, "unrecorded"))
        if (mp_is(mp_get(it.value, "resource"), t->key)) return true;
    return find_gap_at(f->recording, t->key, f->time_ms).type != MP_END;
}

/* Adds the objects of types that did not exist at the restore point. Permission errors are ignored, because these types
 * have nothing to restore. */
static int add_new_types(struct restore_from *f, const char *ns, struct restore_plan *plan,
                         struct error *err)
{
    int rc = 0;
    for (size_t i = 0; !rc && i < f->now.count; i++) {
        const struct api_type *t = &f->now.types[i];
        struct listing then = {0}, now = {0};
        if (!is_wanted(&f->now, i) || catalog_find_by_name(&f->then, t->key)) continue;
        rc = listing_fetch(&now, f->past, "", t, ns, err);
        if (!rc) add_added(f, t, &then, &now, plan);
        if (rc == E_DENIED || rc == E_NOTFOUND) rc = 0;
        listing_free(&now);
    }
    return rc;
}

static int add_namespace(struct restore_from *f, const char *ns, struct restore_plan *plan,
                         struct error *err)
{
    int rc = 0;
    for (size_t i = 0; !rc && i < f->then.count; i++) {
        const struct api_type *t = &f->then.types[i];
        if (!is_wanted(&f->then, i)) continue;
        rc = is_unrecorded(f, t) ? go_on_without(&f->unrecorded, t) : add_type(f, t, ns, plan, err);
        if (rc == E_DENIED) rc = go_on_without(&f->denied, t);
    }
    return rc ? rc : add_new_types(f, ns, plan, err);
}

static const char *namespace_of(const struct restore_from *f)
{
    return f->past->ns ? f->past->ns : session_namespace(f->past->session);
}

int restore_await_deletion(struct restore_from *f, const struct api_type *t, const char *ns,
                           const char *name, struct error *err)
{
    enum { TIMEOUT_MS = 60 * 1000, PAUSE_MS = 100 };
    session_answer_auto struct session_answer now = {0};
    for (struct polling p = polling_start(POLLING_FOREVER, PAUSE_MS); polling_next(&p);
         f->waited_ms += PAUSE_MS) {
        int rc = listing_fetch_object(f->past, "", t, ns, name, &now, err);
        /* The type may not be served yet, and a user may be allowed to create what they cannot get. */
        if (rc) return now.status == 404 || now.status == 403 ? 0 : rc;
        if (mp_path(mp_read_buf(&now.packed), "metadata.deletionTimestamp").type == MP_END)
            return 0;
        if (f->waited_ms >= TIMEOUT_MS) break;
        if (p.checks == 1) print_line(stderr, "Waiting until %s/%s is deleted...", t->key, name);
    }
    return error_set(err, E_BUSY,
                     "%s/%s is still being deleted, probably because of a finalizer. Run this "
                     "command again when it is gone",
                     t->key, name);
}

int restore_wait(struct restore_from *f, const struct past_target *t, struct error *err)
{
    const struct api_type *type = catalog_find_by_name(&f->now, t->type);
    return type ? restore_await_deletion(f, type, namespace_of(f), t->name, err) : 0;
}

int restore_gather(struct restore_from *f, const struct past_target *t, struct restore_plan *plan,
                   struct error *err)
{
    const struct api_type *type = catalog_find_by_name(&f->then, t->type);
    if (!type)
        return error_set(err, E_INVALID, "the cluster had no resource type '%s' at that time",
                         t->type);
    int rc = add_definition(f, type, plan, err);
    if (!rc) rc = add_object(f, type, namespace_of(f), t->name, plan, err);
    if (rc == E_NOTFOUND) return fail_with_changes_hint(t, rc, "did not exist at that time", err);
    return rc || strcmp(type->key, "namespaces") != 0 ? rc : add_namespace(f, t->name, plan, err);
}

static bool is_named_item(const struct restore_item *i, const struct past_target *t)
{
    return !strcmp(i->type->key, t->key) && mp_is(mp_path(i->past, "metadata.name"), t->name);
}

void restore_assume_deleted(struct restore_from *f, const struct past_target *t,
                            struct restore_plan *plan)
{
    size_t kept = 0;
    for (size_t i = 0; i < plan->count; i++)
        f->is_terminating |=
            is_named_item(&plan->items[i], t) &&
            mp_path(plan->items[i].live, "metadata.deletionTimestamp").type != MP_END;
    if (!f->is_terminating) return;
    print_line(stderr, "%s/%s is still being deleted. A restore first waits until it is gone.",
               t->type, t->name);
    for (size_t i = 0; i < plan->count; i++) {
        struct restore_item item = plan->items[i];
        if (item.type->namespaced || is_named_item(&item, t)) item.live = (struct mp){0};
        if (item.action != RESTORE_ADDED) plan->items[kept++] = item;
    }
    plan->count = kept;
}
