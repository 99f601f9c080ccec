/* Measures questions about the past on a long log: how long the index takes, how large it is, and how fast
 * it answers before and after the log is compressed.
 *
 *   bench_past [EVENTS [DIR]]   default: 10 million, in a new directory below the working directory */
#include "base/mem.h"
#include "history/diagnosis/diagnosis.h"
#include "history/index/past_index.h"
#include "history/query/question.h"
#include "proto/codec/json.h"
#include "proto/log/event.h"
#include "store/compression/compressor.h"

#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { ENTRY_EVENTS = 100, RARE = 500000, NODES = 1000, START_S = 1767225600 };

static double clock_s(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static double now(void)
{
    return clock_s(CLOCK_MONOTONIC);
}

static void check(int rc, const struct error *err)
{
    if (!rc) return;
    fprintf(stderr, "bench_past: %s\n", err->text);
    exit(1);
}

static struct doc *doc_of(const char *key, const char *value)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 2);
    mp_put_z(&b, "metadata");
    mp_put_map(&b, 0);
    mp_put_z(&b, key);
    mp_put_map(&b, 1);
    mp_put_z(&b, "value");
    mp_put_z(&b, value);
    return doc_from_buf(&b);
}

/* Nodes join at the beginning, and all of them report at the end. */
static bool add_node_event(struct entry_writer *w, uint64_t revision, uint64_t events,
                           struct doc *body, struct doc *status)
{
    char name[32], user[64];
    bool joins = revision <= NODES + 1;
    if (revision == 1 || (!joins && revision + NODES <= events)) return false;
    snprintf(name, sizeof name, "sim-%" PRIu64, revision % NODES);
    snprintf(user, sizeof user, "system:node:%s", name);
    struct event e = {.type = joins ? EVENT_CREATED : EVENT_STATUS,
                      .kind = kind_node,
                      .name = str_of(name),
                      .body = joins ? body : NULL,
                      .status = status};
    entry_txn(w, &(struct txn){.user = str_of(user)});
    entry_event(w, &e);
    return true;
}

static struct doc *doc_of_json(const char *text)
{
    buf_auto struct buf b = BUF_INIT;
    struct error err = {0};
    check(json_parse(text, strlen(text), &b, &err), &err);
    return doc_from_buf(&b);
}

/* A shop is set up at the beginning of the log. Shortly before its end, somebody scales it to zero. */
static bool add_incident_event(struct entry_writer *w, uint64_t revision, uint64_t events)
{
    enum { SETUP = NODES + 2, BEFORE_END = 20000 };
    static const char served[] =
        "{\"subsets\":[{\"addresses\":[{\"targetRef\":{\"name\":\"shop-0\"}}]}]}",
                      owned[] =
                          "{\"metadata\":{\"ownerReferences\":[{\"apiVersion\":\"apps/v1\","
                          "\"kind\":\"StatefulSet\",\"name\":\"shop\",\"controller\":true}]}}",
                      controller[] = "system:serviceaccount:kube-system:controller";
    const struct {
        uint64_t revision;
        const char *user, *key, *name, *body;
    } steps[] = {
        {SETUP, "dave", "statefulsets.apps", "shop", "{\"spec\":{\"replicas\":1}}"},
        {SETUP + 1, "dave", "services", "shop", "{\"spec\":{}}"},
        {SETUP + 2, controller, "pods", "shop-0", owned},
        {SETUP + 3, controller, "endpoints", "shop", served},
        {events - BEFORE_END + 2, "erin", "statefulsets.apps", "shop",
         "{\"spec\":{\"replicas\":0}}"},
        {events - BEFORE_END + 3, controller, "endpoints", "shop", "{}"},
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        if (steps[i].revision != revision) continue;
        struct event e = {.type = revision < SETUP + 4 ? EVENT_CREATED : EVENT_UPDATED,
                          .kind = kind_by_key(str_of(steps[i].key)),
                          .ns = STR("shop"),
                          .name = str_of(steps[i].name),
                          .body = doc_of_json(steps[i].body)};
        entry_txn(w, &(struct txn){.user = str_of(steps[i].user)});
        entry_event(w, &e);
        doc_unref(e.body);
        return true;
    }
    return false;
}

/* Pods come and go; now and then a person changes a config map. */
static void add_event(struct entry_writer *w, uint64_t revision, struct doc *body,
                      struct doc *status)
{
    static const char *const namespaces[] = {"default", "payments", "shop", "search", "batch"};
    char name[64], ns[32];
    uint64_t pod = revision / 4;
    snprintf(name, sizeof name, "web-%" PRIx64, pod * 0x9e3779b97f4a7c15 >> 24);
    snprintf(ns, sizeof ns, "%s", namespaces[pod % 5]);
    struct event e = {.kind = kind_pod, .ns = str_of(ns), .name = str_of(name)};
    if (revision % RARE == 1) {
        entry_txn(w, &(struct txn){.user = STR("carol"),
                                   .request.bytes = {1, (unsigned char)(revision / RARE)}});
        mem_auto char *value = mem_printf("%" PRIu64, revision);
        e = (struct event){.type = revision == 1 ? EVENT_CREATED : EVENT_UPDATED,
                           .kind = kind_configmap,
                           .ns = STR("default"),
                           .name = STR("web-config"),
                           .body = doc_of("data", value)};
        entry_event(w, &e);
        doc_unref(e.body);
        return;
    }
    static const enum event_type life[] = {EVENT_CREATED, EVENT_BOUND, EVENT_STATUS, EVENT_REMOVED};
    static const char *const users[] = {"system:serviceaccount:kube-system:replicaset-controller",
                                        "system:kube-scheduler", "system:node:n1",
                                        "system:node:n1"};
    e.type = life[revision % 4];
    if (e.type == EVENT_CREATED) e.body = body;
    if (e.type == EVENT_STATUS) e.status = status;
    if (e.type == EVENT_BOUND) e.node = STR("n1");
    entry_txn(w, &(struct txn){.user = str_of(users[revision % 4]), .cause = revision - 1});
    entry_event(w, &e);
}

static void write_log(struct store *s, uint64_t events)
{
    struct error err = {0};
    struct entry_writer w = {0};
    struct doc *body = doc_of("spec", "nginx"), *status = doc_of("phase", "Running");
    struct buf entry = BUF_INIT;
    for (uint64_t first = 1, index = 1; first <= events; first += ENTRY_EVENTS, index++) {
        entry_begin(&w);
        for (uint64_t i = 0; i < ENTRY_EVENTS; i++)
            if (!add_node_event(&w, first + i, events, body, status) &&
                !add_incident_event(&w, first + i, events))
                add_event(&w, first + i, body, status);
        int64_t time_ms = START_S * INT64_C(1000) + (int64_t)first;
        buf_clear(&entry);
        entry_finish(&w, time_ms, first, &entry);
        struct record record = {index, 1, 1, first, time_ms, {entry.data, entry.len}};
        check(store_append(s, &record, 1, &err), &err);
    }
    entry_free(&w);
    buf_free(&entry);
    store_committed_set(s, store_bounds(s).last_index);
}

static bool may_all(struct past_reader *r, enum past_right right, const struct kind *kind,
                    struct str ns, struct str name)
{
    (void)r;
    (void)right;
    (void)kind;
    (void)ns;
    (void)name;
    return true;
}

/* Returns whether the answer names erin as a likely cause. */
static bool ask(const char *what, int (*answer)(struct past_question *, struct past_log *),
                struct past_log *log, struct past_params params)
{
    struct past_reader reader = {.may = may_all};
    struct past_question q = {
        .params = params, .reader = &reader, .now_ms = log->last_ms + 1000, .end_ms = UINT64_MAX};
    double start = now(), cpu = clock_s(CLOCK_PROCESS_CPUTIME_ID);
    int rc = answer(&q, log);
    if (rc) fprintf(stderr, "bench_past: %s: %s\n", what, q.err.text);
    printf("%-52s %8.1f ms, %8.1f ms of CPU %10zu bytes\n", what, (now() - start) * 1000,
           (clock_s(CLOCK_PROCESS_CPUTIME_ID) - cpu) * 1000, q.json.len);
    const char *likely = q.json.len ? strstr(q.json.data, "\"likely\":[{") : NULL;
    bool blames_erin = likely && strstr(likely, "changed by erin");
    buf_free(&q.json);
    return blames_erin;
}

static int64_t bytes_below;
static int add_size(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)path;
    (void)ftw;
    if (type == FTW_F) bytes_below += st->st_size;
    return 0;
}

static int64_t size_of(const char *dir)
{
    bytes_below = 0;
    nftw(dir, add_size, 16, FTW_PHYS);
    return bytes_below;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

/* Returns whether the cause of the incident was found. */
static bool ask_all(struct past_log *log, uint64_t events)
{
    char late[32];
    snprintf(late, sizeof late, "%" PRIu64, events - 5000);
    ask("changes of a config map that changes rarely", past_changes, log,
        (struct past_params){.resource = "cm", .ns = "default", .name = "web-config"});
    ask("the same again", past_changes, log,
        (struct past_params){.resource = "cm", .ns = "default", .name = "web-config"});
    ask("changes by a user who changes little", past_changes, log,
        (struct past_params){.user = "carol"});
    ask("the last 100 changes in a namespace", past_changes, log,
        (struct past_params){.ns = "shop"});
    ask("what 1,000 nodes reported", past_changes, log, (struct past_params){.limit = "1000"});
    ask("why a config map is as it is", past_why, log,
        (struct past_params){.resource = "cm", .ns = "default", .name = "web-config"});
    ask("a name that never was", past_changes, log,
        (struct past_params){.resource = "pods", .ns = "default", .name = "never"});
    ask("what 5,000 events changed in a namespace", past_diff, log,
        (struct past_params){.ns = "shop", .since = late});
    bool right = ask("what broke a Service", diagnosis_what_broke, log,
                     (struct past_params){.resource = "svc", .ns = "shop", .name = "shop"});
    right &= ask("what broke in a namespace", diagnosis_what_broke, log,
                 (struct past_params){.ns = "shop"});
    right &= ask("what broke in the cluster", diagnosis_what_broke, log, (struct past_params){0});
    right &= ask("the outages of all Services", diagnosis_outages, log, (struct past_params){0});
    return right;
}

static void compress_log(struct store *s, const char *dir)
{
    struct error err = {0};
    struct compressor *c = compressor_new(s, 0);
    double cpu = clock_s(CLOCK_PROCESS_CPUTIME_ID);
    int rc = store_roll(s, &err);
    while (!rc) rc = compressor_compress(c, true, &err);
    check(rc == E_NOTFOUND ? 0 : rc, &err);
    compressor_free(c);
    mem_auto char *log_dir = mem_printf("%s/log", dir);
    printf("compressed log: %.0f MB in %.1f s of CPU\n", (double)size_of(log_dir) / 1e6,
           clock_s(CLOCK_PROCESS_CPUTIME_ID) - cpu);
}

int main(int argc, char **argv)
{
    uint64_t events = argc > 1 ? strtoull(argv[1], NULL, 10) : 10000000;
    char made[] = "bench-past-XXXXXX", *dir = argc > 2 ? argv[2] : mkdtemp(made);
    struct error err = {0};
    struct store *s;
    const struct store_options options = {.dir = dir, .create = true, .no_sync = true};
    check(store_open(&s, &options, &err), &err);
    struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    check(store_identity_set(s, &identity, &err), &err);
    check(store_hard_state_set(s, 1, 0, &err), &err);
    double start = now();
    if (store_bounds(s).last_index < store_bounds(s).first_index) write_log(s, events);
    printf("log: %" PRIu64 " events, %.0f MB, written in %.1f s\n", events,
           (double)size_of(dir) / 1e6, now() - start);
    mem_auto char *index_dir = mem_printf("%s/past-index", dir);
    struct past_log log = {.store = s, .index = past_index_new(index_dir)};
    start = now();
    check(past_log_refresh(&log, &err), &err);
    printf("the end of the log is indexed in %.2f s\n", now() - start);
    start = now();
    while (past_index_work(log.index, &log)) continue;
    printf("index: %.0f MB in %.1f s\n", (double)size_of(index_dir) / 1e6, now() - start);

    bool right = true;
    for (int compressed = 0; compressed < 2; compressed++) {
        if (compressed) compress_log(s, dir);
        /* Both rounds start like a master that has just started, with no segment open. */
        store_close(s);
        check(store_open(&s, &options, &err), &err);
        log.store = s;
        right &= ask_all(&log, events);
    }
    if (!right) fputs("bench_past: the cause of the incident was not found\n", stderr);
    store_close(s);
    if (argc <= 2) nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    return !right;
}
