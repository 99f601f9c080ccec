/* Input: a workload file, which is also used as a template. Every rejection has a message, a plan is consistent, and
 * every object that a template produces stays valid msgpack when it is adapted. */
#include "bench/workload/workload_devices.h"
#include "bench/workload/workload_objects.h"
#include "proto/schema/schema.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { WORKLOADS_CHECKED = 4, STEPS_CHECKED = 4 };

static void check_template(const struct go_template *t, const struct plan_step *step)
{
    buf_auto struct buf objects = BUF_INIT;
    struct error err = {0};
    if (workload_objects_expand(t, step, NULL, 7, &objects, &err)) {
        assert(err.text[0]);
        return;
    }
    assert(mp_valid(objects.data, objects.len));
    for (struct mp_iter it = mp_items(mp_read_buf(&objects)); mp_iter_next(&it);) {
        buf_auto struct buf object = BUF_INIT, classes = BUF_INIT, name = BUF_INIT;
        mp_put(&object, it.value);
        workload_object_name(it.value, 1, &name);
        workload_upgrade_device_api(&object);
        workload_adapt_pod(&object, (struct pod_adaptation){.confined = true, .updated = true},
                           &classes);
        workload_adapt_node(&object, step, 7, STR("node"));
        assert(mp_valid(object.data, object.len));
        assert(!classes.len || mp_valid(classes.data, classes.len));
    }
}

static void check_plan(struct arena *arena, const struct workload *w)
{
    struct workload_plan plan;
    struct error err = {0};
    workload_has_labels(w, "performance,-short");
    if (workload_plan(arena, w, &(struct plan_options){.topic = "misc"}, &plan, &err)) {
        assert(err.text[0]);
        return;
    }
    const struct go_template *node;
    int rc =
        go_template_parse(arena, STR("{apiVersion: v1, kind: Node, x: '{{.x}}'}"), &node, NULL);
    assert(!rc && plan.step_count && plan.threshold.value >= 0);
    for (size_t i = 0; i < plan.step_count; i++) {
        const struct plan_step *step = &plan.steps[i];
        assert(step->index == i && step->opcode != STEP_CREATE_POD_SETS);
        assert(step->ns || step->opcode != STEP_CREATE_PODS);
        if (i < STEPS_CHECKED) check_template(node, step);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size};
    struct arena *arena = arena_new();
    struct workload *w = NULL;
    const struct go_template *t;
    struct error err = {0};
    if (workload_file_parse(arena, "file", text, &w, &err)) assert(err.text[0]);
    for (int i = 0; w && i < WORKLOADS_CHECKED; w = w->next, i++) check_plan(arena, w);
    if (!go_template_parse(arena, text, &t, &err))
        check_template(t, &(struct plan_step){.opcode = STEP_CREATE_ANY, .count = 9});
    arena_free(arena);
    return 0;
}
