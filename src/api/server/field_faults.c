#include "api/server/field_faults.h"

#include "base/mem.h"
#include "base/utf8_cut.h"
#include "proto/codec/yaml.h"
#include "proto/record/record.h"

#include <stdlib.h>

/* The reasons of noted faults. A cause with any other reason is an unknown field. Of a YAML key, only the line is
 * known, which is in the cause's message. */
static const char repeated_field[] = "duplicate", repeated_key[] = "key",
                  repeated_in_patch[] = "json patch duplicate",
                  unknown_in_patch[] = "json patch unknown";
enum { PATCH_NOTES_MAX = 16, PATCH_FIELD_MAX = 200 };

static bool fault_is_noted(const struct cause *f)
{
    return f->reason == repeated_field || f->reason == repeated_key ||
           f->reason == repeated_in_patch || f->reason == unknown_in_patch;
}

static struct mp note_next(struct str *notes)
{
    struct mp note = mp_read(notes->p, notes->n);
    *notes = (struct str){notes->p + note.raw.n, notes->n - note.raw.n};
    return note;
}

static struct str text_cut(struct str s, size_t most)
{
    return s.n <= most ? s : (struct str){s.p, utf8_whole_length(s.p, most)};
}

/* A note about a JSON patch is a map with the path and with whether the field is unknown. */
void field_faults_note_json_patch(struct mp patch, struct buf *notes)
{
    struct buf all = BUF_INIT;
    unsigned index = 0, count = 0;
    for (struct mp_iter op = mp_items(patch); mp_iter_next(&op); index++)
        for (struct mp_iter it = mp_items(op.value);
             op.value.type == MP_MAP && count < PATCH_NOTES_MAX && mp_iter_next(&it);) {
            if (str_is(it.key, "op") || str_is(it.key, "path") || str_is(it.key, "from") ||
                str_is(it.key, "value"))
                continue;
            struct str key = text_cut(it.key, PATCH_FIELD_MAX);
            mem_auto char *path = mem_printf("[%u].%.*s", index, STR_ARGS(key));
            record_write(&all, RECORD(FIELD_TEXT("path", path), FIELD_BOOL("unknown", true)));
            count++;
        }
    for (struct str rest = buf_str(notes); rest.n;) {
        struct mp path = note_next(&rest);
        record_write(&all, RECORD(FIELD_VALUE("path", path)));
    }
    buf_free(notes);
    *notes = all;
}

void field_faults_note_as_yaml(struct str text, struct buf *notes)
{
    if (!notes->len || mp_read(notes->data, notes->len).type != MP_STR) return;
    buf_auto struct buf marked = BUF_INIT, doc = BUF_INIT, lines = BUF_INIT;
    /* Text that begins with a document marker is not taken for JSON, and keeps its line numbers. */
    buf_puts(&marked, "--- ");
    buf_append(&marked, text.p, text.n);
    const struct yaml_source source = {.text = buf_str(&marked), .repeated = &lines};
    if (yaml_parse_source(&source, &doc, NULL) || !lines.len) return;
    buf_clear(notes);
    buf_append(notes, lines.data, lines.len);
}

/* Returns the address of the value at a path such as "spec.ports[0].name", or of the innermost one that is found. */
static const char *place_in(struct mp doc, struct str path)
{
    for (struct str step; str_split(&path, '.', &step);) {
        struct str name, index;
        if (!str_split(&step, '[', &name) || mp_get_str(doc, name).type == MP_END) break;
        doc = mp_get_str(doc, name);
        for (uint64_t i; step.n && str_split(&step, '[', &index);)
            if (index.n && str_to_u64((struct str){index.p, index.n - 1}, &i) &&
                doc.type == MP_ARRAY && i < doc.count)
                doc = mp_at(doc, (uint32_t)i);
    }
    return doc.raw.p;
}

struct placed_fault {
    struct cause fault;
    size_t place, arrival;
    bool by_name;
};

static int placed_fault_order(const void *x, const void *y)
{
    const struct placed_fault *a = x, *b = y;
    if (a->place != b->place) return a->place < b->place ? -1 : 1;
    int order = a->by_name ? strcmp(a->fault.field, b->fault.field) : 0;
    return order ? order : (a->arrival > b->arrival) - (a->arrival < b->arrival);
}

static void faults_sort(struct causes *faults, struct mp doc)
{
    mem_auto struct placed_fault *all = mem_alloc((faults->count + 1) * sizeof *all);
    for (size_t i = 0; i < faults->count; i++) {
        const struct cause *f = &faults->items[i];
        all[i] = (struct placed_fault){.fault = *f, .arrival = i};
        if (doc.type != MP_END) {
            all[i].place = (size_t)(place_in(doc, str_of(f->field)) - doc.raw.p);
        } else if (!fault_is_noted(f)) {
            /* The metadata of embedded objects is checked last. */
            all[i].place = strstr(f->field, ".metadata.") ? 2 : 1;
            all[i].by_name = true;
        }
    }
    qsort(all, faults->count, sizeof *all, placed_fault_order);
    for (size_t i = 0; i < faults->count; i++) faults->items[i] = all[i].fault;
}

static bool faults_name(const struct causes *faults, const char *field)
{
    for (size_t i = 0; i < faults->count; i++)
        if (!strcmp(faults->items[i].field, field)) return true;
    return false;
}

void field_faults_complete(struct causes *faults, struct str notes, struct mp doc)
{
    while (notes.n) {
        struct mp note = note_next(&notes);
        struct str name = mp_str(note.type == MP_ARRAY ? mp_at(note, 1)
                                 : note.type == MP_MAP ? mp_get(note, "path")
                                                       : note);
        mem_auto char *field = mem_strndup(name.p, name.n);
        if (note.type == MP_ARRAY)
            causes_add(faults, repeated_key, field, "line %lld",
                       (long long)mp_i64(mp_at(note, 0), 0));
        else if (note.type == MP_MAP)
            causes_add(faults,
                       mp_bool(mp_get(note, "unknown"), false) ? unknown_in_patch
                                                               : repeated_in_patch,
                       field, "in a JSON patch");
        else if (doc.type == MP_END || !faults_name(faults, field))
            causes_add(faults, repeated_field, field, "duplicate field");
    }
    faults_sort(faults, doc);
}

void field_fault_put(const struct cause *fault, size_t most, struct buf *out)
{
    struct str field = text_cut(str_of(fault->field), most);
    if (fault->reason == repeated_key)
        buf_printf(out, "%s: key \"%.*s\" already set in map", fault->message, STR_ARGS(field));
    else
        buf_printf(out, "%s field \"%.*s\"", fault_is_noted(fault) ? fault->reason : "unknown",
                   STR_ARGS(field));
}

void field_faults_put_all(const struct causes *faults, struct buf *out)
{
    for (size_t i = 0; i < faults->count; i++) {
        if (faults->items[i].reason == repeated_key)
            buf_puts(out, i ? "\n  " : "yaml: unmarshal errors:\n  ");
        else if (i)
            buf_puts(out, ", ");
        field_fault_put(&faults->items[i], SIZE_MAX, out);
    }
}
