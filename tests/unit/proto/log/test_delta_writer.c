/* Which documents a leader stores as deltas, and from which bases. */
#include "proto/log/delta_writer.h"
#include "proto/log/notation.h"

#include <stdio.h>

enum { DAY_MS = 24 * 3600 * 1000 };

struct leader {
    struct entry_writer entry;
    struct doc *current; /* The committed state has this document for every object. */
    uint64_t index, revision;
    int64_t time_ms;
    int versions;
    struct buf bases;
};

static struct doc *current_document(void *ctx, const struct delta_base *base)
{
    (void)base;
    return doc_ref(((struct leader *)ctx)->current);
}

static void leader_free(struct leader *l)
{
    entry_free(&l->entry);
    delta_writer_free(l->entry.deltas);
    buf_free(&l->bases);
}

#define LEADER(l)                                                                                  \
    __attribute__((cleanup(leader_free))) struct leader l = {                                      \
        .entry = {.format = LEVEL_NEWEST, .deltas = delta_writer_new(current_document, &(l))},     \
        .revision = 100000,                                                                        \
        .time_ms = 1700000000000}

/* Returns a new version of exactly this size. */
static struct doc *version(struct leader *l, int size)
{
    return packed_doc("{v v%04d p *%d}", l->versions++, size - 14);
}

static void add(struct leader *l, enum event_type type, const struct kind *kind, const char *path,
                struct doc *d)
{
    struct event e = {.type = type, .kind = kind, .name = str_of(path)};
    if (strchr(path, '/')) str_split(&e.name, '/', &e.ns);
    *(type == EVENT_STATUS ? &e.status : &e.body) = d;
    entry_txn(&l->entry, &(struct txn){.user = STR("u")});
    entry_event(&l->entry, &e);
}

/* Returns "-" for each whole document, and "INDEX.NUMBER" with the base's name for each delta. */
static const char *finish(struct leader *l)
{
    buf_auto struct buf out = BUF_INIT;
    entry_finish(&l->entry, l->time_ms, l->revision++, &out);
    buf_clear(&l->bases);
    for (struct mp_iter it = mp_items(mp_at(mp_read_buf(&out), 3)); mp_iter_next(&it);) {
        struct listed_doc d;
        struct str raw = it.value.raw;
        assert_true(listed_doc_read(&(struct mp_cursor){raw.p, raw.p + raw.n}, &d));
        if (d.type != LISTED_DELTA)
            buf_puts(&l->bases, " -");
        else
            buf_printf(&l->bases, " %d.%u", (int)d.base.index, d.base.number);
        if (!d.base.index) continue;
        notation_keep(listed_delta_apply(&d, doc_bytes(l->current)));
        buf_printf(&l->bases, ":%.*s%s%.*s%s", STR_ARGS(d.base.ns), d.base.ns.p ? "/" : "",
                   STR_ARGS(d.base.name), d.base.is_status ? ":status" : "");
    }
    return l->bases.len ? l->bases.data + 1 : "";
}

static const char *commit(struct leader *l)
{
    const char *bases = finish(l);
    delta_writer_committed(l->entry.deltas, ++l->index);
    return bases;
}

static const char *change(struct leader *l, enum event_type type, const struct kind *kind,
                          const char *path, int size)
{
    struct doc *d = version(l, size);
    add(l, type, kind, path, d);
    const char *bases = commit(l);
    l->current = d;
    return bases;
}

static const char *update(struct leader *l, const char *path)
{
    return change(l, EVENT_UPDATED, kind_job, path, DELTA_DOCUMENT_MIN);
}

static void only_some_parts_of_some_kinds_become_deltas(void **state)
{
    (void)state;
    const struct {
        enum event_type type;
        int size;
        const struct kind *kind;
        const char *base;
    } cases[] = {
        {EVENT_UPDATED, 512, kind_job, "1.0:ns/name"},
        {EVENT_STATUS, 512, kind_job, "1.0:ns/name:status"},
        {EVENT_UPDATED, 512, kind_pod, "1.0:ns/name"},
        {EVENT_UPDATED, 512, kind_node, "1.0:name"},
        {EVENT_UPDATED, 511, kind_job, "-"},
        {EVENT_CREATED, 512, kind_job, "-"},
        {EVENT_ERASED, 512, kind_job, "-"},
        {EVENT_STATUS, 512, kind_pod, "-"},
        {EVENT_UPDATED, 512, kind_event, "-"},
        {EVENT_UPDATED, 512, kind_lease, "-"},
        {EVENT_UPDATED, 512, kind_secret, "-"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        LEADER(l);
        const char *path = cases[i].kind->namespaced ? "ns/name" : "name";
        for (int round = 0; round < 2; round++)
            assert_string_equal(change(&l, cases[i].type, cases[i].kind, path, cases[i].size),
                                round ? cases[i].base : "-");
    }
}

static void the_base_is_the_logged_document_that_the_object_still_has(void **state)
{
    (void)state;
    LEADER(l);
    update(&l, "d/a");
    assert_string_equal(update(&l, "d/b"), "-");
    assert_string_equal(update(&l, "e/b"), "-");
    l.current = NULL;
    assert_string_equal(update(&l, "e/b"), "-");
    l.current = version(&l, 512);
    assert_string_equal(update(&l, "e/b"), "-");
    add(&l, EVENT_UPDATED, kind_job, "d/small", packed_doc("{}"));
    assert_string_equal(update(&l, "e/b"), "- 5.0:e/b");
    assert_string_equal(update(&l, "e/b"), "6.1:e/b");
    add(&l, EVENT_UPDATED, kind_job, "e/b", packed_doc("{unlike '%0600d'}", 0));
    assert_string_equal(commit(&l), "-");
}

static void the_length_of_a_chain_depends_on_the_size_of_its_document(void **state)
{
    (void)state;
    static const int cases[][2] = {{512, 8}, {2559, 9}, {2560, 10}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        LEADER(l);
        for (int n = 0; n < 25; n++)
            assert_int_equal(*change(&l, EVENT_UPDATED, kind_job, "d/a", cases[i][0]) == '-',
                             n % (cases[i][1] + 1) == 0);
    }
    LEADER(l);
    l.current = version(&l, 66000);
    for (int n = 0; n <= DELTA_DEPTH_MAX + 1; n++) {
        add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
        assert_int_equal(*commit(&l) == '-', n % (DELTA_DEPTH_MAX + 1) == 0);
    }
}

static void objects_that_share_a_delta_share_the_depth_and_the_age_of_its_chain(void **state)
{
    (void)state;
    for (int is_old = 0; is_old < 2; is_old++) {
        LEADER(l);
        for (int n = 0; n < (is_old ? 1 : 7); n++) update(&l, "d/a");
        l.time_ms += DAY_MS;
        add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
        add(&l, EVENT_UPDATED, kind_job, "d/b", l.current);
        assert_string_equal(commit(&l), is_old ? "1.0:d/a" : "7.0:d/a");
        assert_string_equal(update(&l, "d/b"), is_old ? "2.0:d/b" : "8.0:d/b");
        l.time_ms += is_old;
        assert_string_equal(update(&l, "d/b"), "-");
    }
}

static void a_status_that_changes_without_a_document_is_no_base(void **state)
{
    (void)state;
    static const enum event_type types[] = {EVENT_UNSCHEDULABLE, EVENT_CONDITION, EVENT_DELETING};
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        LEADER(l);
        change(&l, EVENT_STATUS, kind_job, "d/a", 512);
        add(&l, types[i], kind_job, "d/a", NULL);
        commit(&l);
        assert_string_equal(change(&l, EVENT_STATUS, kind_job, "d/a", 512),
                            i ? "-" : "1.0:d/a:status");
    }
}

static void a_document_that_one_event_needs_whole_is_neither_a_delta_nor_a_base(void **state)
{
    (void)state;
    LEADER(l);
    update(&l, "d/a");
    add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
    add(&l, EVENT_STATUS, kind_pod, "d/p", l.current);
    assert_string_equal(commit(&l), "-");
    assert_string_equal(update(&l, "d/a"), "-");
    assert_string_equal(update(&l, "d/a"), "3.0:d/a");
}

static void lost_and_abandoned_entries_and_older_formats_leave_no_base(void **state)
{
    (void)state;
    LEADER(l);
    update(&l, "d/a");
    add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
    finish(&l);
    delta_writer_forget(l.entry.deltas);
    add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
    entry_free(&l.entry);
    commit(&l);
    assert_string_equal(update(&l, "d/a"), "-");
    l.entry.format = feature_level(FEATURE_DELTAS) - 1;
    add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
    assert_string_equal(commit(&l), "-");
    l.entry.format++;
    assert_string_equal(update(&l, "d/a"), "-");

    struct delta_writer *unfinished = delta_writer_new(current_document, &l);
    delta_writer_event(unfinished, &(struct event){.type = EVENT_DELETING, .kind = kind_job});
    delta_writer_free(unfinished);
}

static struct doc *add_pod(struct leader *l, const char *path, const char *metadata, int spec)
{
    struct doc *d =
        packed_doc("{metadata {%s} spec {s %d} v %d p *600}", metadata, spec, l->versions++);
    add(l, EVENT_CREATED, kind_pod, path, d);
    return d;
}

static void a_new_pod_refers_to_a_sibling_by_owners_then_labels_then_spec(void **state)
{
    (void)state;
    LEADER(l);
    add_pod(&l, "d/a", "ownerReferences [x] labels {l 1}", 1);
    add_pod(&l, "d/b", "labels {l 1}", 2);
    add_pod(&l, "d/c", "labels {l 2}", 3);
    add_pod(&l, "e/a", "labels {l 2}", 3);
    add_pod(&l, "d/d", "ownerReferences [x] labels {l 2}", 2);
    add_pod(&l, "d/e", "labels {l 1}", 3);
    add_pod(&l, "d/f", "labels {l 3}", 3);
    add_pod(&l, "d/g", "labels {l 3}", 3);
    assert_string_equal(commit(&l), "- - - - 0.0 0.1 0.2 0.2");
}

static void a_sibling_is_a_base_while_it_is_near_and_unchanged(void **state)
{
    (void)state;
    LEADER(l);
    l.current = add_pod(&l, "shop/first-pod", "", 1);
    commit(&l);
    l.revision += DELTA_SIBLING_DISTANCE - 1;
    add_pod(&l, "shop/b", "", 1);
    assert_string_equal(commit(&l), "1.0:shop/first-pod");
    struct doc *next = add_pod(&l, "shop/c", "", 1);
    assert_string_equal(commit(&l), "-");
    l.current = next;
    add_pod(&l, "shop/d", "", 1);
    assert_string_equal(commit(&l), "3.0:shop/c");
    change(&l, EVENT_UPDATED, kind_pod, "shop/c", 600);
    add_pod(&l, "shop/e", "", 1);
    assert_string_equal(change(&l, EVENT_UPDATED, kind_pod, "shop/e", 600), "- -");
    add_pod(&l, "shop/f", "", 1);
    assert_string_equal(finish(&l), "-");
    delta_writer_forget(l.entry.deltas);
    l.revision--;
    add_pod(&l, "shop/g", "", 1);
    assert_string_equal(commit(&l), "-");
}

static void an_entry_beyond_the_limit_of_the_reader_has_no_deltas(void **state)
{
    (void)state;
    for (size_t over = 0; over < 2; over++) {
        LEADER(l);
        update(&l, "d/a");
        add(&l, EVENT_UPDATED, kind_job, "d/a", l.current);
        add_pod(&l, "d/p", "", 1);
        add_pod(&l, "d/q", "", 1);
        l.entry.doc_bytes += DELTA_BYTES_MAX + over - entry_size(&l.entry);
        assert_string_equal(commit(&l), over ? "- - -" : "1.0:d/a - 0.1");
    }
}

static void the_oldest_of_too_many_objects_is_forgotten(void **state)
{
    (void)state;
    LEADER(l);
    l.current = version(&l, 512);
    add(&l, EVENT_UPDATED, kind_job, "oldest", l.current);
    add(&l, EVENT_UPDATED, kind_job, "second", l.current);
    for (int i = 2; i <= 32768; i++) {
        const struct event e = {.type = EVENT_UPDATED,
                                .kind = kind_job,
                                .name = {(char *)&i, sizeof i},
                                .body = l.current};
        delta_writer_use(l.entry.deltas, &e, false, 0);
    }
    commit(&l);
    add(&l, EVENT_UPDATED, kind_job, "oldest", version(&l, 512));
    assert_string_equal(update(&l, "second"), "- 1.0:second");
}

static void a_pod_that_cannot_use_its_sibling_becomes_the_next_base(void **state)
{
    (void)state;
    for (int is_old = 0; is_old < 2; is_old++) {
        LEADER(l);
        struct doc *first = add_pod(&l, "d/a", "", 1);
        commit(&l);
        l.current = is_old ? first : NULL;
        if (is_old) l.time_ms += DAY_MS + 1;
        add_pod(&l, "d/b", "", 1);
        add_pod(&l, "d/c", "", 1);
        assert_string_equal(commit(&l), "- 0.0");
    }
}

/* Each pod begins two families, one for its labels and one for its spec. */
static void too_many_families_are_all_forgotten(void **state)
{
    (void)state;
    LEADER(l);
    l.current = add_pod(&l, "d/a", "", 1);
    commit(&l);
    for (int i = 1; i < 8192; i++) {
        char path[20];
        snprintf(path, sizeof path, "%d/a", i);
        doc_auto struct doc *d = doc_new(l.current->own, l.current->len);
        memcpy(d->own + d->len - sizeof path, path, strlen(path));
        add(&l, EVENT_CREATED, kind_pod, path, d);
    }
    commit(&l);
    add_pod(&l, "d/b", "", 1);
    add_pod(&l, "e/a", "", 1);
    add_pod(&l, "d/c", "", 1);
    add_pod(&l, "e/b", "", 2);
    assert_string_equal(commit(&l), "1.0:d/a - - 0.1");
}

static void a_removed_object_is_forgotten(void **state)
{
    (void)state;
    LEADER(l);
    update(&l, "ns/name");
    add(&l, EVENT_REMOVED, kind_job, "ns/name", NULL);
    commit(&l);
    assert_string_equal(update(&l, "ns/name"), "-");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_some_parts_of_some_kinds_become_deltas),
        cmocka_unit_test(the_base_is_the_logged_document_that_the_object_still_has),
        cmocka_unit_test(the_length_of_a_chain_depends_on_the_size_of_its_document),
        cmocka_unit_test(objects_that_share_a_delta_share_the_depth_and_the_age_of_its_chain),
        cmocka_unit_test(a_status_that_changes_without_a_document_is_no_base),
        cmocka_unit_test(a_document_that_one_event_needs_whole_is_neither_a_delta_nor_a_base),
        cmocka_unit_test(lost_and_abandoned_entries_and_older_formats_leave_no_base),
        cmocka_unit_test(a_new_pod_refers_to_a_sibling_by_owners_then_labels_then_spec),
        cmocka_unit_test(a_sibling_is_a_base_while_it_is_near_and_unchanged),
        cmocka_unit_test(an_entry_beyond_the_limit_of_the_reader_has_no_deltas),
        cmocka_unit_test(the_oldest_of_too_many_objects_is_forgotten),
        cmocka_unit_test(a_pod_that_cannot_use_its_sibling_becomes_the_next_base),
        cmocka_unit_test(too_many_families_are_all_forgotten),
        cmocka_unit_test(a_removed_object_is_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
