/* A log with known content, for tests of replays. */
#pragma once

#include "store/scratch.h"

#include "proto/log/event.h"

/* Appends entry `index`, whose only event has this revision too and is about the ConfigMap m`number`. */
static void append_change(struct scratch *t, uint64_t index, enum event_type type, unsigned number)
{
    struct entry_writer w = {0};
    buf_auto struct buf body = BUF_INIT, entry = BUF_INIT;
    mem_auto char *name = mem_printf("m%u", number);
    int64_t time_ms = 1000 + (int64_t)index;
    mp_put_map(&body, 1);
    mp_put_z(&body, "metadata");
    mp_put_map(&body, 0);
    struct event e = {.type = type,
                      .kind = kind_configmap,
                      .ns = STR("default"),
                      .name = str_of(name),
                      .body = doc_from_buf(&body)};
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    entry_event(&w, &e);
    entry_finish(&w, time_ms, index, &entry);
    entry_free(&w);
    doc_unref(e.body);
    struct record record = {.index = index,
                            .term = 1,
                            .type = 1,
                            .first_revision = index,
                            .time_ms = time_ms,
                            .payload = {entry.data, entry.len}};
    assert_ok(t, store_append(t->store, &record, 1, &t->err));
}

/* A log of `n` entries, each of which creates a ConfigMap. */
static void write_log(struct scratch *t, unsigned n)
{
    static const struct store_identity identity = {
        .cluster = "5f0e2c0a-0000-4000-8000-000000000001", .server_id = 1};
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    for (unsigned i = 1; i <= n; i++) append_change(t, i, EVENT_CREATED, i);
}
