#include "cli/status/status_versions.h"

#include "base/printable.h"
#include "proto/node/program_version.h"
#include "proto/record/record.h"

/* Adds each master that would change its version with a restart. A standby master has only its address for a name. */
static void add_masters(struct mp masters, bool only_standbys, struct record_list *pending)
{
    mp_each(it, masters) {
        struct mp version = mp_get(it.value, "installed"), name = mp_get(it.value, "name");
        if (version.type != MP_STR || mp_same(version, mp_get(it.value, "build")) ||
            (only_standbys && !mp_is(mp_get(it.value, "role"), "follower")))
            continue;
        record_list_add(pending, RECORD(FIELD_TEXT("version", version),
                                        FIELD_TEXT("name", name.type == MP_STR
                                                               ? name
                                                               : mp_get(it.value, "apiAddress"))));
    }
}

/* Appends one line for all that share the version of pending[first], unless an earlier one has that version too. */
static void put_version(struct mp pending, uint32_t first, struct buf *out)
{
    const struct mp version = mp_get(mp_at(pending, first), "version");
    size_t start = out->len, named = 0;
    for (uint32_t i = 0; i < pending.count; i++) {
        struct mp one = mp_at(pending, i);
        long long nodes = mp_i64(mp_get(one, "count"), 0);
        if (!mp_same(mp_get(one, "version"), version)) continue;
        if (i < first) return;
        buf_puts(out, named++ ? ", " : "After a restart, ");
        if (nodes)
            buf_printf(out, "%lld node%s", nodes, nodes == 1 ? "" : "s");
        else
            buf_printf(out, "%.*s", STR_ARGS(mp_str(mp_get(one, "name"))));
    }
    buf_printf(out, " would run %.*s; %s.", STR_ARGS(mp_str(version)),
               mp_is(version, INSTALLED_BROKEN) ? "'logship upgrade --dry-run' says why"
                                                : "'logship upgrade' rolls it out");
    printable_escape(out, start, PRINTABLE_LINE);
    buf_putc(out, '\n');
}

static void put_older_nodes(struct mp older, struct buf *out)
{
    const long long count = mp_i64(mp_get(older, "count"), 0);
    long long named = 0;
    size_t start = out->len;
    if (!count) return;
    buf_printf(out, "%lld node%s an older version than this master: ", count,
               count == 1 ? " still runs" : "s still run");
    mp_each(it, mp_get(older, "first"))
        buf_printf(out, "%s%.*s (%.*s)", named++ ? ", " : "",
                   STR_ARGS(mp_str(mp_get(it.value, "name"))),
                   STR_ARGS(mp_str(mp_get(it.value, "version"))));
    if (count > named) buf_printf(out, " and %lld more", count - named);
    buf_putc(out, '.');
    printable_escape(out, start, PRINTABLE_LINE);
    buf_putc(out, '\n');
}

static void put_upgrade(struct mp status, struct buf *out)
{
    const struct mp from = mp_path(status, "upgrade.from"), to = mp_path(status, "upgrade.to");
    size_t start = out->len;
    if (to.type != MP_STR) return;
    if (mp_same(from, to))
        buf_printf(out, "The rollback to %.*s is not finished; 'logship upgrade' continues it.",
                   STR_ARGS(mp_str(to)));
    else
        buf_printf(out,
                   "The upgrade from %.*s to %.*s is not confirmed, so the log keeps format %lld "
                   "until 'logship upgrade confirm'.",
                   STR_ARGS(mp_str(from)), STR_ARGS(mp_str(to)),
                   (long long)mp_i64(mp_get(status, "logFormat"), 0));
    printable_escape(out, start, PRINTABLE_LINE);
    buf_putc(out, '\n');
}

void status_put_versions(struct mp status, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    bool follows = mp_bool(mp_path(status, "sites.follows"), false);
    if (!follows) add_masters(mp_get(status, "masters"), false, &list);
    add_masters(mp_path(status, "sites.masters"), !follows, &list);
    mp_each(it, mp_path(status, "nodes.installed"))
        record_list_add(&list, FIELD_VALUE(NULL, it.value));
    const struct mp pending = record_list_end(&list);
    for (uint32_t i = 0; i < pending.count; i++) put_version(pending, i, out);
    put_older_nodes(mp_path(status, "nodes.older"), out);
    put_upgrade(status, out);
}
