/* Fills an inventory and allocates from it. Documents are JSON with ' for ", and with ` for the quotes of CEL. */
#pragma once

#include "kube/devices/allocate.h"
#include "proto/document_helper.h"

struct fixture {
    struct device_inventory *inv;
    struct object *node;
    struct device_outcome outcome;
    struct buf allocations[4];
    struct buf text; /* Either "request=device" for each result, or the explanation. */
    struct buf changes;
    unsigned calls;
    uint64_t longest; /* The steps of the longest call. */
};

static inline struct doc *body_with(const char *field, const char *content)
{
    mem_auto char *json = mem_printf("{'%s':{%s}}", field, content);
    buf_auto struct buf bytes = BUF_INIT;
    for (char *p = json; *p; p++) *p = *p == '\'' ? '"' : *p == '`' ? '\'' : *p;
    if (json_parse(json, strlen(json), &bytes, NULL)) fail_msg("%s", json);
    return doc_from_buf(&bytes);
}

static inline void put_slice(struct fixture *f, const char *name, const char *spec)
{
    doc_auto struct doc *body = spec ? body_with("spec", spec) : NULL;
    device_inventory_set_slice(f->inv, str_of(name), body);
}

static inline void put_class(struct fixture *f, const char *name, const char *spec)
{
    doc_auto struct doc *body = spec ? body_with("spec", spec) : NULL;
    device_inventory_set_class(f->inv, str_of(name), body);
}

static inline void use_node(struct fixture *f, const char *name, const char *metadata)
{
    if (f->node) object_unref(f->node);
    f->node =
        object_new(ident_new(kind_node, NULL, str_of(name)), body_with("metadata", metadata), NULL);
}

static inline void note_change(void *ctx, istr node, bool may_help)
{
    buf_printf(ctx, "%s%c", node ? node : "*", may_help ? '+' : '-');
}

/* Starts with the node "n", and the class "c" of all devices. */
static inline int fixture_setup(void **state)
{
    struct fixture *f = *state = mem_new(struct fixture);
    f->inv = device_inventory_new(note_change, &f->changes);
    use_node(f, "n", "");
    put_class(f, "c", "");
    return 0;
}

static inline int fixture_teardown(void **state)
{
    struct fixture *f = *state;
    device_inventory_free(f->inv);
    object_unref(f->node);
    for (size_t i = 0; i < COUNT_OF(f->allocations); i++) buf_free(&f->allocations[i]);
    buf_free(&f->text);
    buf_free(&f->changes);
    mem_free(f);
    return 0;
}

static inline void note_allocation(struct fixture *f, uint32_t claim)
{
    struct buf *out = &f->allocations[claim];
    buf_clear(out);
    device_allocation_write(f->inv, claim, &(struct uid){{(unsigned char)claim}}, 0, out);
    assert_true(mp_valid(out->data, out->len));
    for (struct mp_iter it = mp_items(mp_path(doc_mp(out), "devices.results")); mp_iter_next(&it);)
        buf_printf(&f->text, "%s%.*s=%.*s", f->text.len ? " " : "",
                   STR_ARGS(mp_get(it.value, "request").s), STR_ARGS(mp_get(it.value, "device").s));
}

/* Each claim is the content of its spec.devices. */
static inline const char *allocate_all(struct fixture *f, const char *const *claims, uint32_t count)
{
    struct doc *docs[COUNT_OF(f->allocations)] = {0};
    struct mp specs[COUNT_OF(f->allocations)] = {0};
    for (uint32_t i = 0; i < count; i++)
        specs[i] = doc_root(docs[i] = body_with("devices", claims[i]));
    struct device_demand *demand = device_demand_new(specs, count);
    for (uint32_t i = 0; i < count; i++) doc_unref(docs[i]);
    f->longest = f->calls = 0;
    do {
        uint64_t before = device_inventory_steps(f->inv);
        f->outcome = device_allocate(f->inv, demand, f->node);
        uint64_t steps = device_inventory_steps(f->inv) - before;
        if (steps > f->longest) f->longest = steps;
        assert_true(++f->calls < 1000);
    } while (f->outcome.verdict == DEVICES_UNFINISHED);
    buf_clear(&f->text);
    buf_puts(&f->text, "");
    device_allocation_explain(f->inv, &f->text);
    for (uint32_t i = 0; f->outcome.verdict == DEVICES_FIT && i < count; i++) note_allocation(f, i);
    device_demand_free(demand);
    return f->text.data;
}

static inline const char *allocate(struct fixture *f, const char *claim)
{
    return allocate_all(f, &claim, 1);
}

/* Appends a comma, unless a list or map has just begun. */
static inline void separate(struct buf *b)
{
    if (b->len && !strchr("[{", b->data[b->len - 1])) buf_putc(b, ',');
}

#define FIXTURE_TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
#define POOL(name, generation, size)                                                               \
    "'driver':'d','pool':{'name':'" name "','generation':" #generation                             \
    ",'resourceSliceCount':" #size "},"
#define ON_NODE        "'nodeName':'n',"
#define SELECTOR(text) "'selectors':[{'cel':{'expression':'" text "'}}]"
