/* However readers stop, resume and begin anew, they end with the same records as a reader who gets
 * everything at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/network/record_index.h"
#include "base/mem.h"
#include "kube/network/network_record.h"

#include <stdio.h>

enum { PODS = 12, STEPS = 4000, READERS = 3 };

/* Pods are told while they have an address. */
struct pod {
    struct ident *id;
    struct object *now; /* NULL: it does not exist */
};
struct event {
    unsigned pod;
    uint64_t revision;
};
struct reader {
    struct record_reader place;
    uint64_t complete; /* the last revision up to which it had everything; 0: never */
    struct buf records[PODS];
};
struct fixture {
    struct record_index index;
    struct pod pods[PODS];
    struct event log[STEPS];
    unsigned log_count;
    uint64_t revision;
    struct reader readers[READERS];
    unsigned random;
};

static unsigned draw(struct fixture *s, unsigned below)
{
    s->random = s->random * 1103515245 + 12345;
    return (s->random >> 16) % below;
}

static struct object *make_pod(struct ident *id, unsigned label, bool has_address,
                               uint64_t revision)
{
    buf_auto struct buf body = BUF_INIT, status = BUF_INIT;
    mp_put_map(&body, 1);
    mp_put_z(&body, "metadata");
    mp_put_map(&body, 1);
    mp_put_z(&body, "labels");
    mp_put_map(&body, 1);
    mp_put_z(&body, "n");
    mp_put_uint(&body, label);
    mp_put_map(&status, has_address);
    if (has_address) {
        mp_put_z(&status, "podIPs");
        mp_put_array(&status, 1);
        mp_put_map(&status, 1);
        mp_put_z(&status, "ip");
        mp_put_z(&status, "10.0.0.1");
    }
    struct object *o = object_new(ident_ref(id), doc_from_buf(&body), doc_from_buf(&status));
    o->node = istr_of("n1");
    o->revision = revision;
    return o;
}

static void change_pod(struct fixture *s)
{
    unsigned i = draw(s, PODS);
    struct pod *p = &s->pods[i];
    object_unref(p->now);
    p->now = NULL;
    s->revision += 1 + draw(s, 3); /* other objects change, too */
    if (draw(s, 3)) p->now = make_pod(p->id, draw(s, 2), draw(s, 4) > 0, s->revision);
    s->log[s->log_count++] = (struct event){i, s->revision};
    record_index_change(&s->index, p->id, p->now, s->revision);
}

static void load(struct fixture *s)
{
    record_index_free(&s->index);
    for (unsigned i = 0; i < PODS; i++)
        if (s->pods[i].now) record_index_load(&s->index, s->pods[i].now);
    record_index_loaded(&s->index, s->revision);
}

static void recall(struct fixture *s, uint64_t from)
{
    for (unsigned i = 0; i < s->log_count; i++) {
        const struct event *e = &s->log[i];
        if (e->revision > from && e->revision <= s->index.since)
            record_index_add_earlier(&s->index, s->pods[e->pod].id, e->revision);
    }
    record_index_earlier_done(&s->index, from);
}

static void connect(struct fixture *s, struct reader *r)
{
    r->place = (struct record_reader){0, r->complete};
    if (r->complete && r->complete < s->index.since && draw(s, 3)) recall(s, r->complete);
    if (r->complete && !record_index_reader_is_stale(&s->index, &r->place)) return;
    r->place = (struct record_reader){s->index.revision, 0};
    r->complete = 0;
    for (unsigned i = 0; i < PODS; i++) buf_clear(&r->records[i]);
}

static void take(struct reader *r, struct str bytes)
{
    struct network_record record;
    size_t used;
    for (; bytes.n; bytes.p += used, bytes.n -= used) {
        assert_int_equal(network_record_read(bytes, &record, &used, NULL), 1);
        struct buf *kept = &r->records[record.name.p[0] - 'a'];
        buf_clear(kept);
        if (record.body.type != MP_NIL) buf_append(kept, bytes.p, used);
    }
}

static void check(const struct fixture *s, const struct reader *r)
{
    for (unsigned i = 0; i < PODS; i++) {
        buf_auto struct buf record = BUF_INIT;
        struct network_record parsed;
        size_t used;
        network_record_write(s->pods[i].id, s->pods[i].now, &record);
        network_record_read((struct str){record.data, record.len}, &parsed, &used, NULL);
        if (parsed.body.type == MP_NIL) buf_clear(&record);
        assert_int_equal(record.len, r->records[i].len);
        if (record.len) assert_memory_equal(record.data, r->records[i].data, record.len);
    }
}

static void read_some(struct fixture *s, struct reader *r)
{
    buf_auto struct buf bytes = BUF_INIT;
    if (record_index_reader_is_stale(&s->index, &r->place)) connect(s, r);
    bool all = record_index_read(&s->index, &r->place, 1 + draw(s, 200), &bytes);
    take(r, (struct str){bytes.data, bytes.len});
    if (!all) return;
    r->complete = s->index.revision;
    check(s, r);
}

static void step(struct fixture *s)
{
    struct reader *r = &s->readers[draw(s, READERS)];
    unsigned what = draw(s, 100);
    if (what < 50)
        change_pod(s);
    else if (what < 96)
        read_some(s, r);
    else if (what < 99)
        connect(s, r);
    else {
        load(s); /* the master restarts, and every reader comes back */
        for (unsigned i = 0; i < READERS; i++) connect(s, &s->readers[i]);
    }
}

static void readers_end_with_what_there_is(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 20; seed++) {
        struct fixture *s = mem_new(struct fixture);
        s->random = seed;
        s->revision = 5;
        record_index_init(&s->index);
        for (unsigned i = 0; i < PODS; i++)
            s->pods[i].id = ident_new(kind_pod, istr_of("ns"), (struct str){&"abcdefghijkl"[i], 1});
        load(s);
        for (unsigned i = 0; i < READERS; i++) connect(s, &s->readers[i]);
        for (unsigned i = 0; i < STEPS; i++) step(s);
        record_index_free(&s->index);
        for (unsigned i = 0; i < PODS; i++) {
            object_unref(s->pods[i].now);
            ident_unref(s->pods[i].id);
            for (unsigned j = 0; j < READERS; j++) buf_free(&s->readers[j].records[i]);
        }
        mem_free(s);
    }
}

/* Makes a pod and removes it again. */
static void pass_by(struct record_index *x, unsigned number)
{
    char name[16];
    snprintf(name, sizeof name, "p%u", number);
    struct ident *id = ident_new(kind_pod, istr_of("ns"), str_of(name));
    struct object *o = make_pod(id, 1, true, x->revision + 1);
    assert_true(record_index_change(x, id, o, o->revision));
    assert_false(record_index_change(x, id, o, o->revision + 1));
    assert_true(record_index_change(x, id, NULL, o->revision + 2));
    object_unref(o);
    ident_unref(id);
}

static void what_has_gone_does_not_fill_the_memory(void **state)
{
    enum { MANY = 100000 };
    struct record_index x;
    struct record_reader old = {0, 10}, new = {0};
    buf_auto struct buf bytes = BUF_INIT;
    (void)state;
    record_index_init(&x);
    record_index_loaded(&x, 10);
    for (unsigned i = 0; i < MANY; i++) pass_by(&x, i);
    assert_true(x.by_object.count < MANY / 4);
    assert_int_equal(x.by_object.count, x.gone);
    assert_true(record_index_reader_is_stale(&x, &old));
    new.unborn = x.revision;
    assert_false(record_index_reader_is_stale(&x, &new));
    assert_true(record_index_read(&x, &new, 1000, &bytes));
    assert_int_equal(bytes.len, 0);
    record_index_earlier_done(&x, 10); /* nothing is known of those that were forgotten */
    assert_true(record_index_reader_is_stale(&x, &old));
    record_index_free(&x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readers_end_with_what_there_is),
        cmocka_unit_test(what_has_gone_does_not_fill_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
