/* Random changes of claims, volumes, pods and leaders: whatever their order, a volume has one claim at
 * most, a bound claim has what it asked for, and in the end no claim waits beside a volume that suits
 * it. SEED=N repeats a run. */
#include "actors/scheduler_fixture.h"
#include "actors/volume_fixture.h"

#include "actors/objects/volumes/volume_index.h"

enum { STEPS = 200, NODES = 4, NAMES = 24 };

struct chaos {
    struct sched_fixture sched;
    unsigned refused;
    size_t bound; /* summed over the steps */
};

static unsigned pick(struct chaos *c, unsigned n)
{
    return (unsigned)((fixture_random64(c->sched.fixture) >> 16) % n);
}

static void ignore(struct command *c, const struct result *r)
{
    struct chaos *chaos = c->data;
    chaos->refused += r->http >= 400;
}

static void needs(struct chaos *c, struct command *command)
{
    command->done = ignore;
    command->data = c;
    system_send(c->sched.fixture->system, command);
}

/* --- the changes --- */

static void volume_comes(struct chaos *c)
{
    char reserved[80] = "";
    if (!pick(c, 4))
        snprintf(reserved, sizeof reserved, "'claimRef':{'namespace':'default','name':'c%u'},",
                 pick(c, NAMES));
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'v%u'},'spec':{%s'storageClassName':'%s','"
        "persistentVolumeReclaimPolicy"
        "':'Retain','capacity':{'storage':'%uGi'},'accessModes':['ReadWriteOnce'%s],'nodeAffinity':"
        "{'required':{'nodeSelectorTerms':[{'matchExpressions':[{'key':'kubernetes.io/hostname',"
        "'operator':'In','values':['n%u']}]}]}}}}",
        pick(c, NAMES), reserved, pick(c, 2) ? "disks" : "", 1 + pick(c, 5),
        pick(c, 3) ? "" : ",'ReadOnlyMany'", pick(c, NODES));
    needs(c, fixture_command(COMMAND_CREATE, kind_pv, text));
}

static void claim_comes(struct chaos *c)
{
    static const char *const classes[] = {"", "disks", "local"};
    char named[40] = "";
    if (!pick(c, 5)) snprintf(named, sizeof named, "'volumeName':'v%u',", pick(c, NAMES));
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'c%u'},'spec':{%s'storageClassName':'%s','accessModes':["
                   "'ReadWriteOnce'],'resources':{'requests':{'storage':'%uGi'}}}}",
                   pick(c, NAMES), named, classes[pick(c, 3)], 1 + pick(c, 5));
    needs(c, fixture_command(COMMAND_CREATE, kind_pvc, text));
}

static void pod_comes(struct chaos *c)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'p%u'},'spec':{'containers':[{'name':'c','image':'i'}],'volumes':["
        "{'name':'a','persistentVolumeClaim':{'claimName':'c%u'}},"
        "{'name':'b','persistentVolumeClaim':{'claimName':'c%u'}}]}}",
        pick(c, NAMES), pick(c, NAMES), pick(c, NAMES));
    needs(c, fixture_command(COMMAND_CREATE, kind_pod, text));
}

static void something_goes(struct chaos *c)
{
    const struct kind *const kinds[] = {kind_pv, kind_pvc, kind_pod, kind_pod};
    unsigned of = pick(c, 4);
    char name[8];
    snprintf(name, sizeof name, "%c%u", "vcpp"[of], pick(c, NAMES));
    struct command *command = fixture_command_on(COMMAND_DELETE, kinds[of], name);
    command->grace_s = 0;
    needs(c, command);
}

/* An administrator has emptied a released volume and gives it back. */
static void volume_returns(struct chaos *c)
{
    char name[8];
    snprintf(name, sizeof name, "v%u", pick(c, NAMES));
    const struct object *volume = fixture_get(c->sched.fixture, kind_pv, name);
    if (!volume || !mp_is(status_path(volume->status, "phase"), "Released")) return;
    struct command *command = fixture_command_on(COMMAND_UPDATE, kind_pv, name);
    command->revision = volume->revision;
    command->body = edit_doc(volume->body, "spec.claimRef", (struct str){0});
    needs(c, command);
}

static void leader_changes(struct chaos *c)
{
    struct fixture *s = c->sched.fixture;
    if (s->flying) return;
    system_lead(s->system, false);
    system_lead(s->system, true);
}

static void step(struct chaos *c)
{
    static void (*const changes[])(struct chaos *) = {
        volume_comes, volume_comes, claim_comes,    claim_comes,    claim_comes,
        pod_comes,    pod_comes,    something_goes, something_goes, volume_returns};
    for (unsigned n = 1 + pick(c, 4); n; n--) changes[pick(c, 10)](c);
    if (!pick(c, 15)) leader_changes(c);
    c->sched.fixture->slow = pick(c, 2);
    fixture_advance(c->sched.fixture, 10 * pick(c, 30));
    fixture_commit(c->sched.fixture);
}

/* --- what must hold --- */

static void check_claim(struct chaos *c, const struct object *claim, struct map *taken)
{
    struct str name = mp_str(doc_path(claim->body, "spec.volumeName"));
    const struct object *volume = world_get(c->sched.fixture->world, kind_pv, NULL, name);
    claim_needs_auto needs = claim_needs_of(claim);
    if (!claim_is_bound(claim)) return;
    assert_non_null(volume);
    assert_true(volume_is_for(volume, claim));
    assert_true(mp_str(doc_path(volume->body, "spec.claimRef.uid")).n > 0);
    /* Users may want a smaller one: if each names the other, or if a lost volume is made anew. */
    if (object_annotation(claim, BOUND_BY_CONTROLLER).n &&
        volume->id->created_revision < claim->id->created_revision)
        assert_true(volume_bytes(volume) >= needs.bytes);
    assert_null(map_put(taken, volume->id->name, volume->id->name_len, (void *)volume));
    c->bound++;
}

static void check(struct chaos *c)
{
    struct map taken = {0};
    struct world *w = c->sched.fixture->world;
    for (struct actor *a = world_first(w, kind_pvc, NULL); a; a = world_next(a, NULL))
        check_claim(c, a->object, &taken);
    map_free(&taken);
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL)) {
        if (!a->object->node) continue;
        const struct object *node = world_get(w, kind_node, NULL, istr_str(a->object->node));
        struct volume_index none = {0};
        struct fixture *s = c->sched.fixture;
        struct volume_source from = {.world = w,
                                     .index = &none,
                                     .drivers = &c->sched.scheduler->drivers,
                                     .users = system_claim_users(s->system),
                                     .queue = &c->sched.scheduler->queue};
        struct pod_volumes volumes;
        volumes_read(&from, a->object, &volumes);
        if (!volumes.problem) assert_true(volumes_allow(&volumes, node));
        volumes_free(&volumes);
    }
}

/* No claim waits for a volume that it could have. */
static void check_rest(struct chaos *c)
{
    struct world *w = c->sched.fixture->world;
    for (struct actor *a = world_first(w, kind_pvc, NULL); a; a = world_next(a, NULL)) {
        claim_needs_auto needs = claim_needs_of(a->object);
        if (claim_is_bound(a->object) || a->object->deleted_s || needs.class.n ||
            mp_str(doc_path(a->object->body, "spec.volumeName")).n)
            continue;
        for (struct actor *v = world_first(w, kind_pv, NULL); v; v = world_next(v, NULL))
            assert_true(!mp_is(status_path(v->object->status, "phase"), "Available") ||
                        doc_path(v->object->body, "spec.claimRef").type == MP_MAP ||
                        v->object->deleted_s || claim_needs_unmet(&needs, v->object));
    }
}

static void chaos(uint64_t seed)
{
    print_message("seed %llu\n", (unsigned long long)seed);
    struct chaos *c = mem_new(struct chaos);
    c->sched = sched_open();
    for (int i = 0; i < NODES; i++) {
        char name[8], labels[64];
        snprintf(name, sizeof name, "n%d", i);
        snprintf(labels, sizeof labels, "'labels':{'kubernetes.io/hostname':'%s'}", name);
        sched_create_node(&c->sched, name, "'cpu':'4','pods':'99'", labels, NULL);
        fixture_set_status(
            c->sched.fixture, kind_node, name,
            "{'nodeInfo':{'containerRuntimeVersion':'sim://1'},'conditions':[{"
            "'type':'Ready','status':'True'}],'allocatable':{'cpu':'4','pods':'99'}}");
    }
    create_class(c->sched.fixture, "disks", "kubernetes.io/no-provisioner", "WaitForFirstConsumer",
                 "");
    create_class(c->sched.fixture, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    c->sched.fixture->seed = seed;
    for (unsigned i = 0; i < STEPS; i++) {
        step(c);
        check(c);
    }
    c->sched.fixture->slow = false;
    sched_advance(&c->sched, 20000);
    check(c);
    check_rest(c);
    assert_true(c->bound > STEPS && c->refused > 0);
    sched_close(&c->sched);
    mem_free(c);
}

static void a_volume_never_has_two_claims(void **state)
{
    (void)state;
    chaos(1);
}

static void a_volume_never_has_two_claims_again(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    chaos(given ? strtoull(given, NULL, 10) : 20231114);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_volume_never_has_two_claims),
        cmocka_unit_test(a_volume_never_has_two_claims_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
