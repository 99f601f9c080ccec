#include "cli/past/text/plan_text.h"

#include "base/mem.h"
#include "base/printable.h"
#include "history/diagnosis/window/objects.h"

enum { NAMES_SHOWN = 12, MEMBERS_SHOWN = 5 };

struct plan_page {
    struct buf *out;
    bool is_markdown;
};

/* Whatever comes from a manifest or the cluster goes through here. In Markdown it becomes a code span, the only form
 * in which a pull request makes no links or mentions of it. */
__attribute__((format(printf, 2, 3))) static void plan_put_quoted(struct plan_page page,
                                                                  const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT, fence = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    printable_escape(&text, 0, PRINTABLE_LINE);
    buf_puts(&fence, page.is_markdown ? "`" : "");
    while (page.is_markdown && strstr(text.data, fence.data)) buf_putc(&fence, '`');
    const char *space = fence.len > 1 ? " " : "";
    buf_printf(page.out, "%s%s%s%s%s", str_not_null(fence.data), space, text.data, space,
               str_not_null(fence.data));
}

static void plan_put_object(struct plan_page page, struct mp o)
{
    struct str ns = value_str(o, "namespace");
    plan_put_quoted(page, "%.*s %.*s%s%.*s", STR_ARGS(value_str(o, "kind")), STR_ARGS(ns),
                    ns.n ? "/" : "", STR_ARGS(value_str(o, "name")));
}

static void plan_put_names(struct plan_page page, struct mp list, const char *separator)
{
    unsigned count = 0;
    for (struct mp_iter it = mp_items(list); count < NAMES_SHOWN && mp_iter_next(&it);) {
        buf_puts(page.out, count++ ? separator : ": ");
        if (it.value.type == MP_MAP)
            plan_put_object(page, it.value);
        else
            plan_put_quoted(page, "%.*s", STR_ARGS(it.value.s));
    }
    if (list.count > count)
        buf_printf(page.out, "%sand %u more (see -o json)", separator, list.count - count);
    buf_putc(page.out, '\n');
}

static void plan_put_cause(struct plan_page page, struct mp cause)
{
    struct str field = value_str(cause, "field"), file = value_str(cause, "file"),
               template = value_str(cause, "template");
    int line = (int)value_int(cause, "line", 0);
    struct str in_chart = text_after(template, "/");
    if (in_chart.n && text_names(file, in_chart)) template.n = 0;
    buf_puts(page.out, mp_bool(mp_get(cause, "certain"), false) ? "Cause: " : "Likely cause: ");
    if (file.n)
        plan_put_quoted(page, "%.*s%s%.0d%s%.*s%s", STR_ARGS(file), line ? ":" : "", line,
                        template.n ? " (" : "", STR_ARGS(template), template.n ? ")" : "");
    if (file.n) buf_puts(page.out, ", ");
    if (field.n) plan_put_quoted(page, "%.*s", STR_ARGS(field));
    if (field.n) buf_puts(page.out, " of ");
    plan_put_object(page, mp_get(cause, "object"));
    if (!field.n && mp_get(cause, "action").type)
        buf_printf(page.out, " is %.*s", STR_ARGS(value_str(cause, "action")));
}

static void plan_put_time(struct plan_page page, struct mp c)
{
    struct str when = value_str(c, "when");
    bool is_run = mp_is(mp_path(c, "object.kind"), "CronJob") && str_is(when, "restart");
    if (!str_is(when, "now"))
        buf_printf(page.out, " at the next %.*s", STR_ARGS(is_run ? STR("run") : when));
}

static void plan_put_detail(struct plan_page page, const char *label, struct str text)
{
    if (!text.n) return;
    buf_printf(page.out, "%s%s", page.is_markdown ? "\n  - " : "\n  ", label);
    plan_put_quoted(page, "%.*s", STR_ARGS(text));
}

static void plan_put_members(struct plan_page page, struct mp report, struct mp members)
{
    const char *indent = page.is_markdown ? "\n  - " : "\n  ";
    for (unsigned i = 1; i < members.count && i <= MEMBERS_SHOWN; i++) {
        struct mp c = mp_at(mp_get(report, "consequences"), (uint32_t)mp_i64(mp_at(members, i), 0));
        buf_printf(page.out, "%sAlso", indent);
        plan_put_time(page, c);
        buf_puts(page.out, ": ");
        plan_put_quoted(page, "%.*s", STR_ARGS(value_str(c, "text")));
    }
    if (members.count > MEMBERS_SHOWN + 1)
        buf_printf(page.out, "%sAnd %u more (see -o json)", indent,
                   members.count - MEMBERS_SHOWN - 1);
}

static void plan_put_entry(struct plan_page page, struct mp report, struct mp finding)
{
    struct mp members = mp_get(finding, "consequences"), severity = mp_get(finding, "severity"),
              c = mp_at(mp_get(report, "consequences"), (uint32_t)mp_i64(mp_at(members, 0), 0));
    buf_printf(page.out, "%s%s", page.is_markdown ? "- **" : "",
               mp_is(severity, "harm")      ? "HARM"
               : mp_is(severity, "warning") ? "Warning"
                                            : "Accepted");
    plan_put_time(page, c);
    buf_puts(page.out, page.is_markdown ? ":** " : ": ");
    plan_put_quoted(page, "%.*s", STR_ARGS(value_str(c, "text")));
    plan_put_detail(page, "", value_str(c, "message"));
    if (mp_get(c, "cause").type) {
        buf_puts(page.out, page.is_markdown ? "\n  - " : "\n  ");
        plan_put_cause(page, mp_get(c, "cause"));
    }
    plan_put_members(page, report, members);
    plan_put_detail(page, "Reason: ", value_str(c, "accepted.reason"));
    plan_put_detail(page, "Until: ", value_str(c, "accepted.until"));
    plan_put_detail(page, "It was accepted only until: ", value_str(c, "expired.until"));
    plan_put_detail(page, "To accept: ", value_str(finding, "accept"));
}

void plan_put_finding(struct mp report, struct mp finding, struct buf *out)
{
    plan_put_entry((struct plan_page){.out = out}, report, finding);
}

static void plan_put_findings(struct plan_page page, struct mp report)
{
    bool has_open = false;
    mp_path_each(it, report, "findings") {
        plan_put_entry(page, report, it.value);
        buf_puts(page.out, "\n\n");
        has_open |= mp_get(it.value, "accept").type != MP_END;
    }
    if (has_open && mp_get(report, "acceptIn").type) {
        buf_puts(page.out, "To accept a finding, add its line to ");
        plan_put_quoted(page, "%.*s", STR_ARGS(value_str(report, "acceptIn")));
        buf_puts(page.out, " and fill in the reason. You can also give it an end, as in \"until: "
                           "2030-12-31\".\n\n");
    }
    mp_path_each(it, report, "unmatched") {
        buf_puts(page.out, page.is_markdown ? "- **Matches nothing:** " : "Matches nothing: ");
        plan_put_quoted(page, "%.*s:%d", STR_ARGS(value_str(it.value, "file")),
                        (int)value_int(it.value, "line", 0));
        buf_puts(page.out, " accepts ");
        plan_put_quoted(page, "%.*s", STR_ARGS(value_str(it.value, "id")));
        buf_puts(page.out, "\n\n");
    }
}

static void plan_put_counts(struct mp changes, struct buf *out)
{
    const char *separator = "Objects: ";
    for (struct str
             rest = STR("created changed deleted pruned drained lost refused unchecked unchanged"),
             action;
         str_split(&rest, ' ', &action);) {
        unsigned count = 0;
        mp_each(it, changes) count += str_eq(value_str(it.value, "action"), action);
        if (!count) continue;
        buf_printf(out, "%s%u %.*s", separator, count, STR_ARGS(action));
        separator = ", ";
    }
    buf_puts(out, "\n\n");
}

void plan_put_report(struct mp report, bool as_markdown, struct buf *out)
{
    const struct plan_page page = {out, as_markdown};
    int harm = (int)value_int(report, "harm", 0), warnings = (int)value_int(report, "warnings", 0);
    buf_auto struct buf verdict = BUF_INIT;
    if (harm)
        buf_printf(&verdict, "Found %d harmful consequence%s", harm, harm == 1 ? "" : "s");
    else
        buf_puts(&verdict, "Found no harm in what was checked");
    if (warnings)
        buf_printf(&verdict, ", %s %d warning%s", harm ? "and" : "but", warnings,
                   warnings == 1 ? "" : "s");
    if (mp_get(report, "accepted").type)
        buf_printf(&verdict, ", apart from %d accepted", (int)value_int(report, "accepted", 0));
    if (mp_get(report, "truncated").type)
        buf_puts(&verdict, "; there are more than this report lists");
    if (as_markdown) buf_printf(out, "### %s\n\n", verdict.data);
    plan_put_counts(mp_get(report, "changes"), out);
    plan_put_findings(page, report);
    if (mp_get(report, "deleted").count) {
        buf_puts(out, "Deleted");
        plan_put_names(page, mp_get(report, "deleted"), ", ");
        buf_putc(out, '\n');
    }
    buf_puts(out, as_markdown ? "Not checked:\n\n" : "Not checked:\n");
    mp_path_each(it, report, "notChecked") {
        buf_printf(out, "%s %.*s", as_markdown ? "-" : " ", STR_ARGS(value_str(it.value, "text")));
        plan_put_names(page, mp_get(it.value, "names"), "; ");
    }
    if (!as_markdown) buf_printf(out, "\n%s. The cluster was not changed.\n", verdict.data);
}
