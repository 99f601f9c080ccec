/* A node's view while masters come, go, and tell it of the network. */
#include "deadline.h"
#include "node/network/view_helper.h"

#include "net/http_server/http_server.h"
#include "node/api/node_api.h"
#include "node/network/feed/feed.h"

#include <unistd.h>

/* A master's API server on the test's loop. It keeps each stream open. */
struct master {
    struct http_server *server;
    struct http_exchange *streams[VIEW_PARTS]; /* NULL: nobody listens */
    char since[VIEW_PARTS][24], token[32];     /* of the last requests */
    unsigned asked;
    int refuses; /* the status to refuse with; 0: none */
};

struct fixture {
    uv_loop_t loop;
    struct master masters[2];
    struct node_api *api;
    struct view *view;
    struct view_listener listener;
    struct feed *feed;
    unsigned settled;
};

static void copy_text(struct str from, char *to, size_t size)
{
    snprintf(to, size, "%.*s", (int)from.n, from.p ? from.p : "");
}

static void stream_gone(struct http_exchange *x, void *data)
{
    struct master *m = data;
    for (int i = 0; i < VIEW_PARTS; i++)
        if (m->streams[i] == x) m->streams[i] = NULL;
}

static void on_request(void *ctx, struct http_exchange *x)
{
    struct master *m = ctx;
    int part = http_param(x, "kinds").n ? VIEW_PODS : VIEW_CLUSTER;
    copy_text(http_param(x, "since"), m->since[part], sizeof m->since[part]);
    copy_text(http_header(x, "Authorization"), m->token, sizeof m->token);
    m->asked++;
    if (m->refuses) {
        http_reply(x, m->refuses, "text/plain", NULL, "no", 2);
        return;
    }
    http_set_data(x, m, stream_gone);
    m->streams[part] = x;
}

static void begin_at(struct master *m, enum view_part part, const char *how, unsigned revision)
{
    mem_auto char *header =
        mem_printf("Logship-Network: %s\r\nLogship-Revision: %u\r\n", how, revision);
    http_stream_begin(m->streams[part], 200, "application/x-msgpack", header);
}

static void begin(struct master *m, enum view_part part, const char *how)
{
    begin_at(m, part, how, 100);
}

/* Tells of a Service, or of another object of that kind; json NULL: it has gone. */
static void tell(struct master *m, enum view_part part, const struct kind *kind, const char *name,
                 const char *json)
{
    struct buf buf_auto record = BUF_INIT, doc = BUF_INIT;
    struct ident *id = ident_new(kind, istr_of("shop"), str_of(name));
    struct object *o = NULL;
    if (json) {
        struct object_parts parts;
        assert_int_equal(json_parse(json, strlen(json), &doc, NULL), 0);
        assert_int_equal(object_split(kind, mp_read(doc.data, doc.len), &parts, NULL), 0);
        o = object_new(ident_ref(id), parts.body, parts.status);
        o->node = istr_of("n2");
    }
    network_record_write(id, o, &record);
    http_stream_write(m->streams[part], record.data, record.len);
    object_unref(o);
    ident_unref(id);
}

static void tell_revision(struct master *m, enum view_part part, uint64_t revision)
{
    struct buf buf_auto record = BUF_INIT;
    network_record_write_revision(revision, NETWORK_TYPES, &record);
    http_stream_write(m->streams[part], record.data, record.len);
}

static const char service[] = "{\"metadata\":{},\"spec\":{\"clusterIP\":\"10.96.0.9\"}}";
static const char pod[] = "{\"metadata\":{},\"spec\":{\"containers\":[]},\"status\":{\"podIPs\":[{"
                          "\"ip\":\"10.1.2.3\"}]}}";

#define WAIT(s, condition)                                                                         \
    do {                                                                                           \
        struct deadline until = deadline_new();                                                    \
        while (!(condition) && !deadline_has_passed(until)) uv_run(&(s)->loop, UV_RUN_ONCE);       \
        assert_true(condition);                                                                    \
    } while (0)

static bool knows(const struct fixture *s, const char *name)
{
    return view_find_service(s->view, STR("shop"), str_of(name)) != NULL;
}

static unsigned pods_known(const struct fixture *s)
{
    unsigned count = 0;
    for (size_t i = 0; view_next_pod(s->view, &i);) count++;
    return count;
}

/* The master that is asked next for this part. */
static struct master *asked(struct fixture *s, enum view_part part)
{
    WAIT(s, s->masters[0].streams[part] || s->masters[1].streams[part]);
    return &s->masters[s->masters[0].streams[part] ? 0 : 1];
}

static void welcome(struct fixture *s, const char *token)
{
    struct buf buf_auto addresses = BUF_INIT;
    mp_put_array(&addresses, 2);
    mp_put_z(&addresses, http_server_address(s->masters[0].server));
    mp_put_z(&addresses, http_server_address(s->masters[1].server));
    node_api_welcome(s->api, (struct str){addresses.data, addresses.len}, str_of(token));
}

static void hear_settled(struct view_listener *l)
{
    container_of(l, struct fixture, listener)->settled++;
}

static int setup(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    *state = s;
    uv_loop_init(&s->loop);
    for (int i = 0; i < 2; i++) {
        struct http_server_options o = {.loop = &s->loop,
                                        .address = "127.0.0.1:0",
                                        .handle = on_request,
                                        .ctx = &s->masters[i]};
        if (http_server_start(&s->masters[i].server, &o, NULL)) return -1;
    }
    s->api = node_api_new(NULL);
    s->view = view_new(istr_of("n1"));
    s->listener.settled = hear_settled;
    view_listen(s->view, &s->listener);
    s->feed = feed_open(&s->loop, s->api, s->view);
    welcome(s, "one");
    return 0;
}

static int teardown(void **state)
{
    struct fixture *s = *state;
    feed_close(s->feed);
    for (int i = 0; i < 2; i++) http_server_stop(s->masters[i].server, NULL, NULL);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&s->loop), 0);
    view_free(s->view);
    node_api_free(s->api);
    mem_free(s);
    return 0;
}

/* The first master has told of the service "a" at revision 10. */
static struct master *first_records(struct fixture *s)
{
    struct master *m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "0");
    begin(m, VIEW_CLUSTER, "whole");
    tell(m, VIEW_CLUSTER, kind_service, "a", service);
    tell_revision(m, VIEW_CLUSTER, 10);
    WAIT(s, s->settled == 1);
    assert_true(knows(s, "a"));
    return m;
}

static void another_master_goes_on(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    assert_string_equal(m->token, "Bearer one");
    welcome(s, "two");
    tell(m, VIEW_CLUSTER, kind_service, "b", service);
    tell_revision(m, VIEW_CLUSTER, 12);
    WAIT(s, s->settled == 2); /* a new token does not disturb the stream */
    assert_true(knows(s, "b"));
    tell(m, VIEW_CLUSTER, kind_service, "c", service); /* an incomplete sync */
    m->refuses = 503;
    http_stream_break(m->streams[VIEW_CLUSTER]);
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    struct master *other = asked(s, VIEW_CLUSTER);
    assert_ptr_not_equal(m, other);
    assert_string_equal(other->since[VIEW_CLUSTER], "12");
    assert_string_equal(other->token, "Bearer two");
    begin(other, VIEW_CLUSTER, "changes");
    tell(other, VIEW_CLUSTER, kind_service, "a", NULL);
    tell_revision(other, VIEW_CLUSTER, 15);
    WAIT(s, s->settled == 3);
    assert_false(knows(s, "a"));
    assert_true(knows(s, "b"));
    assert_int_equal(view_revision(s->view, VIEW_CLUSTER), 15);
}

static void a_whole_record_set_replaces_what_was_known(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    http_stream_end(m->streams[VIEW_CLUSTER]);
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "10");
    begin(m, VIEW_CLUSTER, "whole");
    tell(m, VIEW_CLUSTER, kind_service, "b", service);
    WAIT(s, knows(s, "b"));
    http_stream_break(m->streams[VIEW_CLUSTER]); /* it is not complete */
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    assert_true(knows(s, "a"));
    m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "0");
    begin(m, VIEW_CLUSTER, "whole");
    tell(m, VIEW_CLUSTER, kind_service, "c", service);
    tell_revision(m, VIEW_CLUSTER, 30);
    WAIT(s, s->settled == 2);
    assert_false(knows(s, "a") || knows(s, "b"));
    assert_true(knows(s, "c"));
    assert_int_equal(view_revision(s->view, VIEW_CLUSTER), 30);
}

/* One that started on an empty disk, or was put back to an old copy. */
static void masters_that_know_less_are_not_believed(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    http_stream_end(m->streams[VIEW_CLUSTER]);
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    m = asked(s, VIEW_CLUSTER);
    begin_at(m, VIEW_CLUSTER, "whole", 9);
    tell_revision(m, VIEW_CLUSTER, 9);
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    assert_true(knows(s, "a"));
    m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "10");
    feed_forget(s->feed); /* the operator says that they are the right ones */
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "0");
    begin_at(m, VIEW_CLUSTER, "whole", 9);
    tell(m, VIEW_CLUSTER, kind_service, "b", service);
    tell_revision(m, VIEW_CLUSTER, 9);
    WAIT(s, s->settled == 2);
    assert_true(!knows(s, "a") && knows(s, "b"));
}

static void what_cannot_be_read_is_asked_for_again(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    http_stream_write(m->streams[VIEW_CLUSTER], "\0\0\0\4oops", 8);
    WAIT(s, !m->streams[VIEW_CLUSTER]);
    m = asked(s, VIEW_CLUSTER);
    assert_string_equal(m->since[VIEW_CLUSTER], "0");
    assert_true(knows(s, "a"));
}

static void a_master_that_refuses_is_asked_rarely(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    m->refuses = (m == &s->masters[0]) ? 403 : 404;
    s->masters[m == &s->masters[0]].refuses = 503;
    http_stream_break(m->streams[VIEW_CLUSTER]);
    m->asked = 0;
    uint64_t begin_ms = uv_now(&s->loop);
    WAIT(s, m->asked == 2);
    assert_true(uv_now(&s->loop) - begin_ms >= 100);
    assert_true(knows(s, "a"));
}

/* With a policy, but without pods, nothing would be allowed. */
static void pods_are_known_while_there_are_policies(void **state)
{
    struct fixture *s = *state;
    struct master *m = first_records(s);
    assert_null(m->streams[VIEW_PODS]);
    tell(m, VIEW_CLUSTER, kind_networkpolicy, "p", "{\"metadata\":{},\"spec\":{}}");
    tell_revision(m, VIEW_CLUSTER, 20);
    struct master *pods = asked(s, VIEW_PODS);
    assert_string_equal(pods->since[VIEW_PODS], "0");
    assert_int_equal(s->settled, 1);
    begin(pods, VIEW_PODS, "whole");
    tell(pods, VIEW_PODS, kind_pod, "a", pod);
    tell_revision(pods, VIEW_PODS, 21);
    WAIT(s, s->settled == 2);
    assert_int_equal(pods_known(s), 1);
    tell(m, VIEW_CLUSTER, kind_networkpolicy, "p", NULL);
    tell_revision(m, VIEW_CLUSTER, 22);
    WAIT(s, s->settled == 3);
    assert_int_equal(pods_known(s), 0);
    WAIT(s, !pods->streams[VIEW_PODS]);
    tell(m, VIEW_CLUSTER, kind_networkpolicy, "q", "{\"metadata\":{},\"spec\":{}}");
    tell_revision(m, VIEW_CLUSTER, 23);
    pods = asked(s, VIEW_PODS);
    assert_string_equal(pods->since[VIEW_PODS], "0");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(another_master_goes_on),
        TEST(a_whole_record_set_replaces_what_was_known),
        TEST(masters_that_know_less_are_not_believed),
        TEST(what_cannot_be_read_is_asked_for_again),
        TEST(a_master_that_refuses_is_asked_rarely),
        TEST(pods_are_known_while_there_are_policies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
