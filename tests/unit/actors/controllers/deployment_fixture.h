/* For tests of the controller of Deployments. */
#pragma once

#include "actors/fixture.h"
#include "kube/defaults/defaults.h"

/* Creates the deployment "web" with this image; `spec` has more fields: "'replicas':3". */
static inline void deploy(struct fixture *s, const char *image, const char *spec)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'web','annotations':{'team':'a'}},'spec':{%s%s'selector':"
        "{'matchLabels':{'app':'web'}},'template':{'metadata':{'labels':{'app':'web'}},'spec':"
        "{'containers':[{'name':'c','image':'%s'}]}}}}",
        spec, *spec ? "," : "", image);
    struct command *c = fixture_command(COMMAND_CREATE, kind_deployment, text);
    buf_auto struct buf whole = BUF_INIT;
    defaults_apply(kind_deployment, doc_root(c->body), &whole);
    doc_unref(c->body);
    c->body = doc_from_buf(&whole);
    assert_int_equal(fixture_send(s, c).http, 201);
}

static inline struct object *web(struct fixture *s)
{
    return fixture_get(s, kind_deployment, "web");
}

static inline void deploy_edit(struct fixture *s, const char *path, const char *value)
{
    assert_int_equal(fixture_edit(s, kind_deployment, "web", path, value).http, 200);
}

/* As `kubectl set image`. */
static inline void deploy_image(struct fixture *s, const char *image)
{
    mem_auto char *containers = mem_printf("[{'name':'c','image':'%s'}]", image);
    buf_auto struct buf given = BUF_INIT, body = BUF_INIT, whole = BUF_INIT;
    fixture_json(containers, &given);
    edit_put(&body, doc_root(web(s)->body), "spec.template.spec.containers", buf_str(&given));
    defaults_apply(kind_deployment, mp_read(body.data, body.len), &whole);
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_deployment, "web");
    c->body = doc_from_buf(&whole);
    assert_int_equal(fixture_send(s, c).http, 200);
}

static inline const char *image_of(const struct object *o)
{
    struct mp template = doc_path(o->body, "spec.template.spec.containers");
    return istr_get(mp_str(mp_get(mp_at(template, 0), "image")));
}

/* The replica set with this image, or NULL. */
static inline struct object *set_with(struct fixture *s, const char *image)
{
    for (struct actor *a = world_first(s->world, kind_replicaset, NULL); a; a = world_next(a, NULL))
        if (!strcmp(image_of(a->object), image)) return a->object;
    return NULL;
}

static inline int64_t size_of(struct fixture *s, const char *image)
{
    struct object *set = set_with(s, image);
    return set ? mp_i64(doc_path(set->body, "spec.replicas"), 1) : -1;
}

static inline const char *annotation_of(const struct object *o, const char *key)
{
    return istr_get(mp_str(mp_get(doc_path(o->body, "metadata.annotations"), key)));
}
static inline const char *revision_of(const struct object *o)
{
    return annotation_of(o, "deployment.kubernetes.io/revision");
}

/* "status/reason" of a condition, or "". */
static inline const char *condition_of(const struct object *o, const char *type)
{
    struct mp c = status_condition(o->status, type);
    struct str status = mp_str(mp_get(c, "status")), reason = mp_str(mp_get(c, "reason"));
    if (!status.n) return "";
    mem_auto char *text = mem_printf("%.*s/%.*s", (int)status.n, status.p, (int)reason.n, reason.p);
    return istr_of(text);
}

/* The Events about deployments with this reason contain the text. */
static inline bool has_event(struct fixture *s, const char *reason, const char *text)
{
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL)) {
        struct mp message = doc_path(a->object->body, "message");
        if (mp_is(doc_path(a->object->body, "reason"), reason) &&
            memmem(mp_str(message).p, mp_str(message).n, text, strlen(text)))
            return true;
    }
    return false;
}
