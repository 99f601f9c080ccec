/* Documents for the tests of this folder: written as YAML, or a random pod that changes one field at a time. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/schema/schema.h"

/* NULL: no document. */
static inline struct mp parse(const char *yaml, struct buf *packed)
{
    struct error err = {0};
    buf_clear(packed);
    if (yaml && yaml_parse(yaml, strlen(yaml), packed, &err)) fail_msg("%s: %s", yaml, err.text);
    return mp_read_buf(packed);
}

static inline const struct type *pod_type(void)
{
    return type_by_name("core.v1.Pod");
}

static inline void seed_random(void)
{
    const char *text = getenv("SEED");
    unsigned seed = text ? (unsigned)atoi(text) : 1;
    printf("seed %u\n", seed);
    srand(seed);
}

/* Labels, the image of a container, and its variables. 0: the field is missing. */
enum { LABELS = 3, VARIABLES = 3, SLOTS = LABELS + 1 + VARIABLES, IMAGE = LABELS };
struct pod_model {
    int values[SLOTS];
};

static inline int random_value(int slot)
{
    return slot == IMAGE ? 1 + rand() % 3 : rand() % 3;
}

static inline struct mp pod_document(const struct pod_model *m, struct buf *packed)
{
    buf_auto struct buf labels = BUF_INIT, env = BUF_INIT, yaml = BUF_INIT;
    for (int i = 0; i < SLOTS; i++) {
        if (m->values[i] && i < IMAGE) buf_printf(&labels, "l%d: v%d, ", i, m->values[i]);
        if (m->values[i] && i > IMAGE)
            buf_printf(&env, "{name: e%d, value: v%d}, ", i, m->values[i]);
    }
    buf_puts(&yaml, "{metadata: {name: p");
    if (labels.len) buf_printf(&yaml, ", labels: {%s}", labels.data);
    buf_printf(&yaml, "}, spec: {containers: [{name: c, image: v%d", m->values[IMAGE]);
    if (env.len) buf_printf(&yaml, ", env: [%s]", env.data);
    buf_puts(&yaml, "}]}}");
    return parse(yaml.data, packed);
}

static inline void slot_path(int slot, char path[80])
{
    if (slot < IMAGE)
        snprintf(path, 80, "metadata.labels.l%d", slot);
    else if (slot == IMAGE)
        snprintf(path, 80, "spec.containers[name=c].image");
    else
        snprintf(path, 80, "spec.containers[name=c].env[name=e%d].value", slot);
}
