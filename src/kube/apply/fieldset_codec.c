/* Reads and writes FieldsV1, such as {"f:spec":{"f:containers":{"k:{\"name\":\"a\"}":{".":{},"f:image":{}}}}}. An empty
 * object is a member of the set. An object with entries is a member only if it has the key ".". */
#include "base/mem.h"
#include "kube/apply/fieldset.h"
#include "proto/codec/json.h"

static int codec_refuse(struct str key, struct error *err)
{
    return error_set(err, E_INVALID, "\"%.*s\" is not a path element of FieldsV1",
                     (int)(key.n < 100 ? key.n : 100), key.p ? key.p : "");
}

static int codec_read_key(struct arena *a, struct mp fields, struct step *out)
{
    struct step_field *list = mem_alloc((fields.count + 1) * sizeof *list);
    uint32_t count = 0;
    mp_each(it, fields) list[count++] = (struct step_field){it.key, it.value};
    *out = step_of_key(a, list, count);
    mem_free(list);
    return 0;
}

static int codec_read_index(struct arena *a, struct mp v, struct step *out)
{
    int64_t index = mp_i64(v, -1);
    if (index < 0 || index > INT32_MAX) return E_INVALID;
    *out = step_of_index(a, (uint32_t)index);
    return 0;
}

static bool codec_take_char(struct str *s, char c)
{
    if (!s->n || *s->p != c) return false;
    *s = (struct str){s->p + 1, s->n - 1};
    return true;
}

/* Reads a JSON string of ASCII characters that json_write does not escape. */
static bool codec_take_plain_text(struct str *s, struct str *text)
{
    size_t n = 0;
    if (!codec_take_char(s, '"')) return false;
    for (; n < s->n && s->p[n] != '"'; n++) {
        char c = s->p[n];
        if (c < ' ' || c > '~' || c == '\\' || c == '<' || c == '>' || c == '&') return false;
    }
    *text = (struct str){s->p, n};
    *s = (struct str){s->p + n, s->n - n};
    return codec_take_char(s, '"');
}

/* Reads a plain string or a small positive integer. */
static bool codec_take_plain_value(struct str *s)
{
    enum { DIGITS_MAX = 15 };
    size_t n = 0;
    if (!s->n || *s->p < '1' || *s->p > '9') return codec_take_plain_text(s, &(struct str){0});
    while (n < s->n && n < DIGITS_MAX && s->p[n] >= '0' && s->p[n] <= '9') n++;
    *s = (struct str){s->p + n, s->n - n};
    return true;
}

/* Recognizes the usual steps that are already in canonical form, which then need no JSON parser. */
static bool codec_is_plain(char kind, struct str s)
{
    struct str last = STR(""), name;
    if (kind == STEP_VALUE) return codec_take_plain_value(&s) && !s.n;
    if (kind != STEP_KEY || !codec_take_char(&s, '{')) return false;
    do {
        if (!codec_take_plain_text(&s, &name) || str_cmp(last, name) >= 0 ||
            !codec_take_char(&s, ':') || !codec_take_plain_value(&s))
            return false;
        last = name;
    } while (codec_take_char(&s, ','));
    return codec_take_char(&s, '}') && !s.n;
}

/* Keys and values are normalized, so that equal ones have identical text however the client formatted them. */
int step_read(struct arena *a, struct str key, struct step *out, struct error *err)
{
    int rc = E_INVALID;
    if (key.n < 2 || key.p[1] != ':') return codec_refuse(key, err);
    struct str text = {key.p + 2, key.n - 2};
    if (key.p[0] == STEP_FIELD || codec_is_plain(key.p[0], text)) {
        *out = (struct step){(enum step_kind)key.p[0], text};
        return 0;
    }
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(text.p, text.n, &packed, NULL)) return codec_refuse(key, err);
    struct mp v = mp_read_buf(&packed);
    if (key.p[0] == STEP_KEY && v.type == MP_MAP) rc = codec_read_key(a, v, out);
    if (key.p[0] == STEP_INDEX) rc = codec_read_index(a, v, out);
    if (key.p[0] == STEP_VALUE) {
        *out = step_of_value(a, v);
        rc = 0;
    }
    return rc ? codec_refuse(key, err) : 0;
}

static int codec_read(struct arena *a, struct mp fields, struct fieldset *out, bool *itself,
                      struct error *err)
{
    if (fields.type != MP_MAP)
        return error_set(err, E_INVALID, "FieldsV1 must contain only objects");
    *itself = fields.count == 0;
    fieldset_reserve(a, out, fields.count);
    mp_each(it, fields) {
        struct step step = {0};
        struct fieldset children = {0};
        bool member = false;
        if (str_is(it.key, ".")) {
            *itself = true;
            continue;
        }
        int rc = step_read(a, it.key, &step, err);
        if (!rc) rc = codec_read(a, it.value, &children, &member, err);
        if (rc) return rc;
        struct fieldset_node *node = fieldset_add(a, out, step);
        node->marks = member ? FIELDSET_MEMBER : 0;
        node->children = children;
    }
    return 0;
}

int fieldset_read(struct arena *a, struct mp fields, struct fieldset *out, struct error *err)
{
    struct fieldset s = {0};
    bool whole;
    int rc = codec_read(a, fields, &s, &whole, err);
    if (rc) return rc;
    fieldset_finish(a, &s);
    *out = s;
    return 0;
}

static void codec_write(const struct fieldset *s, bool itself, struct buf *out)
{
    mp_put_map(out, s->count + itself);
    if (itself) {
        mp_put_z(out, ".");
        mp_put_map(out, 0);
    }
    for (uint32_t i = 0; i < s->count; i++) {
        const struct fieldset_node *node = &s->nodes[i];
        step_write(node->step, out);
        if (node->unparsed)
            mp_put_raw(out, *node->unparsed);
        else
            codec_write(&node->children, node->marks && node->children.count, out);
    }
}

void fieldset_write(const struct fieldset *s, struct buf *out)
{
    codec_write(s, false, out);
}

static void codec_each(const struct fieldset *s, struct buf *path, fieldset_visit_fn *visit,
                       void *ctx)
{
    size_t before = path->len;
    for (uint32_t i = 0; i < s->count; i++) {
        step_format(s->nodes[i].step, path);
        if (s->nodes[i].marks) visit(ctx, buf_str(path));
        path->len = before;
    }
    for (uint32_t i = 0; i < s->count; i++) {
        step_format(s->nodes[i].step, path);
        codec_each(&s->nodes[i].children, path, visit, ctx);
        path->len = before;
    }
}

void fieldset_each(const struct fieldset *s, fieldset_visit_fn *visit, void *ctx)
{
    buf_auto struct buf path = BUF_INIT;
    codec_each(s, &path, visit, ctx);
}
