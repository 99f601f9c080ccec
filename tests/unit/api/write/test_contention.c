/* Concurrent writes of one object that name no version all succeed, at a cost that grows linearly. */
#include "api/local_http.h"
#include "api/server/api_internal.h"

#define BUDGETS "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
#define MERGE   "Content-Type: application/merge-patch+json\r\n"
#define APPLY   "Content-Type: application/apply-patch+yaml\r\n"

enum { CLIENTS = 200 };

static unsigned commands;
/* If `holds` is set, the next command of a request that has the turn is kept in `held`. */
static bool holds;
static struct command *held;

static void count_command(struct gate *g, struct command *c, struct inbox *home)
{
    commands++;
    if (holds && c->trying_ms) {
        holds = false;
        held = c;
    } else {
        local_command(g, c, home);
    }
}

/* Returns the text with the client's number for each #, and " for each '. */
static char *numbered(const char *text, unsigned client)
{
    struct buf out = BUF_INIT;
    for (; *text; text++)
        if (*text == '#')
            buf_printf(&out, "%u", client + 1);
        else
            buf_putc(&out, *text == '\'' ? '"' : *text);
    return out.data;
}

struct write {
    const char *method, *target, *headers, *body;
};

static struct response *begin(struct local_cluster *c, struct write w, unsigned client)
{
    mem_auto char *target = numbered(w.target, client), *body = numbered(w.body, client);
    return request_begin(c, w.method, target, w.headers, str_of(body));
}

static void finish(struct local_cluster *c, struct response *a)
{
    response_wait(c, a);
    if (a->status / 100 != 2) fail_msg("%s", a->body.data);
    response_free(c, a);
}

/* Sends the write from all clients at once, and returns the number of commands. */
static unsigned race(struct local_cluster *c, unsigned clients, struct write w)
{
    struct response *all[CLIENTS];
    c->gate.command = count_command;
    commands = 0;
    for (unsigned i = 0; i < clients; i++) all[i] = begin(c, w, i);
    for (unsigned i = 0; i < clients; i++) finish(c, all[i]);
    return commands;
}

static const struct write patch_key = {"PATCH", CONFIGMAPS "/c000", MERGE, "{'data':{'k#':'v'}}"};

static void every_kind_of_unconditional_write_succeeds(void **state)
{
    struct local_cluster *c = *state;
    const struct write writes[] = {
        patch_key,
        {"PUT", CONFIGMAPS "/c001", NULL, "{'metadata':{'name':'c001'},'data':{'k':'#'}}"},
        {"PATCH", CONFIGMAPS "/new?fieldManager=m#", APPLY,
         "{'apiVersion':'v1','kind':'ConfigMap','data':{'k#':'v'}}"},
        {"PUT", "/api/v1/namespaces/default/endpoints/new", NULL,
         "{'metadata':{'name':'new','labels':{'k':'#'}}}"},
        {"PATCH", SETS "/s/status", MERGE, "{'status':{'replicas':#}}"},
        {"PATCH", SETS "/s/scale", MERGE, "{'spec':{'replicas':#}}"},
    };
    create_configmaps(c, 2);
    race(c, 1,
         (struct write){"POST", SETS, NULL,
                        "{'metadata':{'name':'s'},'spec':{'selector':{'matchLabels':{'a':'b'}},"
                        "'template':{'metadata':{'labels':{'a':'b'}},'spec':{'containers':[{"
                        "'name':'c','image':'i'}]}}}}"});
    for (size_t i = 0; i < COUNT_OF(writes); i++)
        assert_in_range(race(c, CLIENTS, writes[i]), CLIENTS - 1, 4 * CLIENTS);
    assert_int_equal(mp_get(request(c, "GET", CONFIGMAPS "/c000", NULL), "data").count, CLIENTS);
    assert_int_equal(mp_get(request(c, "GET", CONFIGMAPS "/new", NULL), "data").count, CLIENTS);
    assert_int_equal(race(c, 1, writes[1]), 1);
}

static void concurrent_evictions_share_one_budget(void **state)
{
    struct local_cluster *c = *state;
    race(c, CLIENTS,
         (struct write){
             "POST", PODS, NULL,
             "{'metadata':{'name':'p#'},'spec':{'containers':[{'name':'c','image':'i'}]}}"});
    race(c, CLIENTS,
         (struct write){
             "PATCH", PODS "/p#/status", MERGE,
             "{'status':{'phase':'Running','conditions':[{'type':'Ready','status':'True'}]}}"});
    race(c, 1,
         (struct write){"POST", BUDGETS, NULL, "{'metadata':{'name':'b'},'spec':{'selector':{}}}"});
    race(c, 1,
         (struct write){"PATCH", BUDGETS "/b/status", MERGE,
                        "{'status':{'observedGeneration':1,'disruptionsAllowed':1000}}"});
    const struct write evict = {"POST", PODS "/p#/eviction", NULL, "{'metadata':{'name':'p#'}}"};
    assert_in_range(race(c, CLIENTS, evict), 2 * CLIENTS, 5 * CLIENTS);
    assert_int_equal(number_at(request(c, "GET", BUDGETS "/b", NULL), "status.disruptionsAllowed"),
                     1000 - CLIENTS);
}

/* The held command stands for a webhook that is slow, or that waits for one of the other writes. */
static void neither_a_stalled_write_nor_a_departed_client_blocks_the_line(void **state)
{
    struct local_cluster *c = *state;
    struct response *all[20];
    unsigned done = 0;
    create_configmaps(c, 1);
    c->gate.command = count_command;
    holds = true;
    for (unsigned i = 0; i < COUNT_OF(all); i++) all[i] = begin(c, patch_key, i);
    struct deadline until = deadline_new();
    while (!held && !deadline_has_passed(until)) uv_run(&c->loop, UV_RUN_ONCE);
    for (unsigned i = 10; i < COUNT_OF(all); i++) response_free(c, all[i]);
    while (done < 9 && !deadline_has_passed(until)) {
        uv_run(&c->loop, UV_RUN_ONCE);
        done = 0;
        for (unsigned i = 0; i < 10; i++) done += all[i]->done;
    }
    assert_in_range(done, 9, 10);
    assert_non_null(held);
    local_command(&c->gate, held, &c->inbox);
    for (unsigned i = 0; i < 10; i++) finish(c, all[i]);
    /* The writes of the departed clients must end before the cluster does. */
    while (c->api->contention_lines.count && !deadline_has_passed(until))
        uv_run(&c->loop, UV_RUN_ONCE);
    assert_int_equal(c->api->contention_lines.count, 0);
}

static void replace_object_first(struct gate *g, struct command *command, struct inbox *home)
{
    struct local_cluster *c = container_of(g, struct local_cluster, gate);
    system_send(c->system, command_new(COMMAND_DELETE, command->kind, command->ns,
                                       str_of(command->name), command->who));
    local_create(c, command->kind, command->ns, command->name, doc_empty(), NULL);
    local_turn(&c->check);
    local_command(g, command, home);
}

static void deleting_a_collection_leaves_a_replaced_object_without_a_conflict(void **state)
{
    struct local_cluster *c = *state;
    create_configmaps(c, 1);
    c->gate.command = replace_object_first;
    request(c, "DELETE", CONFIGMAPS, NULL);
    assert_int_equal(last_response->status, 200);
    assert_int_equal(item_count(request(c, "GET", CONFIGMAPS, NULL)), 1);
}

/* Makes the next command conflict although its object stays, as a leader of an older version may. */
static void conflict_once(struct gate *g, struct command *command, struct inbox *home)
{
    g->command = local_command;
    command->revision = INT64_MAX;
    local_command(g, command, home);
}

static void deleting_a_collection_fails_if_a_conflict_leaves_an_object(void **state)
{
    struct local_cluster *c = *state;
    create_configmaps(c, 2);
    c->gate.command = conflict_once;
    request(c, "DELETE", CONFIGMAPS, NULL);
    assert_int_equal(last_response->status, 409);
    assert_int_equal(item_count(request(c, "GET", CONFIGMAPS, NULL)), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_kind_of_unconditional_write_succeeds),
        TEST(concurrent_evictions_share_one_budget),
        TEST(deleting_a_collection_leaves_a_replaced_object_without_a_conflict),
        TEST(deleting_a_collection_fails_if_a_conflict_leaves_an_object),
        TEST(neither_a_stalled_write_nor_a_departed_client_blocks_the_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
