/* Random commands and failures, in any order: when they end, the controllers bring the cluster into
 * the desired state. */
#include "actors/fixture.h"

#include <stdlib.h>

static const struct controller_times quick = {
    .node_grace_ms = 400,
    .gone_node_ms = 400,
    .eviction_burst = 1000,
    .evictions_per_s = 1000,
    .status_every_ms = 50,
    .endpoints_every_ms = 50,
    .event_ttl_ms = 2000,
};

enum { SETS = 6, NODES = 4 };

static uint64_t pick(struct fixture *s, uint64_t n)
{
    return fixture_random64(s) % n;
}

static struct object *any_of(struct fixture *s, const struct kind *kind)
{
    size_t count = world_count(s->world, kind);
    if (!count) return NULL;
    size_t n = pick(s, count);
    struct actor *a = world_first(s->world, kind, istr_of("default"));
    while (a && n--) a = world_next(a, istr_of("default"));
    return a ? a->object : NULL;
}

static const struct kind *kind_of_set(unsigned i)
{
    return i % 2 ? kind_rc : kind_replicaset;
}

static void make_or_scale(struct fixture *s)
{
    unsigned i = (unsigned)pick(s, SETS);
    const struct kind *kind = kind_of_set(i);
    char name[8], replicas[8];
    snprintf(name, sizeof name, "s%u", i);
    snprintf(replicas, sizeof replicas, "%u", (unsigned)pick(s, 12));
    if (fixture_get(s, kind, name)) {
        fixture_edit(s, kind, name, "spec.replicas", replicas);
        return;
    }
    mem_auto char *labels = mem_printf("{'app':'s%u'}", i);
    mem_auto char *selector =
        kind == kind_rc ? mem_strdup(labels) : mem_printf("{'matchLabels':%s}", labels);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'replicas':%s,'selector':%s,'template':{'metadata':"
        "{'labels':%s},'spec':{'terminationGracePeriodSeconds':1,'tolerations':[{'operator':"
        "'Exists','effect':'NoExecute','tolerationSeconds':0}]}}}}",
        name, replicas, selector, labels);
    fixture_try_create(s, kind, text);
}

static void delete_set(struct fixture *s)
{
    const struct kind *kind = kind_of_set((unsigned)pick(s, 2));
    struct object *o = any_of(s, kind);
    if (!o) return;
    struct command *c = fixture_command_on(COMMAND_DELETE, kind, o->id->name);
    c->propagation = (enum propagation)pick(s, 4);
    fixture_send(s, c);
}

static void harm_pod(struct fixture *s)
{
    struct object *o = any_of(s, kind_pod);
    if (!o) return;
    mem_auto char *name = mem_strdup(o->id->name);
    mem_auto char *labels = mem_printf("{'app':'s%u'}", (unsigned)pick(s, SETS + 2));
    struct command *c;
    switch (pick(s, 4)) {
    case 0:
        fixture_edit(s, kind_pod, name, "metadata.labels", labels);
        break;
    case 1:
        c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
        c->status = fixture_doc(pick(s, 2) ? "{'phase':'Failed'}" : "{'phase':'Succeeded'}");
        fixture_send(s, c);
        break;
    default:
        c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
        c->grace_s = (int32_t)pick(s, 3) - 1;
        fixture_send(s, c);
    }
}

static void make_orphan(struct fixture *s)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'orphan%llu','labels':{'app':'s%u'}},'spec':{}}",
                   (unsigned long long)s->world->revision, (unsigned)pick(s, SETS));
    fixture_try_create(s, kind_pod, text);
}

static const char *const node_names[NODES] = {"n1", "n2", "n3", "n4"};

static void revive(struct fixture *s, const char *node)
{
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, node);
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
    if (fixture_send(s, c).http == 404) fixture_create_node(s, node);
}

static void harm_node(struct fixture *s)
{
    unsigned i = (unsigned)pick(s, NODES);
    if (s->dead[i] || !fixture_get(s, kind_node, node_names[i])) {
        s->dead[i] = NULL;
        revive(s, node_names[i]);
    } else if (pick(s, 4)) {
        s->dead[i] = node_names[i];
    } else {
        fixture_delete(s, kind_node, node_names[i]);
    }
}

/* The leader changes; what it had not committed may be lost. */
static void change_leader(struct fixture *s)
{
    s->slow = true;
    fixture_advance(s, 20);
    system_lead(s->system, false);
    if (pick(s, 2)) fixture_commit(s);
    if (s->flying) {
        s->flying = false;
        system_proposed(s->system, E_NOTLEADER);
    }
    s->slow = false;
    bool is_another = pick(s, 2); /* its controllers get the pods in pieces */
    if (is_another) controllers_stop(s->controllers);
    fixture_advance(s, 50);
    system_lead(s->system, true);
    if (is_another) controllers_start(s->controllers);
}

struct tape {
    struct buf bytes;
    size_t at;
};

static int tape_put(void *ctx, struct str record, struct error *err)
{
    struct tape *t = ctx;
    (void)err;
    buf_append(&t->bytes, &record.n, sizeof record.n);
    buf_append(&t->bytes, record.p, record.n);
    return 0;
}

static int tape_next(void *ctx, struct str *record, struct error *err)
{
    struct tape *t = ctx;
    if (t->at == t->bytes.len) return error_set(err, E_NOTFOUND, "the end");
    memcpy(&record->n, t->bytes.data + t->at, sizeof record->n);
    record->p = t->bytes.data + t->at + sizeof record->n;
    t->at += sizeof record->n + record->n;
    return 0;
}

/* The master restores a keyframe, as one that fell far behind does: every index is built anew. */
static void restore(struct fixture *s)
{
    struct error err = {0};
    struct tape tape = {0};
    for (int i = 0; i < 10; i++) fixture_turn(s);
    system_lead(s->system, false);
    struct world_image *image = world_image_take(s->world);
    assert_int_equal(world_image_write(image, tape_put, &tape, &err), 0);
    if (world_restore(s->world, image->revision, image->index, image->time_ms, tape_next, &tape,
                      &image->digest, &err))
        fail_msg("%s", err.text);
    world_image_free(image);
    buf_free(&tape.bytes);
    system_lead(s->system, true);
}

static void misbehave(struct fixture *s)
{
    static void (*const user_actions[])(struct fixture *) = {
        make_or_scale, make_or_scale, delete_set,    harm_pod, harm_pod,
        make_orphan,   harm_node,     change_leader, restore};
    user_actions[pick(s, sizeof user_actions / sizeof *user_actions)](s);
    if (pick(s, 2)) fixture_simulate_nodes(s);
    fixture_advance(s, pick(s, 20) * 10);
}

static size_t controlled_by(struct fixture *s, const struct object *set)
{
    char uid[UID_TEXT];
    uid_text(&set->id->uid, uid);
    size_t n = 0;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        struct mp owner = mp_at(doc_path(a->object->body, "metadata.ownerReferences"), 0);
        n += fixture_pod_active(a->object) && mp_is(mp_get(owner, "uid"), uid);
    }
    return n;
}

static void check_set(struct fixture *s, const struct object *set)
{
    int64_t wanted = mp_i64(doc_path(set->body, "spec.replicas"), -1);
    assert_int_equal(set->deleted_s, 0);
    assert_int_equal(controlled_by(s, set), wanted);
    assert_int_equal(fixture_status(set, "replicas"), wanted);
    assert_int_equal(fixture_status(set, "readyReplicas"), wanted);
    assert_int_equal(fixture_status(set, "fullyLabeledReplicas"), wanted);
    assert_int_equal(fixture_status(set, "observedGeneration"), set->generation);
}

static void check_pod(struct fixture *s, const struct object *pod)
{
    assert_int_equal(pod->deleted_s, 0);
    struct mp owners = doc_path(pod->body, "metadata.ownerReferences");
    assert_true(owners.type == MP_END || owners.count == 1);
    for (struct mp_iter it = mp_items(owners); mp_iter_next(&it);) {
        struct uid uid;
        assert_true(uid_parse(mp_str(mp_get(it.value, "uid")), &uid));
        struct actor *owner = world_by_uid(s->world, &uid);
        assert_non_null(owner);
        assert_non_null(owner->object);
    }
}

static struct fixture *begin(uint64_t seed)
{
    struct fixture *s = fixture_open_as(&quick, &(struct system_options){.catch_up_objects = 3});
    s->seed = seed;
    for (unsigned i = 0; i < NODES; i++) fixture_create_node(s, node_names[i]);
    return s;
}

static void run_random(uint64_t seed, unsigned user_actions)
{
    print_message("seed %llu\n", (unsigned long long)seed);
    struct fixture *s = begin(seed);
    for (unsigned i = 0; i < user_actions; i++) misbehave(s);
    for (unsigned i = 0; i < NODES; i++) {
        s->dead[i] = NULL;
        revive(s, node_names[i]);
    }
    fixture_run(s, 5000);
    for (unsigned i = 0; i < 2; i++)
        for (struct actor *a = world_first(s->world, kind_of_set(i), NULL); a;
             a = world_next(a, NULL))
            check_set(s, a->object);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        check_pod(s, a->object);
    uint64_t revision = s->world->revision;
    fixture_run(s, 1000);
    assert_true(s->world->revision - revision < 100); /* only the removal of old Events */
    fixture_close(s);
}

static void random_commands_converge(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    if (given) {
        run_random(strtoull(given, NULL, 10), 150);
        return;
    }
    for (uint64_t seed = 1; seed <= 6; seed++) run_random(seed * 7919, 60);
}

/* The same seed gives the same log: no controller depends on the order of a hash table or on an
 * address. */
static void equal_seeds_give_equal_logs(void **state)
{
    (void)state;
    struct digest digests[2];
    for (int i = 0; i < 2; i++) {
        struct fixture *s = begin(271828);
        for (unsigned n = 0; n < 60; n++) misbehave(s);
        digests[i] = digest_of(s->log.data, s->log.len);
        fixture_close(s);
    }
    assert_true(digest_equal(&digests[0], &digests[1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_commands_converge),
        cmocka_unit_test(equal_seeds_give_equal_logs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
