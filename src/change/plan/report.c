/* Collects the consequences and what was not checked, and writes the report. */
#include "change/plan/planner.h"

/* Finding a line parses its document, so a huge List gets lines only for the first LINES_MIN findings. */
enum { FINDINGS_MAX = 200, LINES_MIN = 10, LOCATED_BYTES_MAX = 1 << 20 };

static const struct {
    const char *topic, *text;
    bool is_always;
} topics[] = {
    {.topic = "programs",
     .text = "What programs do: crashes, probes, and the connections and permissions that they "
             "really use",
     .is_always = true},
    {.topic = "images", .text = "Whether images exist and can be pulled", .is_always = true},
    {.topic = "access",
     .text = "Whether you have the permissions to make the change",
     .is_always = true},
    {.topic = "webhooks", .text = "Webhooks that would be called"},
    {.topic = "operators", .text = "Operators that would act"},
    {.topic = "autoscalers", .text = "Autoscalers that would act"},
    {.topic = "nodes", .text = "Fields that depend on the node or on a program"},
    {.topic = "schemas", .text = "Kinds and fields whose schema is unknown"},
    {.topic = "unreadable", .text = "Objects that could not be read"},
    {.topic = "unreadable elsewhere", .text = "Objects that could not be read in other namespaces"},
    {.topic = "limits", .text = "Also"},
};

struct finding {
    struct object_key subject;
    bool is_warning;
    enum plan_phase phase;
    int gravity;
    const char *text;
    struct mp details;
};

void plan_note(struct planner *p, const char *topic, const char *format, ...)
{
    buf_auto struct buf note = BUF_INIT;
    va_list args;
    buf_printf(&note, "%s:", topic);
    va_start(args, format);
    buf_vprintf(&note, format, args);
    va_end(args);
    if (map_get(&p->notes, note.data, note.len)) return;
    char *kept = arena_text(p->memory, buf_str(&note));
    map_put(&p->notes, kept, note.len, kept);
}

/* Only its step knows the name of a kind that the cluster does not serve. */
struct mp report_object(struct planner *p, struct object_key k)
{
    const struct plan_step *s = k.kind ? plan_map_get(&p->steps_by_key, k) : p->steps;
    while (!k.kind && s && s->key.name.p != k.name.p) s = s->next;
    struct str kind = s && (s->has_new_type || !k.kind)
                          ? value_str(s->manifest, "kind")
                          : str_of(k.kind ? plan_kind_name(p, k.kind) : "");
    return plan_keep(
        p, RECORD(FIELD_TEXT("kind", kind), FIELD_IF(k.kind, FIELD_TEXT("resource", k.kind->key)),
                  OMIT_EMPTY(FIELD_TEXT("namespace", k.ns)), FIELD_TEXT("name", k.name)));
}

const char *plan_title(struct planner *p, struct object_key k)
{
    struct str kind = value_str(report_object(p, k), "kind");
    return plan_text(p->memory, "%.*s %s%s%.*s", STR_ARGS(kind), str_not_null(k.ns),
                     k.ns ? "/" : "", STR_ARGS(k.name));
}

static struct mp report_cause(struct planner *p, struct consequence *c)
{
    /* Endpoints that are lost with their pods have the cause of those, and so has a route that leads to them. */
    const struct finding *earlier =
        plan_map_get(&p->harmed, c->affected_count ? c->affected[0] : c->named);
    if (earlier && text_has(str_of(c->text), "endpoint|endpoints") &&
        !str_ends(str_of(earlier->text), "is refused"))
        return mp_get(earlier->details, "cause");
    bool is_certain = causes_find(p, c);
    if (!c->cause) return (struct mp){0};
    const struct plan_write *w = c->cause->write;
    const struct yaml_place place = w ? w->place : (struct yaml_place){0};
    struct str comment = text_after(place.text, "# Source: "), template = {0};
    bool has_line =
        place.file && (place.text.n < LOCATED_BYTES_MAX || p->findings.count < LINES_MIN);
    if (comment.n && p->request->release) text_next_word(&comment, "/._-", &template);
    return plan_keep(
        p, RECORD(FIELD_VALUE("object", report_object(p, c->cause->key)),
                  OMIT_EMPTY(FIELD_TEXT("action", c->cause->outcome)),
                  OMIT_EMPTY(FIELD_TEXT("field", c->field)),
                  OMIT_EMPTY(FIELD_TEXT("file", place.file)),
                  FIELD_IF(has_line, FIELD_UINT("line", yaml_place_line(&place, str_of(c->field)))),
                  OMIT_EMPTY(FIELD_TEXT("template", template)),
                  FIELD_IF(w, FIELD_UINT("write", w - p->request->writes)),
                  FIELD_BOOL("certain", is_certain)));
}

void report_add(struct planner *p, struct consequence *c)
{
    static const char *const phases[] = {"now", "restart", "rollout", "drain"};
    record_list_auto struct record_list affected = {0};
    const char *text =
        plan_text(p->memory, "%s %s%s%s", plan_title(p, c->subject), c->text,
                  c->named.kind ? " " : "", c->named.kind ? plan_title(p, c->named) : "");
    /* The pods of a workload go on failing in the later phases, but are reported once. */
    bool is_of_pods = !c->cause && reason_has(c->reason, TRAIT_PODS);
    struct object_key key = is_of_pods ? c->subject : (struct object_key){.name = str_of(text)};
    const struct finding *known = plan_map_get(&p->findings, key);
    if (known && (c->is_warning || !known->is_warning)) return;
    /* Warnings must leave room for harm. */
    if (!known && p->findings.count >= (c->is_warning ? FINDINGS_MAX / 2 : FINDINGS_MAX)) {
        *(c->is_warning ? &p->omitted_warnings : &p->omitted_harm) = true;
        return;
    }
    struct finding *f = arena_new_of(p->memory, struct finding);
    *f = (struct finding){
        {c->subject.kind, c->subject.ns, str_of(arena_text(p->memory, c->subject.name))},
        c->is_warning,
        p->phase,
        reason_rows[c->reason].gravity,
        .text = text};
    if (c->named.kind) record_list_add(&affected, FIELD_VALUE(NULL, report_object(p, c->named)));
    for (unsigned i = 0; i < c->affected_count; i++)
        record_list_add(&affected, FIELD_VALUE(NULL, report_object(p, c->affected[i])));
    f->details = plan_keep(
        p, RECORD(FIELD_TEXT("reason", reason_rows[c->reason].word),
                  FIELD_TEXT("when", phases[p->phase]),
                  FIELD_VALUE("object", report_object(p, c->subject)), FIELD_TEXT("text", text),
                  OMIT_EMPTY(FIELD_TEXT("message", c->message)), FIELD_LIST("affected", &affected),
                  OMIT_EMPTY(FIELD_VALUE("cause", report_cause(p, c)))));
    plan_map_put(p, &p->findings, key, f);
    if (!f->is_warning) plan_map_put(p, &p->harmed, f->subject, f);
}

void report_excuse(struct planner *p, struct object_key subject)
{
    struct finding *f = plan_map_get(&p->findings, subject);
    if (f) f->is_warning = true;
    if (f)
        plan_note(p, "limits",
                  "whether a webhook gets the pods of %s admitted, as it must have done before",
                  plan_title(p, subject));
}

static int report_worst_first(const void *left, const void *right)
{
    const struct finding *a = *(struct finding *const *)left, *b = *(struct finding *const *)right;
    if (a->is_warning != b->is_warning) return a->is_warning - b->is_warning;
    if (a->phase != b->phase) return (int)a->phase - (int)b->phase;
    return a->gravity != b->gravity ? b->gravity - a->gravity : strcmp(a->text, b->text);
}

static int report_by_text(const void *left, const void *right)
{
    return strcmp(*(char *const *)left, *(char *const *)right);
}

/* Returns the values of the map as a NULL-terminated array. */
static void **report_sort(struct planner *p, const struct map *m,
                          int (*order)(const void *, const void *))
{
    void **values = arena_alloc(p->memory, (m->count + 1) * sizeof(void *));
    for (size_t i = 0, n = 0; (values[n] = map_next(m, &i));) n++;
    qsort(values, m->count, sizeof(void *), order);
    return values;
}

static void report_list_notes(struct planner *p, struct record_list *out)
{
    void **notes = report_sort(p, &p->notes, report_by_text);
    for (size_t i = 0; i < COUNT_OF(topics); i++) {
        record_list_auto struct record_list names = {0};
        for (void **note = notes; *note; note++) {
            struct str name = str_of(*note), topic;
            if (str_split(&name, ':', &topic) && str_is(topic, topics[i].topic))
                record_list_add(&names, FIELD_TEXT(NULL, name));
        }
        if (names.count || topics[i].is_always)
            record_list_add(out, RECORD(FIELD_TEXT("topic", topics[i].topic),
                                        FIELD_TEXT("text", topics[i].text),
                                        FIELD_LIST("names", &names)));
    }
}

void report_write(struct planner *p, struct buf *out)
{
    record_list_auto struct record_list consequences = {0}, changes = {0}, unchecked = {0};
    unsigned harm = 0;
    for (void **i = report_sort(p, &p->findings, report_worst_first); *i; i++) {
        struct finding *f = *i;
        const struct finding *worse = plan_map_get(&p->harmed, f->subject);
        if (f->is_warning && worse && !worse->is_warning) continue;
        harm += !f->is_warning;
        record_list_add(&consequences,
                        RECORD(FIELD_TEXT("severity", f->is_warning ? "warning" : "harm"),
                               FIELD_ITEMS_OF(f->details)));
    }
    plan_each_step(s, p)
        if (s->verb != PLAN_LOSE_ZONE)
            record_list_add(&changes,
                            RECORD(FIELD_TEXT("action", s->outcome ? s->outcome : "unchanged"),
                                   FIELD_VALUE("object", report_object(p, s->key))));
    report_list_notes(p, &unchecked);
    record_write(
        out, RECORD(FIELD_TEXT("kind", "Plan"), FIELD_UINT("harm", harm),
                    FIELD_UINT("warnings", consequences.count - harm),
                    OMIT_EMPTY(FIELD_BOOL("truncated", p->omitted_harm || p->omitted_warnings)),
                    FIELD_LIST("consequences", &consequences), FIELD_LIST("notChecked", &unchecked),
                    FIELD_LIST("changes", &changes), FIELD_LIST("deleted", &p->deleted)));
}
