#include "master.h"

#include "client.h"
#include "machine.h"
#include "provider.h"

#include "api/audit/audit_trail.h"
#include "base/mem.h"
#include "history/query/past_thread.h"
#include "master/process/master_internal.h"
#include "net/tls/jwt.h"
#include "proto/codec/json.h"
#include "setup/master/master_args.h"
#include "store/lifecycle/committer.h"
#include "store/store_internal.h"

/* No input can know this token, so no visitor may do everything. */
#define ADMIN_TOKEN        MARK_SECRET "-admin"
#define STATIC_TOKEN       "k4static9token2x"
#define IMPERSONATOR_TOKEN "k4impersonator7x"
#define LISTED_TOKEN       "k4listed5token8x"

enum { START_STEPS = 30, START_STEP_MS = 100, CLEANUP_ROUNDS = 4 };

static struct master *master;
static struct jwt_key *account_key;

/* --- What takes the place of the threads without an event loop --- */

static void disk_answer(struct inbox_task *task)
{
    struct disk_job *job = container_of(task, struct disk_job, task);
    job->done(job, job->status);
}

/* A single master never truncates or resets its log. */
static void disk_submit(struct disk *d, struct disk_job *job)
{
    if (job->type == DISK_CALL)
        job->status = job->call(job, d->store);
    else if (job->type != DISK_APPEND ||
             (job->status = store_append(d->store, job->records, job->count, &machine_error)))
        machine_fail("the master cannot write its log: %s", machine_error.text);
    job->task.run = disk_answer;
    inbox_post(&master->inbox, &job->task);
}

static uint64_t disk_stuck_ms(struct disk *d)
{
    (void)d;
    return 0;
}

typeof(committer_start) __wrap_committer_start;
struct disk *__wrap_committer_start(struct store *s, struct inbox *home)
{
    static struct disk disk = {.submit = disk_submit, .stuck_ms = disk_stuck_ms};
    master = container_of(home, struct master, inbox);
    disk.store = s;
    s->no_sync = true;
    return &disk;
}

typeof(past_thread_start) __wrap_past_thread_start;
struct past_thread *__wrap_past_thread_start(struct store *store, const char *index_dir)
{
    (void)store, (void)index_dir;
    return NULL;
}

typeof(past_thread_post) __wrap_past_thread_post;
int __wrap_past_thread_post(struct past_thread *p, struct past_task *t)
{
    (void)p, (void)t;
    return E_BUSY;
}

/* The list is kept apart from the table in src/api/plain_paths.c, so that opening another path fails here. A path in
 * another spelling is not judged. */
static bool is_open_to_strangers(struct str verb, struct str uri)
{
    static const char *const prefixes[] = {"/version", "/healthz",    "/livez",
                                           "/readyz",  "/logship/ui", "/logship/login"};
    if (!str_starts(uri, "/") || memchr(uri.p, '%', uri.n)) return true;
    for (size_t i = 0; i < COUNT_OF(prefixes); i++)
        if (str_starts(uri, prefixes[i])) return true;
    /* The fuzzer for the API binds a role for the second path. */
    return (str_is(verb, "get") && str_starts(uri, "/logship/join")) ||
           str_starts(uri, "/openid/v1/jwks");
}

static void audit_check(struct audit_backend *b, struct str line)
{
    (void)b;
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(line.p, line.n, &packed, NULL) || memchr(line.p, '\n', line.n - 1))
        machine_fail("an audit event is not one line of JSON: %.*s", STR_ARGS(line));
    if (!visit_is_by_stranger()) return;
    struct mp event = mp_read_buf(&packed), user = mp_path(event, "user.username");
    bool is_served = mp_i64(mp_path(event, "responseStatus.code"), 400) < 400;
    if ((mp_str(user).n && !mp_is(user, "system:anonymous")) ||
        (is_served &&
         !is_open_to_strangers(mp_str(mp_get(event, "verb")), mp_str(mp_get(event, "requestURI")))))
        machine_fail("a stranger was let in: %.*s", STR_ARGS(line));
}

typeof(audit_trail_add) __real_audit_trail_add, __wrap_audit_trail_add;
void __wrap_audit_trail_add(struct audit_trail *t, struct audit_backend *b)
{
    b->take = audit_check;
    __real_audit_trail_add(t, b);
}

/* --- The start --- */

static void master_main(void *arg)
{
    (void)arg;
    machine_must(master_run(master_args(), &machine_error));
}

static void master_parse_options(void)
{
    const struct str tokens = STR(ADMIN_TOKEN ",admin,1,system:masters\n" STATIC_TOKEN
                                              ",bob,2,\"readers,others\"\n" IMPERSONATOR_TOKEN
                                              ",carol,3,impersonators\n");
    const struct str policy =
        STR("{apiVersion: audit.k8s.io/v1, kind: Policy, omitManagedFields: true, "
            "rules: [{level: RequestResponse}]}");
    const char *const options[][2] = {
        {"--dir", machine_path("data")},
        {"--id", "1"},
        {"--cluster", "11111111-2222-4333-8444-555555555555"},
        {"--api", "127.0.0.1:6443"},
        {"--peer", "127.0.0.1:7000"},
        {"--node", "127.0.0.1:7001"},
        {"--node-port-of", "127.0.0.1:7001"},
        {"--ca", machine_path("ca")},
        {"--ca-key", machine_path("ca.key")},
        {"--cert", machine_path("server")},
        {"--key", machine_path("server.key")},
        {"--account-key", machine_path("account.key")},
        {"--seal-key", machine_file("seal.key", STR("thirty-two bytes for the secrets"))},
        {"--join-tokens", machine_file("join-tokens", STR(LISTED_TOKEN "\n"))},
        {"--tokens", machine_file("tokens", tokens)},
        {"--legacy-behavior", "disabled"},
        {"--audit", "all"},
        {"--audit-log-path", machine_path("audit.log")},
        {"--audit-policy-file", machine_file("audit-policy", policy)},
        {"--oidc-issuer-url", PROVIDER_URL},
        {"--oidc-ca-file", machine_path("ca")},
        {"--oidc-client-id", "logship"},
        {"--oidc-groups-claim", "groups"},
        {"--web-ui-client-id", "logship"},
        {"--web-ui-client-secret-file", machine_file("client-secret", STR(MARK_SECRET))},
    };
    static const char *argv[2 + 2 * COUNT_OF(options) + 1] = {"master", "--manage-keys"};
    memcpy(argv + 2, options, sizeof options);
    if (!options_parse("master", master_rows, COUNT_OF(argv) - 1, (char **)argv) ||
        !master_args_complete(NULL))
        machine_fail("the master refuses its options");
}

void master_post(const char *path, const char *body, struct buf *packed)
{
    struct client c;
    mem_auto char *request = mem_printf(
        "POST %s HTTP/1.0\r\nAuthorization: Bearer " ADMIN_TOKEN "\r\nAccept: application/json\r\n"
        "Content-Type: application/yaml\r\nContent-Length: %zu\r\n\r\n%s",
        path, strlen(body), body);
    client_connect(&c, MASTER_API_PORT, CLIENT_PLAIN, STR(""), false);
    client_send(&c, str_of(request));
    client_receive(&c);
    client_close(&c);
    if (!str_starts(buf_str(&c.received), "HTTP/1.1 20"))
        machine_fail("POST %s: %.*s", path, STR_ARGS(buf_str(&c.received)));
    const char *json = strstr(c.received.data, "\r\n\r\n");
    if (packed) machine_must(json_parse(json, strlen(json), packed, &machine_error));
    buf_free(&c.received);
    machine_wait(START_STEP_MS);
}

static void master_create_objects(void)
{
    static const struct {
        const char *path, *body;
    } objects[] = {
        {.path = "/api/v1/nodes", .body = "metadata: {name: n1}"},
        {.path = "/api/v1/namespaces/default/configmaps",
         .body = "{metadata: {name: private}, data: {key: " MARK_PRIVATE "}}"},
        {.path = "/api/v1/namespaces/default/secrets",
         .body = "{metadata: {name: secret}, data: {key: " MARK_SECRET "}}"},
        {.path = "/api/v1/namespaces/default/pods",
         .body = "{metadata: {name: web}, spec: {nodeName: n1, tolerations: [{operator: Exists}], "
                 "containers: [{name: main, image: " MARK_PRIVATE
                 ", envFrom: [{configMapRef: {name: private}}]}]}}"},
    };
    for (size_t i = 0; i < COUNT_OF(objects); i++)
        master_post(objects[i].path, objects[i].body, NULL);
}

void master_start(void)
{
    uv_thread_t thread;
    machine_must(jwt_key_make(machine_path("account.key"), &machine_error));
    machine_must(jwt_key_load(&account_key, machine_path("account.key"), &machine_error));
    /* The provider signs with the same key, because making another one would double the time of the start. */
    provider_start(account_key);
    master_parse_options();
    uv_thread_create(&thread, master_main, NULL);
    for (unsigned i = 0; i < START_STEPS; i++) machine_wait(START_STEP_MS);
    master_create_objects();
    visit_define("static-token", STR(STATIC_TOKEN));
    visit_define("impersonator-token", STR(IMPERSONATOR_TOKEN));
    visit_define("listed-token", STR(LISTED_TOKEN));
}

const struct jwt_key *master_account_key(void)
{
    return account_key;
}

uint64_t master_state(void)
{
    return master->core.world->revision + system_load(master->core.system).open_events;
}

/* --- Deleting what a visit has created --- */

static struct list deletions = {&deletions, &deletions};

static void note_creation(struct subscriber *s, const struct change *change)
{
    if (change->before || !change->after) return;
    const struct object *o = change->after;
    struct command *c =
        command_new(COMMAND_DELETE, o->id->kind, o->id->ns, object_name(o), istr_of(s->name));
    c->grace_s = 0;
    list_push(&deletions, &c->link);
}

void master_visit(const struct port *port, struct str input)
{
    static struct subscriber creations = {.changed = note_creation};
    if (!creations.name) {
        creations.name = "fuzzer";
        world_subscribe(master->core.world, &creations);
    }
    visit_play(port, input);
    for (unsigned i = 0; i < CLEANUP_ROUNDS && !list_empty(&deletions); i++) {
        for (struct list *it; (it = list_shift(&deletions));)
            system_send(master->core.system, container_of(it, struct command, link));
        machine_wait(START_STEP_MS);
    }
}
