/* Table cells that need code, for workloads, autoscalers, role bindings and APIServices. */
#include "base/mem.h"
#include "kube/table/table_layout.h"
#include "proto/object/condition.h"
#include "proto/object/owners.h"
#include "proto/scalar/timefmt.h"

void cell_ready(struct table_row *r)
{
    table_cell_ratio(r, mp_i64(table_status(r, "readyReplicas"), 0),
                     mp_i64(table_body(r, "spec.replicas"), 0));
}

/* Writes the object's controlling owner, such as "statefulset.apps/web". */
void cell_controller(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp owner = owners_controller(table_body(r, "metadata.ownerReferences"));
    if (owner.type != MP_END) {
        struct str version = mp_str(mp_get(owner, "apiVersion")), group;
        table_put_lower(&text, mp_str(mp_get(owner, "kind")));
        if (version.n && memchr(version.p, '/', version.n) && str_split(&version, '/', &group))
            buf_printf(&text, ".%.*s", STR_ARGS(group));
        buf_putc(&text, '/');
        table_put_text(&text, mp_get(owner, "name"));
    }
    table_cell_buf(r, &text, "<none>");
}

static const char *table_first_true(struct mp conditions, const char *const *types)
{
    while (*types && !condition_is_true(conditions, str_of(*types))) types++;
    return *types;
}

void cell_job_status(struct table_row *r)
{
    static const char *const ends[] = {"Complete", "Failed", NULL};
    static const char *const others[] = {"Suspended", "FailureTarget", "SuccessCriteriaMet", NULL};
    struct mp conditions = table_status(r, "conditions");
    const char *status = table_first_true(conditions, ends);
    if (!status && r->o->deleted_s) status = "Terminating";
    if (!status) status = table_first_true(conditions, others);
    table_cell_z(r, status ? status : "Running");
}

void cell_completions(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp wanted = table_body(r, "spec.completions");
    int64_t done = mp_i64(table_status(r, "succeeded"), 0);
    int64_t at_once = mp_i64(table_body(r, "spec.parallelism"), 0);
    if (wanted.type != MP_END)
        buf_printf(&text, "%lld/%lld", (long long)done, (long long)mp_i64(wanted, 0));
    else if (at_once > 1)
        buf_printf(&text, "%lld/1 of %lld", (long long)done, (long long)at_once);
    else
        buf_printf(&text, "%lld/1", (long long)done);
    table_cell_buf(r, &text, "");
}

void cell_duration(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    int64_t begun, done = r->table->now_s * 1000000;
    struct mp start = table_status(r, "startTime"), end = table_status(r, "completionTime");
    if (end.type == MP_STR && time_parse(end.s, &begun)) done = begun;
    if (start.type == MP_STR && time_parse(start.s, &begun))
        time_put_age((done - begun) / 1000000, &text);
    table_cell_buf(r, &text, "");
}

void cell_scale_target(struct table_row *r)
{
    table_cell_pair(r, table_body(r, "spec.scaleTargetRef.kind"),
                    table_body(r, "spec.scaleTargetRef.name"));
}

/* Appends the value of a metric that corresponds to the target type `type`. */
static void table_put_metric(struct mp values, struct str type, struct buf *out)
{
    bool share = str_is(type, "Utilization"), average = str_is(type, "AverageValue");
    struct mp value = mp_get(values, share     ? "averageUtilization"
                                     : average ? "averageValue"
                                               : "value");
    if (value.type == MP_END)
        buf_puts(out, "<unknown>");
    else if (share)
        buf_printf(out, "%lld%%", (long long)mp_i64(value, 0));
    else
        table_put_text(out, value);
}

/* Appends the current value of a metric and its target, such as "cpu: 42%/80%". */
static void table_put_target(struct mp metric, struct mp known, struct buf *out)
{
    static const struct {
        const char *type, *field;
        bool shows_name, shows_average;
    } sources[] = {{.type = "Resource", .field = "resource", .shows_name = true},
                   {.type = "ContainerResource", .field = "containerResource", .shows_name = true},
                   {.type = "Pods", .field = "pods"},
                   {.type = "Object", .field = "object", .shows_average = true},
                   {.type = "External", .field = "external", .shows_average = true}};
    size_t i = 0, last = COUNT_OF(sources) - 1;
    while (i < last && !mp_is(mp_get(metric, "type"), sources[i].type)) i++;
    struct mp source = mp_get(metric, sources[i].field), target = mp_get(source, "target");
    struct mp current = mp_get(mp_get(known, sources[i].field), "current");
    /* The autoscaler uses averageValue if it is set, regardless of the target's type. */
    bool average = mp_get(target, "averageValue").type != MP_END;
    struct str type = average ? STR("AverageValue") : mp_str(mp_get(target, "type"));
    if (sources[i].shows_name) {
        table_put_text(out, mp_get(source, "name"));
        buf_puts(out, ": ");
    }
    table_put_metric(current, type, out);
    buf_putc(out, '/');
    table_put_metric(target, type, out);
    if (sources[i].shows_average && str_is(type, "AverageValue")) buf_puts(out, " (avg)");
}

/* Writes the first few metrics of an autoscaler. The status lists the current values in the same order as the spec. */
void cell_targets(struct table_row *r)
{
    enum { SHOWN = 2 };
    struct buf text buf_auto = BUF_INIT;
    struct mp metrics = table_body(r, "spec.metrics"), now = table_status(r, "currentMetrics");
    uint32_t at = 0;
    for (struct mp_iter it = mp_items(metrics); mp_iter_next(&it); at++) {
        if (at >= SHOWN) continue;
        if (at) buf_puts(&text, ", ");
        table_put_target(it.value, mp_at(now, at), &text);
    }
    if (at > SHOWN) buf_printf(&text, " + %u more...", at - SHOWN);
    table_cell_buf(r, &text, "<none>");
}

/* ---- role bindings and CertificateSigningRequests */

void cell_role(struct table_row *r)
{
    table_cell_pair(r, table_body(r, "roleRef.kind"), table_body(r, "roleRef.name"));
}

/* Writes three cells: the users, the groups and the service accounts. */
void cell_subjects(struct table_row *r)
{
    static const char *const kinds[] = {"User", "Group", "ServiceAccount"};
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        struct buf text buf_auto = BUF_INIT;
        mp_each(it, table_body(r, "subjects")) {
            if (!mp_is(mp_get(it.value, "kind"), kinds[i])) continue;
            if (text.len) buf_puts(&text, ", ");
            if (i == 2) table_put_text(&text, mp_get(it.value, "namespace"));
            if (i == 2) buf_putc(&text, '/');
            table_put_text(&text, mp_get(it.value, "name"));
        }
        table_cell_buf(r, &text, "");
    }
}

void cell_signing_duration(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp seconds = table_body(r, "spec.expirationSeconds");
    if (seconds.type != MP_END) time_put_age(mp_i64(seconds, 0), &text);
    table_cell_buf(r, &text, "<none>");
}

void cell_signing_state(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp conditions = table_status(r, "conditions");
    bool approved = condition_find(conditions, STR("Approved")).type != MP_END;
    bool denied = condition_find(conditions, STR("Denied")).type != MP_END;
    bool failed = condition_find(conditions, STR("Failed")).type != MP_END;
    buf_puts(&text, denied ? "Denied" : approved ? "Approved" : "Pending");
    if (failed) buf_puts(&text, ",Failed");
    if (mp_str(table_status(r, "certificate")).n) buf_puts(&text, ",Issued");
    table_cell_buf(r, &text, "");
}

/* ---- APIServices and flow control */

static void cell_condition_status(struct table_row *r, const char *type, const char *fallback)
{
    struct mp condition = condition_find(table_status(r, "conditions"), str_of(type));
    struct mp status = mp_get(condition, "status");
    if (condition.type == MP_END)
        table_cell_z(r, fallback);
    else
        table_cell_z(r, mp_is(status, "True")    ? "True"
                        : mp_is(status, "False") ? "False"
                                                 : "Unknown");
}

void cell_api_server(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp service = table_body(r, "spec.service");
    table_put_text(&text, mp_get(service, "namespace"));
    if (text.len) buf_putc(&text, '/');
    table_put_text(&text, mp_get(service, "name"));
    table_cell_buf(r, &text, "Local");
}

void cell_available(struct table_row *r)
{
    struct mp condition = condition_find(table_status(r, "conditions"), STR("Available"));
    struct str reason = mp_str(mp_get(condition, "reason"));
    if (mp_is(mp_get(condition, "status"), "True") || !reason.n) {
        cell_condition_status(r, "Available", "Unknown");
        return;
    }
    struct buf text buf_auto = BUF_INIT;
    table_put_text(&text, mp_get(condition, "status"));
    buf_printf(&text, " (%.*s)", STR_ARGS(reason));
    table_cell_buf(r, &text, "");
}

void cell_dangling(struct table_row *r)
{
    cell_condition_status(r, "Dangling", "?");
}

/* Writes the encoding version in which each API server stores the resource. */
void cell_storage_versions(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    mp_each(it, table_status(r, "storageVersions")) {
        if (text.len) buf_putc(&text, ',');
        table_put_text(&text, mp_get(it.value, "apiServerID"));
        buf_putc(&text, '=');
        table_put_text(&text, mp_get(it.value, "encodingVersion"));
    }
    table_cell_buf(r, &text, "<unset>");
}

/* Writes three cells: the status, the message and the error. */
void cell_component(struct table_row *r)
{
    struct mp healthy = condition_find(table_body(r, "conditions"), STR("Healthy"));
    table_cell_z(r, mp_is(mp_get(healthy, "status"), "True") ? "Healthy" : "Unhealthy");
    table_cell_or(r, mp_get(healthy, "message"), "");
    table_cell_or(r, mp_get(healthy, "error"), "");
}
