#include "history/versions/blame.h"

#include "base/arena.h"
#include "base/mem.h"
#include "history/versions/members.h"
#include "history/versions/text_lines.h"
#include "proto/codec/yaml_write.h"
#include "proto/record/record.h"

/* A field or list element of the manifest that is shown. */
struct blame_field {
    struct str key; /* The member's key, as described in members.h. */
    struct typed_view view;
    bool element, hidden;
    enum members_shape shape; /* MEMBERS_NONE means that the value is written as one piece. */
    size_t first, end;        /* The range of the field's lines, including those of its members. */
    struct blame_field *members;
    uint32_t count;
};

/* ---- one field as YAML, without indentation */

static void put_yaml(const struct blame_field *f, struct record_field value, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT;
    record_list_auto struct record_list pair = {0};
    if (!f->element) record_list_add_pair(&pair, f->key, value);
    record_write(&packed, f->element ? FIELD_ARRAY(NULL, value) : RECORD(FIELD_PAIRS(&pair)));
    yaml_write(mp_read_buf(&packed), out);
    if (str_ends(buf_str(out), "\n...\n")) out->len -= strlen("...\n");
}

/* Appends only the field's key, such as "spec:". */
static void put_key(const struct blame_field *f, struct buf *out)
{
    put_yaml(f, FIELD_NULL(NULL), out);
    if (str_ends(buf_str(out), " null\n")) out->len -= strlen(" null\n");
}

/* Returns whether the text can be written as a YAML literal block. We write those ourselves, because libyaml puts a
 * whole file on one line if it contains a tab or trailing whitespace. */
static bool fits_a_block(struct str text)
{
    static const char *const special[] = {"\xe2\x80\xa8", "\xe2\x80\xa9", "\xef\xbb\xbf",
                                          "\xef\xbf"};
    bool lines = false, words = false;
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        bool control = (c < ' ' && c != '\n' && c != '\t') || c == 127 ||
                       (c == 0xc2 && i + 1 < text.n && (unsigned char)text.p[i + 1] < 0xa0);
        for (size_t k = 0; c > 127 && k < COUNT_OF(special); k++)
            control |= str_starts((struct str){text.p + i, text.n - i}, special[k]);
        if (control) return false;
        lines |= c == '\n';
        words |= c > ' ';
    }
    return lines && words;
}

static void put_block(const struct blame_field *f, struct str text, struct buf *out)
{
    text_lines_auto struct text_lines lines = text_lines_of(text);
    put_key(f, out);
    buf_printf(out, " |%s%s\n", (unsigned char)text.p[0] <= ' ' ? "2" : "",
               str_ends(text, "\n\n") ? "+"
               : str_ends(text, "\n") ? ""
                                      : "-");
    for (size_t i = 0; i < lines.count; i++)
        buf_printf(out, "%s%.*s\n", lines.items[i].n ? "  " : "", STR_ARGS(lines.items[i]));
}

static void put_piece(const struct blame_field *f, struct mp value, struct buf *out)
{
    if (f->hidden)
        put_yaml(f, FIELD_TEXT(NULL, "***"), out);
    else if (value.type == MP_STR && fits_a_block(value.s))
        put_block(f, value.s, out);
    else
        put_yaml(f, FIELD_VALUE(NULL, value), out);
}

/* ---- the lines of the manifest */

struct layout {
    struct blame *blame;
    struct buf path;
    int indent;
    bool dash; /* Whether the next line starts a list element. */
};

static void add_lines(struct layout *l, struct str yaml)
{
    struct blame *b = l->blame;
    text_lines_auto struct text_lines lines = text_lines_of(yaml);
    struct str path = {arena_text(b->memory, buf_str(&l->path)), l->path.len};
    for (uint32_t i = 0; i < lines.count; i++, l->dash = false) {
        buf_auto struct buf text = BUF_INIT;
        buf_printf(&text, "%*s%.*s", lines.items[i].n ? l->indent : 0, l->dash ? "- " : "",
                   STR_ARGS(lines.items[i]));
        mem_grow(b->lines, b->count, b->cap, 64);
        b->lines[b->count++] =
            (struct blame_line){.text = {arena_text(b->memory, buf_str(&text)), text.len},
                                .path = path,
                                .change = BLAME_OPEN,
                                .at = i};
    }
}

static void lay_out(struct layout *l, struct blame_field *f, struct mp value);

static void lay_out_members(struct layout *l, struct blame_field *f, struct mp value)
{
    members_auto struct members m = members_of(f->view, value);
    struct blame *b = l->blame;
    size_t length = l->path.len;
    f->count = m.all.count;
    f->members = arena_array(b->memory, struct blame_field, f->count + 1);
    for (uint32_t i = 0; i < f->count; i++, l->path.len = length) {
        struct str key = m.all.items[i].key;
        f->members[i] =
            (struct blame_field){.key = {arena_text(b->memory, key), key.n},
                                 .view = members_enter(f->view, f->shape, key, &l->path),
                                 .element = f->shape == MEMBERS_OF_LIST};
        f->members[i].hidden = b->hides && b->hides(buf_str(&l->path));
        lay_out(l, &f->members[i], m.all.items[i].value);
    }
}

static void lay_out(struct layout *l, struct blame_field *f, struct mp value)
{
    buf_auto struct buf yaml = BUF_INIT;
    f->first = l->blame->count;
    f->shape = members_shape(f->view, value);
    if (f->shape && !value.count) f->shape = MEMBERS_NONE;
    if (!f->shape)
        put_piece(f, value, &yaml);
    else if (!f->element)
        put_key(f, &yaml);
    add_lines(l, buf_str(&yaml));
    if (f->shape) {
        int deeper = f->shape == MEMBERS_OF_MAP ? 2 : 0;
        l->dash = f->element;
        l->indent += deeper;
        lay_out_members(l, f, value);
        l->indent -= deeper;
    }
    f->end = l->blame->count;
}

void blame_begin(struct blame *b, const struct type *type, struct mp manifest,
                 bool (*hides)(struct str path))
{
    struct layout l = {.blame = b};
    *b = (struct blame){.hides = hides, .memory = arena_new()};
    b->root = arena_new_of(b->memory, struct blame_field);
    *b->root = (struct blame_field){.view = members_root(type), .shape = MEMBERS_OF_MAP};
    lay_out_members(&l, b->root, manifest);
    b->open = b->root->end = b->count;
    mp_put(&b->oldest, manifest);
    buf_free(&l.path);
}

/* ---- stepping back through versions */

static void settle(struct blame *b, struct blame_line *line, uint32_t change)
{
    if (line->change != BLAME_OPEN) return;
    line->change = change;
    b->open--;
}

static bool has_open_lines(const struct blame *b, const struct blame_field *f)
{
    for (size_t i = f->first; i < f->end; i++)
        if (b->lines[i].change == BLAME_OPEN) return true;
    return false;
}

static void step_by_lines(struct blame *b, const struct blame_field *f, struct mp newer,
                          struct mp older, uint32_t change)
{
    buf_auto struct buf new_text = BUF_INIT, old_text = BUF_INIT;
    put_piece(f, newer, &new_text);
    put_piece(f, older, &old_text);
    text_lines_auto struct text_lines new = text_lines_of(buf_str(&new_text)),
                                      old = text_lines_of(buf_str(&old_text));
    mem_auto uint32_t *was_at = text_lines_match(&old, &new);
    for (struct blame_line *line = &b->lines[f->first]; line < &b->lines[f->end]; line++) {
        line->at = line->at < new.count ? was_at[line->at] : LINE_IS_NEW;
        if (line->at == LINE_IS_NEW) settle(b, line, change);
    }
}

static void step_field(struct blame *b, const struct blame_field *f, struct mp newer,
                       struct mp older, uint32_t change)
{
    if ((older.type != MP_END && str_eq(newer.raw, older.raw)) || !has_open_lines(b, f)) return;
    if (f->shape && members_shape(f->view, older) == f->shape) {
        members_auto struct members new = members_of(f->view, newer),
                                    old = members_of(f->view, older);
        for (const struct blame_field *m = f->members; m < f->members + f->count; m++)
            step_field(b, m, lookup_value(&new.all, m->key), lookup_value(&old.all, m->key),
                       change);
    } else if (!f->shape && older.type != MP_END && f->end - f->first > 1) {
        step_by_lines(b, f, newer, older, change);
    } else if (!values_same(newer, older)) {
        for (size_t i = f->first; i < f->end; i++) settle(b, &b->lines[i], change);
    }
}

bool blame_step(struct blame *b, struct mp older, uint32_t change)
{
    size_t open = b->open;
    step_field(b, b->root, mp_read_buf(&b->oldest), older, change);
    buf_clear(&b->oldest);
    if (older.type != MP_END) mp_put(&b->oldest, older);
    return b->open < open;
}

/* ---- field managers */

struct blame_owner {
    struct str name, time;
    uint32_t change;
    bool *claimed; /* It says for each line whether an earlier entry owns it. */
};

static void note_owner(struct blame *b, size_t first, size_t end, const struct blame_owner *o)
{
    for (size_t i = first; i < end; i++) {
        if (b->lines[i].change != o->change) continue;
        b->lines[i].manager = o->claimed[i] ? (struct str){0} : o->name;
        b->lines[i].manager_time = o->claimed[i] ? (struct str){0} : o->time;
        o->claimed[i] = true;
    }
}

static void note_owned(struct blame *b, const struct blame_field *f, struct mp value,
                       const struct fieldset *set, const struct blame_owner *o)
{
    if (members_shape(f->view, value) != f->shape) return;
    members_auto struct members all = members_of(f->view, value);
    for (uint32_t i = 0; i < f->count; i++) {
        const struct blame_field *m = &f->members[i];
        struct mp member = lookup_value(&all.all, m->key);
        if (member.type == MP_END) continue;
        const struct fieldset_node *node =
            fieldset_find(set, m->element ? view_element_step(b->memory, f->view, member)
                                          : (struct step){STEP_FIELD, m->key});
        if (!node) continue;
        if (!node->children.count) note_owner(b, m->first, m->end, o);
        if (!node->children.count || !m->count) continue;
        if (node->marks) note_owner(b, m->first, m->members[0].first, o);
        note_owned(b, m, member, &node->children, o);
    }
}

void blame_note_managers(struct blame *b, struct mp version, struct mp entries, uint32_t change)
{
    mem_auto bool *claimed = mem_zalloc((b->count + 1) * sizeof *claimed);
    if (entries.type != MP_ARRAY) return;
    entries = mp_read(arena_text(b->memory, entries.raw), entries.raw.n);
    mp_each(it, entries) {
        struct blame_owner o = {mp_str(mp_get(it.value, "manager")),
                                mp_str(mp_get(it.value, "time")), change, claimed};
        struct fieldset set = {0};
        /* The API server makes up these managers for fields whose writers it does not know. */
        if (str_is(o.name, "before-first-apply") || str_is(o.name, "ancient-changes"))
            o.name = o.time = (struct str){0};
        if (!fieldset_read(b->memory, mp_get(it.value, "fieldsV1"), &set, NULL))
            note_owned(b, b->root, version, &set, &o);
    }
}

void blame_free(struct blame *b)
{
    mem_free(b->lines);
    buf_free(&b->oldest);
    arena_free(b->memory);
    *b = (struct blame){0};
}
