/* Collects what was not checked, and writes the report. */
#include "change/plan/planner.h"

/* Finding a line parses its document, so a huge List gets lines only for the first LINES_MIN findings. */
enum { LINES_MIN = 10, LOCATED_BYTES_MAX = 1 << 20 };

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

struct str report_invalid_value(const struct consequence *c)
{
    struct str rest = c->reason == SYMPTOM_REFUSED ? text_after(c->message, "Invalid value: \"")
                                                   : (struct str){0},
               value = {0};
    return rest.n && str_split(&rest, '"', &value) ? value : (struct str){0};
}

/* Returns the file that the user edits to change the cause, or NULL. */
static const char *report_locate(struct planner *p, const struct consequence *c, size_t *line)
{
    const struct plan_write *w = c->cause->write;
    struct plan_locator *locator = p->request->locator;
    struct str invalid = report_invalid_value(c);
    struct mp value = invalid.n ? plan_keep(p, FIELD_TEXT(NULL, invalid)) : (struct mp){0};
    for (const struct changed_field *f = c->cause->fields; f && c->field; f = f->next)
        if (!strcmp(f->path, c->field)) value = f->after;
    const char *file = locator ? locator->find(locator, w, str_of(c->field), value, line) : NULL;
    if (file || !w || !w->place.file) return file;
    if (w->place.text.n < LOCATED_BYTES_MAX || p->findings.count < LINES_MIN)
        *line = yaml_place_line(&w->place, str_of(c->field));
    return w->place.file;
}

struct mp report_cause(struct planner *p, const struct consequence *c, bool is_certain)
{
    const struct plan_write *w = c->cause->write;
    size_t line = 0;
    const char *file = report_locate(p, c, &line);
    return plan_keep(p, RECORD(FIELD_VALUE("object", report_object(p, c->cause->key)),
                               OMIT_EMPTY(FIELD_TEXT("action", c->cause->outcome)),
                               OMIT_EMPTY(FIELD_TEXT("field", c->field)),
                               OMIT_EMPTY(FIELD_TEXT("file", file)),
                               OMIT_EMPTY(FIELD_UINT("line", line)),
                               FIELD_IF(w, OMIT_EMPTY(FIELD_TEXT("template", w->template))),
                               FIELD_IF(w, FIELD_UINT("write", w - p->request->writes)),
                               FIELD_BOOL("certain", is_certain)));
}

static int report_by_text(const void *left, const void *right)
{
    return strcmp(*(char *const *)left, *(char *const *)right);
}

static void report_list_notes(struct planner *p, struct record_list *out)
{
    void **notes = arena_array(p->memory, void *, p->notes.count + 1);
    for (size_t i = 0, n = 0; (notes[n] = map_next(&p->notes, &i));) n++;
    qsort(notes, p->notes.count, sizeof(void *), report_by_text);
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
    record_list_auto struct record_list changes = {0}, unchecked = {0};
    plan_each_step(s, p)
        if (s->verb != PLAN_LOSE_ZONE && !step_is_cleanup(s))
            record_list_add(&changes,
                            RECORD(FIELD_TEXT("action", s->outcome ? s->outcome : "unchanged"),
                                   FIELD_VALUE("object", report_object(p, s->key))));
    struct mp findings = findings_finish(p);
    report_list_notes(p, &unchecked);
    record_write(out, RECORD(FIELD_TEXT("kind", "Plan"), FIELD_ITEMS_OF(findings),
                             FIELD_LIST("notChecked", &unchecked), FIELD_LIST("changes", &changes),
                             FIELD_LIST("deleted", &p->deleted),
                             OMIT_EMPTY(FIELD_TEXT("firstFile", p->request->first_file))));
}
