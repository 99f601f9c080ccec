/* `logship past devices` shows who held which device, and why pods wait for one. */
#include "cli/past/clusters.h"
#include "cli/past/past.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"
#include "terminal/pager.h"
#include "terminal/print.h"

#include <inttypes.h>

static const char devices_about[] =
    "Show which pods held GPUs and other devices, and why pods that need one were waiting. With\n"
    "--since or --until, show every holder in that period. A node or --device selects all\n"
    "namespaces, unless you name one.\n\n"
    "    kubectl past devices -A --at 03:00\n"
    "    kubectl past devices node/gpu-7 --since 2d\n"
    "    kubectl past devices --device GPU-5e1c --since 7d -o csv\n"
    "    kubectl past devices pod/train-0";

struct devices_args {
    struct past_cli past;
    const char *device;
};

static void devices_put_member(struct grid *g, enum grid_style style, struct mp item,
                               const char *member)
{
    struct str text = mp_str(mp_get(item, member));
    grid_cell(g, style, text.n ? text : STR("-"));
}

static void devices_put_time(const struct past_cli *p, struct grid *g, struct mp time,
                             bool or_earlier)
{
    buf_auto struct buf text = BUF_INIT;
    if (or_earlier) buf_puts(&text, "<=");
    put_local_text(p->zone, mp_str(time), &text);
    grid_cell(g, GRID_DIM, text.len ? buf_str(&text) : STR("-"));
}

static void devices_put_holds(const struct past_cli *p, struct mp items, struct buf *out)
{
    grid_auto struct grid g = {0};
    bool is_period = p->since || p->until;
    GRID_TITLES(&g, "NODE", "RESOURCE", "DEVICE", p->all ? "NAMESPACE" : NULL, "POD", "OWNER",
                "SINCE", is_period ? "UNTIL" : NULL, "CLAIM");
    mp_each(it, items) {
        struct mp item = it.value;
        struct str device = mp_str(mp_get(item, "device"));
        devices_put_member(&g, GRID_PLAIN, item, "node");
        devices_put_member(&g, GRID_PLAIN, item, "resource");
        if (device.n)
            grid_printf(&g, GRID_BOLD, "%.*s%s", STR_ARGS(device),
                        mp_bool(mp_get(item, "adminAccess"), false) ? " (admin access)" : "");
        else
            grid_printf(&g, GRID_PLAIN, "(%" PRId64 " without ID)",
                        mp_i64(mp_get(item, "count"), 0));
        if (p->all) devices_put_member(&g, GRID_PLAIN, item, "namespace");
        devices_put_member(&g, GRID_YELLOW, item, "pod");
        devices_put_member(&g, GRID_PLAIN, item, "owner");
        devices_put_time(p, &g, mp_path(item, "from.time"),
                         mp_bool(mp_path(item, "from.orEarlier"), false));
        if (is_period) devices_put_time(p, &g, mp_path(item, "to.time"), false);
        devices_put_member(&g, GRID_PLAIN, item, "claim");
        grid_end_row(&g);
    }
    grid_write(&g, output_has_colors(), out);
}

static void devices_put_waiting(const struct past_cli *p, struct mp root, struct buf *out)
{
    grid_auto struct grid g = {0};
    struct mp waiting = mp_get(root, "waiting");
    int64_t more = mp_i64(mp_get(root, "waitingCount"), 0) - waiting.count;
    GRID_TITLES(&g, p->all ? "NAMESPACE" : NULL, "WAITING POD", "CREATED", "REASON");
    mp_each(it, waiting) {
        if (p->all) devices_put_member(&g, GRID_PLAIN, it.value, "namespace");
        devices_put_member(&g, GRID_YELLOW, it.value, "pod");
        devices_put_time(p, &g, mp_get(it.value, "created"), false);
        devices_put_member(&g, GRID_PLAIN, it.value, "message");
        grid_end_row(&g);
    }
    if (out->len) buf_putc(out, '\n');
    grid_write(&g, output_has_colors(), out);
    if (more > 0) buf_printf(out, "... and %" PRId64 " newer ones\n", more);
}

static void devices_show(const struct past_cli *p, struct mp root)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp items = mp_get(root, "items");
    const char *ns = past_cli_namespace(p, NULL);
    if (items.count)
        devices_put_holds(p, items, &text);
    else
        print_line(stderr, "No matching holder of a device was found%s%s%s.%s",
                   ns ? " in the namespace " : "", ns ? ns : "", past_cli_qualifier(p, root),
                   p->since || p->until ? "" : " Use --since to include earlier ones.");
    if (mp_get(root, "waiting").count) devices_put_waiting(p, root, &text);
    if (text.len) output_show(buf_str(&text));
}

static int devices_work(void *ctx, struct error *err)
{
    struct devices_args *d = ctx;
    struct past_cli *p = &d->past;
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    p->all |= d->device && !p->ns && !p->target.name;
    int rc = past_cli_put_query(p, "devices", &target, err);
    if (rc) return rc;
    p->all |= p->target.cluster_wide && !p->ns;
    if (p->target.cluster_wide && !p->all) session_put_param(&target, "namespace", p->ns);
    session_put_param(&target, "device", d->device);
    rc = past_cli_ask(p, target.data, &answer, err);
    if (rc == E_NOTFOUND)
        return error_wrap(err, E_UNSUPPORTED, "devices needs a server of a newer version");
    if (rc) return rc;
    struct mp root = mp_read_buf(&answer.packed);
    if (mp_get(root, "items").type != MP_ARRAY)
        return error_set(err, E_INVALID, "the response of %s is not a list",
                         session_server(p->session));
    if (!past_cli_print_document(p, buf_str(&answer.packed))) devices_show(p, root);
    mp_each(it, mp_get(root, "notes")) print_line(stderr, "%.*s", STR_ARGS(mp_str(it.value)));
    return 0;
}

int cmd_past_devices(struct invocation *c, struct error *err)
{
    struct devices_args d = {0};
    const struct option_row rows[] = {
        {.name = "device",
         OPTION_IN(d.device),
         .help = "TEXT  show only devices whose RESOURCE/DEVICE contains this text"},
        {PAST_AT_OPTION(d.past),
         .help = "TIME  use the state at this time or revision (default: now)"},
        {.name = "since", OPTION_IN(d.past.since), .help = "TIME  start at this time or revision"},
        {.name = "until", OPTION_IN(d.past.until), .help = "TIME  end at this time or revision"},
    };
    int rc = PAST_PARSE(c, &d.past, devices_about, rows, NULL);
    if (!rc && d.past.at && (d.past.since || d.past.until))
        rc = cli_usage(c, "specify either --at, or a period with --since and --until");
    if (!rc && c->operand_count) rc = past_read_object(c, &d.past);
    if (!rc) rc = clusters_print_sections(&d.past, devices_work, &d, err);
    past_cli_close(&d.past);
    return rc;
}
