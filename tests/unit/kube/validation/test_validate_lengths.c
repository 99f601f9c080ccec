/* The time for a document must grow linearly with the length of its lists: a thread serves many
 * clients, and one document must not block it. The test compares times instead of limiting them: an
 * eighth of a list takes about an eighth of the time. If each item were compared with all others, it
 * would take a 64th. */
#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

#include <time.h>

#ifdef __has_feature
#define SANITIZED (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define SANITIZED false
#endif

#define MEASURABLE_S 0.1 /* shorter times vary too much to be compared */
enum { ITEMS = 5000, PART = 8, GROWTH_MAX = 3 * PART, STEPS_MAX = 24, TYPES_MAX = 4096, TEXT = 32 };
enum { SAMPLES = 5 };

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

static double seconds_for(const struct list_path *w, uint32_t items)
{
    struct buf doc buf_auto = BUF_INIT, pruned buf_auto = BUF_INIT, whole buf_auto = BUF_INIT;
    struct causes causes = {0};
    struct error err = {0};
    put_way(w, 0, items, &doc);
    clock_t begin = clock();
    if (!schema_prune(w->kind->versions[0].type, doc_mp(&doc), &pruned, NULL, &err)) {
        defaults_apply(w->kind, doc_mp(&pruned), &whole);
        validate_document(w->kind, doc_mp(&whole), (struct mp){0}, NULL, &causes);
        validate_document(w->kind, doc_mp(&whole), doc_mp(&whole), NULL, &causes);
    }
    double s = (double)(clock() - begin) / CLOCKS_PER_SEC;
    if (err.text[0]) fail_msg("%s: %s", w->steps[w->count - 1]->name, err.text);
    causes_free(&causes);
    return s;
}

/* Only the release build compares CPU times, because sanitizers distort them. A sanitized build
 * validates a shorter list once, to find memory errors. */
static void look_at_list(const struct list_path *w)
{
    if (SANITIZED) {
        seconds_for(w, ITEMS / PART);
        return;
    }
    double whole = seconds_for(w, ITEMS);
    if (whole < MEASURABLE_S) return;
    double part = seconds_for(w, ITEMS / PART);
    /* Other programs can inflate a measurement of CPU time, but cannot lower it. So the test takes
     * the shortest of several samples, and stops at the first one that is within the limit. */
    for (int i = 1; i < SAMPLES && whole > part * GROWTH_MAX; i++) {
        double again = seconds_for(w, ITEMS);
        if (again < whole) whole = again;
    }
    if (whole > part * GROWTH_MAX)
        fail_msg("%d %s of %s take %g s, an eighth of them %g s", ITEMS,
                 w->steps[w->count - 1]->name, w->kind->key, whole, part);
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

static void the_time_grows_linearly_with_a_list(void **state)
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
        cmocka_unit_test(the_time_grows_linearly_with_a_list),
    };
    schema_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
