#include "change/client/restore/destination.h"

#include "base/printable.h"
#include "client/past/suggestions.h"
#include "terminal/phrases.h"
#include "terminal/print.h"

int destination_open(struct destination *d, struct past_cli *history, const char *ns, bool dry_run,
                     struct error *err)
{
    const struct recorded_cluster_search search = {history->session, &history->access, PAST_AGENT,
                                                   ns};
    d->cluster = *history;
    int rc = recorded_cluster_describe(&d->source, history->session, err);
    if (rc || !destination_is_recorded(d)) return rc;
    rc = recorded_cluster_connect(&d->source, search, err);
    d->cluster.session = d->source.session;
    suggestions_set_destination(rc ? &(struct access_options){.context = "RECORDED_CLUSTER"}
                                   : &d->source.access);
    if (!rc || !dry_run || d->source.kubeconfig || d->source.context) return rc;
    print_line(stderr, "Warning: this preview relies on the recording alone: %s",
               error_on_one_line(err).text);
    return 0;
}

struct mp destination_recording(const struct destination *d)
{
    return destination_is_recorded(d) ? mp_read_buf(&d->source.described.packed) : (struct mp){0};
}

bool destination_is_unobserved(const struct destination *d)
{
    mp_each(it, mp_get(destination_recording(d), "gaps"))
        if (!mp_i64(mp_get(it.value, "toMs"), 0) && !mp_get(it.value, "resources").count)
            return true;
    return false;
}

struct str destination_server(const struct destination *d)
{
    return d->source.session ? str_of(session_server(d->source.session))
                             : mp_str(mp_get(destination_recording(d), "server"));
}

void destination_put_line(const struct destination *d, struct buf *out)
{
    buf_auto struct buf line = BUF_INIT;
    const struct session *s = d->source.session;
    if (!destination_is_recorded(d)) return;
    buf_printf(&line, "This writes to the recorded cluster %.*s", STR_ARGS(destination_server(d)));
    if (s) buf_printf(&line, " (context %s)", str_not_null(session_access(s)->context));
    if (s && d->source.user.len) buf_printf(&line, " as %s", d->source.user.data);
    printable_put(buf_str(&line), out);
    buf_puts(out, ".\n");
}
