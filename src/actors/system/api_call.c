#include "actors/system/api_call.h"

#include "base/mem.h"
#include "kube/aggregation/api_service.h"

bool api_calls_possible(const struct system *s)
{
    return system_get_options(s)->api_caller && system_has_feature(s, FEATURE_EXTENSIONS);
}

struct object *api_call_service(struct system *s, struct str name)
{
    struct object *o = world_get(system_world(s), kind_apiservice, NULL, name);
    bool remote = o && api_calls_possible(s) && api_service_is_remote(doc_path(o->body, "spec"));
    return remote ? o : NULL;
}

struct api_call *api_call_new(struct object *service, const char *user, const char *rest)
{
    struct str group = mp_str(doc_path(service->body, "spec.group")),
               version = mp_str(doc_path(service->body, "spec.version"));
    struct api_call *c = mem_new(struct api_call);
    c->service = object_ref(service);
    c->method = "GET";
    c->path = mem_printf("/apis/%.*s/%.*s%s", STR_ARGS(group), STR_ARGS(version), rest);
    c->user = user;
    c->timeout_ms = 5000;
    return c;
}

struct api_call *api_call_to_kubelet(struct object *node, const char *target)
{
    struct api_call *c = mem_new(struct api_call);
    c->kubelet = object_ref(node);
    c->method = "GET";
    c->path = mem_strdup(target);
    c->timeout_ms = 5000;
    return c;
}

void api_call_start(struct system *s, struct api_call *c, void (*done)(struct api_call *c),
                    void *data)
{
    struct api_caller *caller = system_get_options(s)->api_caller;
    c->done = done;
    c->data = data;
    caller->call(caller, c);
}

void rewrite_request_clear(struct rewrite_request *r)
{
    for (size_t i = 0; i < r->count; i++) object_unref(r->objects[i]);
    mem_free(r->objects);
    object_unref(r->crd);
    *r = (struct rewrite_request){0};
}

void api_call_end(struct api_call *c)
{
    if (c->done) c->done(c);
    for (int i = 0; i < API_CALL_PARAMS; i++) buf_free(&c->params[i].value);
    object_unref(c->service);
    rewrite_request_clear(&c->rewrite);
    object_unref(c->peer.member);
    object_unref(c->peer.secret);
    doc_unref(c->peer.known);
    doc_unref(c->answer);
    object_unref(c->kubelet);
    mem_free(c->path);
    mem_free(c);
}

const char *const *api_call_groups(const char *user)
{
    static const char *const masters[] = {"system:masters", "system:authenticated", NULL};
    static const char *const accounts[] = {"system:serviceaccounts",
                                           "system:serviceaccounts:kube-system",
                                           "system:authenticated", NULL};
    return strcmp(user, API_CALL_AGGREGATOR) == 0 ? masters : accounts;
}
