/* Reconstructed versions are those that really existed, at the times at which they did. */
#include "recorded_objects.h"

#include "recorder/earlier/earlier.h"

/* Times are minutes after the start of the epoch. */
#define AT_MINUTE "'1970-01-01T00:%02d:00Z'"
#define POD_SPEC  "spec: {containers: [{name: c, image: 'web:%d'}]}"
#define HELM_MARKS                                                                                 \
    "annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: ns}"
enum { MINUTE = 60000, IMAGES = 5 };

struct old_cluster {
    struct doc *objects[40];
    size_t count;
    int since;
    size_t bytes_max;
};

static int list_old_objects(void *ctx, const struct kind *kind, const char *selector,
                            earlier_take_fn *take, void *take_ctx, struct error *err)
{
    const struct old_cluster *c = ctx;
    (void)selector;
    (void)err;
    for (size_t i = 0; i < c->count; i++)
        if (mp_is(doc_path(c->objects[i], "kind"), kind->kind))
            take(take_ctx, doc_root(c->objects[i]));
    return 0;
}

static struct earlier_versions reconstruct_and_free(struct old_cluster *c)
{
    struct earlier_versions v;
    const struct earlier_options options = {.since_ms = (int64_t)c->since * MINUTE,
                                            .now_ms = 60L * MINUTE,
                                            .bytes_max = c->bytes_max ? c->bytes_max : 1 << 20,
                                            .redaction = &(struct redaction){.key = {1}},
                                            .list = list_old_objects,
                                            .ctx = c};
    assert_int_equal(earlier_reconstruct(&options, &v, NULL), 0);
    while (c->count) doc_unref(c->objects[--c->count]);
    return v;
}

/* Adds what a controller leaves behind if revision N rolls out images[N] in minute N. */
static void add_rolled_workload(struct old_cluster *c, const char *kind, const int *images,
                                int last)
{
    bool is_deployment = strcmp(kind, "Deployment") == 0;
    for (int image = 0; image < IMAGES; image++) {
        buf_auto struct buf history = BUF_INIT;
        int created = 0, number = 0;
        for (int n = 1; n <= last; n++) {
            if (images[n] != image) continue;
            if (number) buf_printf(&history, "%s%d", history.len ? "," : "", number);
            if (!created) created = n;
            number = n;
        }
        if (!number) continue;
        mem_auto char *metadata =
            mem_printf("creationTimestamp: " AT_MINUTE ", managedFields: [{time: " AT_MINUTE
                       "}], namespace: ns, ownerReferences: "
                       "[{apiVersion: apps/v1, kind: %s, uid: u, controller: true}]",
                       created, number + (is_deployment && number < last), kind);
        c->objects[c->count++] =
            is_deployment
                ? doc_of_yaml("{kind: ReplicaSet, metadata: {%s, annotations: "
                              "{deployment.kubernetes.io/revision: '%d',"
                              " deployment.kubernetes.io/revision-history: '%.*s'}}, spec: "
                              "{replicas: %d, template: "
                              "{metadata: {labels: {a: b, pod-template-hash: h}}, " POD_SPEC "}}}",
                              metadata, number, STR_ARGS(buf_str(&history)), number == last, image)
                : doc_of_yaml("{kind: ControllerRevision, metadata: {%s}, revision: %d, data: "
                              "{spec: {template: "
                              "{$patch: replace, metadata: {creationTimestamp: null, labels: {a: "
                              "b}}, " POD_SPEC "}}}}",
                              metadata, number, image);
    }
    c->objects[c->count++] = doc_of_yaml(
        "{kind: %s, metadata: {name: web, namespace: ns, uid: u, " HELM_MARKS
        "}, spec: {replicas: 3, "
        "revisionHistoryLimit: 10, template: {metadata: {labels: {a: b}}, " POD_SPEC "}}}",
        kind, images[last]);
}

static void random_rollouts_and_rollbacks_are_never_misdated(void **state)
{
    (void)state;
    for (unsigned round = 0, seed = 1; round < 400; round++) {
        int images[12] = {0}, last = 2 + rand_r(&seed) % 10;
        bool is_tight = round % 5 == 0;
        struct old_cluster c = {.since = rand_r(&seed) % last, .bytes_max = is_tight ? 400 : 0};
        for (int n = 1; n <= last; n++)
            images[n] = (images[n - 1] + 1 + rand_r(&seed) % (IMAGES - 1)) % IMAGES;
        add_rolled_workload(&c, round % 2 ? "Deployment" : "DaemonSet", images, last);
        struct earlier_versions v = reconstruct_and_free(&c);
        assert_true(v.changes || (is_tight && v.is_truncated));
        for (size_t i = 0; i < v.count; i++) {
            const struct observation *o = &v.items[i];
            int number = last - (int)(v.count - 1 - i);
            doc_auto struct doc *template =
                doc_of_yaml("{metadata: {labels: {a: b}}, " POD_SPEC "}", images[number]);
            assert_true(mp_same(doc_path(o->object, "spec.template"), doc_root(template)));
            assert_int_equal(o->how, i ? OBSERVED_RECONSTRUCTED : OBSERVED_EXISTING);
            assert_in_range(o->time_ms / MINUTE, number, number + !i);
            assert_true(o->time_ms / MINUTE >= c.since);
        }
        earlier_versions_free(&v);
    }
}

static void add_helm_revision(struct old_cluster *c, int version, int minute, const char *failure,
                              const char *fields, int image)
{
    buf_auto struct buf text = BUF_INIT;
    doc_auto struct doc *release = doc_of_yaml(
        "{info: {status: %s, description: '%s%s'}, manifest: \"{apiVersion: apps/v1, kind: "
        "Deployment, metadata: "
        "{name: web}, spec: {%s, template: {metadata: {labels: {a: b}}, " POD_SPEC "}}}\"}",
        *failure ? "failed" : "superseded", *failure ? "Upgrade \"shop\" failed: " : "", failure,
        fields, image);
    json_write(doc_root(release), &text);
    encode_text(&text, "zb");
    c->objects[c->count++] =
        doc_of_yaml("{kind: Secret, metadata: {name: sh.helm.release.v1.shop.v%d, namespace: ns, "
                    "creationTimestamp: " AT_MINUTE "}, data: {release: %s}}",
                    version, minute, text.data);
}

/* Each version is written as MINUTE:PROGRAM:REPLICAS:IMAGE. */
static void expect_timeline(struct old_cluster *c, const char *expected)
{
    buf_auto struct buf text = BUF_INIT;
    struct earlier_versions v = reconstruct_and_free(c);
    for (const struct observation *o = v.items; o < v.items + v.count; o++) {
        struct mp container = mp_at(doc_path(o->object, "spec.template.spec.containers"), 0);
        if (o->kind == kind_deployment)
            buf_printf(&text, "%d:%s:%d:%.*s ", (int)(o->time_ms / MINUTE),
                       str_not_null(o->program),
                       (int)mp_i64(doc_path(o->object, "spec.replicas"), 0),
                       STR_ARGS(mp_str(mp_get(container, "image"))));
    }
    assert_string_equal(str_not_null(text.data), expected);
    earlier_versions_free(&v);
}

static void an_upgrade_and_its_rollout_are_one_change(void **state)
{
    (void)state;
    struct old_cluster c = {0};
    add_rolled_workload(&c, "Deployment", (int[]){0, 1, 2, 3}, 3);
    add_helm_revision(&c, 10, 2, "", "replicas: 3", 2);
    add_helm_revision(&c, 9, 1, "", "paused: false", 1);
    expect_timeline(&c, "1::1:web:1 2:helm:3:web:2 3::3:web:3 ");
}

static void only_what_reached_the_cluster_is_a_change(void **state)
{
    (void)state;
    static const struct {
        const char *failure, *second, *third, *timeline;
    } rows[] = {
        {"", "replicas: 3, revisionHistoryLimit: 10", "replicas: 3", ""},
        {"", "replicas: 3", "replicas: 7", ""},
        {"cannot patch", "replicas: 5", "replicas: 3", ""},
        {"pre-upgrade hooks failed: timed out waiting", "replicas: 5", "replicas: 3", ""},
        {"context deadline exceeded", "replicas: 5", "replicas: 3",
         "1::3:web:1 2:helm:5:web:1 3:helm:3:web:1 "},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct old_cluster c = {0};
        add_rolled_workload(&c, "Deployment", (int[]){0, 1}, 1);
        add_helm_revision(&c, 1, 1, "", "replicas: 3", 1);
        add_helm_revision(&c, 2, 2, rows[i].failure, rows[i].second, 1);
        add_helm_revision(&c, 3, 3, "", rows[i].third, 1);
        expect_timeline(&c, rows[i].timeline);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_rollouts_and_rollbacks_are_never_misdated),
        cmocka_unit_test(an_upgrade_and_its_rollout_are_one_change),
        cmocka_unit_test(only_what_reached_the_cluster_is_a_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
