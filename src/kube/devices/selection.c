#include "kube/devices/selection.h"

#include "kube/devices/expression.h"

enum { PROGRAMS_MAX = 256, SELECTED_DEVICES_MAX = 8192, COMPILE_STEPS_PER_BYTE = 20 };

struct compiled_selector {
    struct cel_program *program; /* This is NULL if an earlier version stored an invalid one. */
    struct error error;
};

static void compiled_release(void *value)
{
    cel_program_free(((struct compiled_selector *)value)->program);
}

static void selected_release(void *value)
{
    mem_free(((struct device_selected *)value)->error);
}

void device_selection_init(struct device_selection *s)
{
    device_cache_init(&s->programs, PROGRAMS_MAX * sizeof(struct compiled_selector),
                      compiled_release);
    device_cache_init(&s->devices, SELECTED_DEVICES_MAX * sizeof(struct device_selected),
                      selected_release);
    device_cache_init(&s->slices, SELECTED_SLICES_MAX * sizeof(struct slice_selected), NULL);
}

void device_selection_free(struct device_selection *s)
{
    device_cache_free(&s->programs);
    device_cache_free(&s->devices);
    device_cache_free(&s->slices);
}

static const struct compiled_selector *selector_compile(struct device_selection *s, struct str text)
{
    struct digest key = device_cache_key("expression", text);
    struct compiled_selector *c = device_cache_find(&s->programs, &key);
    s->steps += text.n / 8;
    if (c) return c;
    c = device_cache_add(&s->programs, &key, sizeof *c);
    s->steps += COMPILE_STEPS_PER_BYTE * text.n;
    if (device_expression_compile(text, false, &c->program, &c->error)) c->program = NULL;
    return c;
}

/* Returns the first line of an error. It may have been cut within a character, and it goes into a pod's status. */
static char *selector_error(const struct error *err)
{
    struct str line = {err->text, strcspn(err->text, "\n")};
    while (!str_is_utf8(line)) line.n--;
    return mem_strndup(line.p, line.n);
}

static void selector_evaluate(struct device_selection *s, struct mp selector,
                              const struct device *d, struct device_selected *result)
{
    const struct compiled_selector *c =
        selector_compile(s, mp_str(mp_path(selector, "cel.expression")));
    struct error err = {0};
    bool matches = false;
    if (!c->program)
        result->error = selector_error(&c->error);
    else if (device_expression_matches(c->program, d->slice->driver, d->spec, &matches, &s->steps,
                                       &err))
        result->error = selector_error(&err);
    result->passed += matches;
    result->is_rejected = !matches;
}

static void *selection_entry(struct device_cache *cache, struct digest key, const struct digest *of,
                             size_t size)
{
    digest_add(&key, of);
    void *value = device_cache_find(cache, &key);
    return value ? value : device_cache_add(cache, &key, size);
}

const struct device_selected *device_selection_of_device(struct device_selection *s,
                                                         const struct device_selectors *selectors,
                                                         const struct device *d)
{
    struct device_selected *r = selection_entry(&s->devices, selectors->key, &d->shape, sizeof *r);
    uint32_t of_class = mp_items(selectors->of_class).left;
    uint32_t count = of_class + mp_items(selectors->of_request).left;
    while (!r->is_rejected && r->passed < count) {
        if (s->steps >= s->steps_max) return NULL;
        struct mp next = r->passed < of_class ? mp_at(selectors->of_class, r->passed)
                                              : mp_at(selectors->of_request, r->passed - of_class);
        selector_evaluate(s, next, d, r);
    }
    return r;
}

const struct slice_selected *device_selection_of_slice(struct device_selection *s,
                                                       const struct device_selectors *selectors,
                                                       const struct device_slice *slice)
{
    struct slice_selected *r =
        selection_entry(&s->slices, selectors->key, &slice->shapes, sizeof *r);
    for (; r->done < slice->count; r->done++) {
        if (s->steps >= s->steps_max) return NULL;
        const struct device_selected *one =
            device_selection_of_device(s, selectors, &slice->devices[r->done]);
        if (!one) return NULL;
        s->steps += 10;
        if (!one->is_rejected) r->matching |= device_set_of(r->done);
        if (one->error) r->failing |= device_set_of(r->done);
    }
    return r;
}
