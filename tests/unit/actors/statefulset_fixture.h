/* What the tests of stateful sets share: a set, its pods and its status. */
#pragma once

#include "actors/fixture.h"

#include "kube/defaults/defaults.h"

/* A set; `spec` gets the fields that differ from the defaults, each with a comma after it. */
static inline void create_set(struct fixture *s, int replicas, const char *spec)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'web'},'spec':{%s'replicas':%d,'serviceName':'www',"
                   "'selector':{'matchLabels':{'app':'web'}},'template':{'metadata':{'labels':"
                   "{'app':'web'}},'spec':{'containers':[{'name':'c','image':'one'}]}}}}",
                   spec, replicas);
    buf_auto struct buf given = BUF_INIT, whole = BUF_INIT;
    fixture_json(text, &given);
    defaults_apply(kind_statefulset, mp_read(given.data, given.len), &whole);
    struct object_parts parts = {0};
    struct error err = {0};
    assert_int_equal(object_split(kind_statefulset, mp_read(whole.data, whole.len), &parts, &err),
                     0);
    struct command *c = fixture_command_on(COMMAND_CREATE, kind_statefulset, "web");
    c->body = parts.body;
    c->status = parts.status;
    assert_int_equal(fixture_send(s, c).http, 201);
}

static inline struct fixture *open_with(int replicas, const char *spec)
{
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    create_set(s, replicas, spec);
    return s;
}

static inline void edit(struct fixture *s, const char *path, const char *value)
{
    assert_int_equal(fixture_edit(s, kind_statefulset, "web", path, value).http, 200);
}

static inline void set_image(struct fixture *s, const char *image)
{
    mem_auto char *containers = mem_printf("[{'name':'c','image':'%s'}]", image);
    edit(s, "spec.template.spec.containers", containers);
}

/* "web-0:one web-1:two-": names and images; a dash marks pods that are being deleted. */
static inline void assert_pods(struct fixture *s, const char *wanted)
{
    buf_auto struct buf b = BUF_INIT;
    buf_puts(&b, "");
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        struct mp container = mp_at(doc_path(a->object->body, "spec.containers"), 0);
        struct str image = mp_str(mp_get(container, "image"));
        buf_printf(&b, "%s%s:%.*s%s", b.len ? " " : "", a->name, (int)image.n, image.p,
                   a->object->deleted_s ? "-" : "");
    }
    assert_string_equal(b.data, wanted);
}

static inline int64_t count_of(struct fixture *s, const char *field)
{
    return fixture_status(fixture_get(s, kind_statefulset, "web"), field);
}

static inline struct str text_of(struct fixture *s, const char *field)
{
    return mp_str(status_path(fixture_get(s, kind_statefulset, "web")->status, field));
}

static inline void set_phase(struct fixture *s, const char *pod, const char *phase, bool ready)
{
    mem_auto char *status =
        mem_printf("{'phase':'%s','conditions':[{'type':'Ready','status':'%s'}]}", phase,
                   ready ? "True" : "False");
    fixture_set_status(s, kind_pod, pod, status);
}

static inline bool has_event(struct fixture *s, const char *reason, const char *part)
{
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL)) {
        struct str message = mp_str(doc_path(a->object->body, "message"));
        mem_auto char *text = mem_strndup(message.p, message.n);
        if (mp_is(doc_path(a->object->body, "reason"), reason) && strstr(text, part)) return true;
    }
    return false;
}

/* How often events with this reason were recorded. */
static inline int64_t count_events(struct fixture *s, const char *reason)
{
    int64_t n = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        if (mp_is(doc_path(a->object->body, "reason"), reason))
            n += mp_i64(doc_path(a->object->body, "count"), 1);
    return n;
}

/* For open_with: each pod gets a claim. */
#define CLAIMS                                                                                     \
    "'volumeClaimTemplates':[{'metadata':{'name':'data','labels':{'a':'b'}},'spec':{"              \
    "'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}],"
