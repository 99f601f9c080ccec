/* A pod for tests of what its node makes of it. Objects are written as JSON with single quotes. */
#pragma once

#include "base/arena.h"
#include "node/pod/pod_env.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* The value lives in the arena. */
static inline struct mp json_of(struct arena *arena, const char *text)
{
    struct buf buf_auto doc = BUF_INIT;
    struct error err = {0};
    char *quoted = arena_text(arena, str_of(text));
    for (char *p = quoted; *p; p++)
        if (*p == '\'') *p = '"';
    if (json_parse(quoted, strlen(quoted), &doc, &err) < 0) fail_msg("%s: %s", quoted, err.text);
    return mp_read(arena_text(arena, (struct str){doc.data, doc.len}), doc.len);
}

static inline struct pod_context pod_of(struct arena *arena, const char *body)
{
    return (struct pod_context){
        .body = json_of(arena, body),
        .services = json_of(arena, "[]"),
        .ns = STR("shop"),
        .name = STR("web"),
        .uid = STR("11111111-2222-3333-4444-555555555555"),
        .node = "n1",
        .host_ip = "192.0.2.1",
        .pod_ip = "10.0.0.9",
        .allocatable = {.cpu_milli = 4000, .memory = (int64_t)8 << 30, .storage = 1000},
    };
}
