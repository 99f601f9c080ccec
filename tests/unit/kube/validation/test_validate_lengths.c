/* The work for a document must grow linearly with the length of its lists: a thread serves many clients, and one
 * document must not block it. An eighth of a list is about an eighth of the work. If each item were compared with all
 * others, it would be a 64th. */
#include "base/work.h"
#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

#ifdef __has_feature
#define SANITIZED (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define SANITIZED false
#endif

/* Sanitizers look for memory errors, which a short list shows as well as a long one. */
enum {
    ITEMS = SANITIZED ? 400 : 4000,
    PART = 8,
    GROWTH_MAX = 2 * PART,
    STEPS_MAX = 24,
    TYPES_MAX = 4096,
    TEXT = 32
};

/* A list in the objects of a kind: the fields on the way to it. */
struct list_path {
    const struct kind *kind;
    const struct field *steps[STEPS_MAX];
    unsigned count;
};

static const struct type *seen[TYPES_MAX];
static unsigned seen_count;

static void put_scalar(enum scalar scalar, unsigned i, struct buf *out)
{
    char text[TEXT];
    snprintf(text, sizeof text, "v%u", i);
    if (scalar == SCALAR_BOOL)
        mp_put_bool(out, true);
    else if (scalar == SCALAR_INT32 || scalar == SCALAR_INT64 || scalar == SCALAR_DOUBLE)
        mp_put_int(out, i + 1);
    else if (scalar == SCALAR_TIME || scalar == SCALAR_MICROTIME)
        mp_put_z(out, "2020-01-01T00:00:00Z");
    else if (scalar == SCALAR_BYTES)
        mp_put_z(out, "YWJj");
    else
        mp_put_z(out, scalar == SCALAR_QUANTITY ? "1" : text);
}

/* An object with all its scalar fields, whose values differ between the items of a list. */
static void put_item(const struct field *f, unsigned i, struct buf *out)
{
    if (!f->type) {
        put_scalar(f->scalar, i, out);
        return;
    }
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    for (unsigned k = 0; k < f->type->field_count; k++) {
        const struct field *inner = &f->type->fields[k];
        if (inner->shape != SHAPE_SCALAR || inner->scalar == SCALAR_ANY) continue;
        mp_put_z(out, inner->name);
        put_scalar(inner->scalar, i, out);
        count++;
    }
    mp_end_map(out, mark, count);
}

static void put_way(const struct list_path *w, unsigned at, uint32_t items, struct buf *out)
{
    const struct field *f = w->steps[at];
    bool last = at + 1 == w->count;
    uint32_t count = last ? items : 1;
    char key[TEXT];
    mp_put_map(out, 1);
    mp_put_z(out, f->name);
    if (f->shape == SHAPE_LIST) mp_put_array(out, count);
    if (f->shape == SHAPE_MAP) mp_put_map(out, count);
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "k%u", i);
        if (f->shape == SHAPE_MAP) mp_put_z(out, key);
        if (last)
            put_item(f, i, out);
        else
            put_way(w, at + 1, items, out);
    }
}

static uint64_t work_for(const struct list_path *w, uint32_t items)
{
    struct buf doc buf_auto = BUF_INIT, pruned buf_auto = BUF_INIT, whole buf_auto = BUF_INIT;
    struct causes causes = {0};
    struct error err = {0};
    put_way(w, 0, items, &doc);
    uint64_t begin = work_done();
    if (!schema_prune(w->kind->versions[0].type, doc_mp(&doc), &pruned, NULL, &err)) {
        defaults_apply(w->kind, doc_mp(&pruned), &whole);
        validate_document(w->kind, doc_mp(&whole), (struct mp){0}, NULL, &causes);
        validate_document(w->kind, doc_mp(&whole), doc_mp(&whole), NULL, &causes);
    }
    uint64_t work = work_done() - begin;
    if (err.text[0]) fail_msg("%s: %s", w->steps[w->count - 1]->name, err.text);
    causes_free(&causes);
    return work;
}

static void look_at_list(const struct list_path *w)
{
    uint64_t whole = work_for(w, ITEMS), part = work_for(w, ITEMS / PART);
    if (whole > part * GROWTH_MAX)
        fail_msg("%d %s of %s are %.0f times the work of an eighth of them", ITEMS,
                 w->steps[w->count - 1]->name, w->kind->key, (double)whole / (double)part);
}

static void look_below(struct list_path *w, const struct type *type)
{
    for (unsigned i = 0; i < seen_count; i++)
        if (seen[i] == type) return;
    assert_true(seen_count < TYPES_MAX);
    seen[seen_count++] = type;
    for (unsigned i = 0; i < type->field_count && w->count < STEPS_MAX; i++) {
        const struct field *f = &type->fields[i];
        w->steps[w->count++] = f;
        if (f->shape == SHAPE_LIST || f->shape == SHAPE_MAP) look_at_list(w);
        if (f->type) look_below(w, f->type);
        w->count--;
    }
}

static void the_work_grows_linearly_with_a_list(void **state)
{
    (void)state;
    for (unsigned i = 0; i < kind_count(); i++) {
        struct list_path w = {.kind = kind_at(i)};
        if (!w.kind->custom) look_below(&w, w.kind->versions[0].type);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_work_grows_linearly_with_a_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
