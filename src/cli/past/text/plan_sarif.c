#include "cli/past/text/plan_sarif.h"

#include "base/mem.h"
#include "cli/past/text/plan_text.h"
#include "history/diagnosis/window/objects.h"
#include "net/http_client/http_client.h"
#include "proto/record/record.h"

#define UNMATCHED_RULE "unmatched-acceptance"

struct sarif {
    struct mp report;
    const char *here, *root;
    struct record_list results, rules;
    struct map rule_names;
};

static void sarif_put_uri(const struct sarif *s, struct str file, struct buf *out)
{
    mem_auto char *given =
        mem_printf("%s/%.*s", str_starts(file, "/") ? "" : s->here, STR_ARGS(file));
    buf_auto struct buf path = BUF_INIT;
    for (struct str rest = str_of(given), step; str_split(&rest, '/', &step);) {
        if (str_is(step, "..")) {
            while (path.len && path.data[--path.len] != '/') continue;
        } else if (step.n && !str_is(step, ".")) {
            buf_printf(&path, "/%.*s", STR_ARGS(step));
        }
    }
    mem_auto char *root = mem_printf("%s/", strcmp(s->root, "/") ? s->root : "");
    struct str whole = buf_str(&path);
    if (!str_starts(whole, root)) buf_puts(out, "file://");
    http_put_escaped(str_starts(whole, root) ? text_after(whole, root) : whole, "/", out);
}

/* In SARIF's plain text, "[text](target)" is a link, which no text from a manifest may become. */
static void sarif_put_text(struct str text, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '(' && i && text.p[i - 1] == ']') buf_putc(out, ' ');
        buf_putc(out, text.p[i]);
    }
}

struct sarif_result {
    struct str rule, id, text;
    const char *level;
    struct mp place;    /* It has `file` and `line`, if they are known. */
    struct mp accepted; /* It is MP_END unless the team has accepted the finding. */
};

/* A code host drops a result without a location, so one whose cause has no file is put on the first input. */
static void sarif_add(struct sarif *s, struct sarif_result r)
{
    buf_auto struct buf uri = BUF_INIT, text = BUF_INIT;
    struct str file = value_str(r.place, "file");
    int64_t line = value_int(r.place, "line", 1);
    if (!file.n || str_is(file, "standard input")) {
        file = value_str(s->report, mp_get(s->report, "firstFile").type ? "firstFile" : "acceptIn");
        line = 1;
    }
    sarif_put_uri(s, file, &uri);
    sarif_put_text(r.text, &text);
    mem_auto char *title = mem_printf("logship plan: %.*s", STR_ARGS(r.rule));
    if (!map_put(&s->rule_names, r.rule.p, r.rule.n, s))
        record_list_add(&s->rules,
                        RECORD(FIELD_TEXT("id", r.rule),
                               FIELD_MAP("shortDescription", FIELD_TEXT("text", title))));
    const struct record_field location =
        FIELD_MAP("physicalLocation", FIELD_MAP("artifactLocation", FIELD_TEXT("uri", &uri)),
                  FIELD_MAP("region", FIELD_INT("startLine", line)));
    const struct record_field suppression =
        RECORD(FIELD_TEXT("kind", "external"), FIELD_TEXT("status", "accepted"),
               FIELD_TEXT("justification", value_str(r.accepted, "reason")));
    record_list_add(
        &s->results,
        RECORD(FIELD_TEXT("ruleId", r.rule), FIELD_TEXT("level", r.level),
               FIELD_MAP("message", FIELD_TEXT("text", &text)),
               FIELD_ARRAY("locations", RECORD(location)),
               FIELD_IF(r.id.n, FIELD_MAP("partialFingerprints", FIELD_TEXT("logshipId/v1", r.id))),
               FIELD_IF(r.accepted.type, FIELD_ARRAY("suppressions", suppression))));
}

static void sarif_add_finding(struct sarif *s, struct mp finding)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp severity = mp_get(finding, "severity"),
              first = mp_at(mp_get(finding, "consequences"), 0),
              c = mp_at(mp_get(s->report, "consequences"), (uint32_t)mp_i64(first, 0));
    plan_put_finding(s->report, finding, &text);
    if (mp_get(finding, "accept").type)
        buf_printf(&text, "\n  Add that line to %.*s, with a reason.",
                   STR_ARGS(value_str(s->report, "acceptIn")));
    /* GitHub ignores suppressions, so the level too keeps an accepted finding from failing its check. */
    const char *level = mp_is(severity, "harm")      ? "error"
                        : mp_is(severity, "warning") ? "warning"
                                                     : "note";
    sarif_add(s, (struct sarif_result){value_str(c, "reason"), value_str(c, "id"), buf_str(&text),
                                       level, mp_get(c, "cause"), mp_get(c, "accepted")});
}

void plan_put_sarif(struct mp report, const char *here, const char *root, struct buf *out)
{
    struct sarif s = {report, here, .root = root};
    mp_path_each(it, report, "findings") sarif_add_finding(&s, it.value);
    mp_path_each(it, report, "unmatched") {
        mem_auto char *text =
            mem_printf("This entry matches no finding: %.*s", STR_ARGS(value_str(it.value, "id")));
        sarif_add(&s, (struct sarif_result){STR(UNMATCHED_RULE), value_str(it.value, "id"),
                                            str_of(text), "note", .place = it.value});
    }
    const struct record_field tool =
        FIELD_MAP("tool", FIELD_MAP("driver", FIELD_TEXT("name", "logship plan"),
                                    FIELD_LIST("rules", &s.rules)));
    record_write_json(
        out, RECORD(FIELD_TEXT("$schema", "https://json.schemastore.org/sarif-2.1.0.json"),
                    FIELD_TEXT("version", "2.1.0"),
                    FIELD_ARRAY("runs", RECORD(tool, FIELD_LIST("results", &s.results),
                                               FIELD_MAP("properties",
                                                         FIELD_COPY("notChecked", report))))));
    buf_putc(out, '\n');
    record_list_free(&s.results);
    record_list_free(&s.rules);
    map_free(&s.rule_names);
}
