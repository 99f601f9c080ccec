/* Serves POST pods/NAME/binding and POST bindings, with which an external scheduler assigns a pod to a node. */
#include "api/admission/admit.h"
#include "api/server/reply.h"
#include "api/write/handlers.h"
#include "api/write/prepare.h"
#include "api/write/write.h"
#include "base/mem.h"
#include "proto/object/binding.h"

static void bind_answer(struct request *r, const struct result *result)
{
    if (result->http >= 400)
        reply_refusal(r, r->route.name, result);
    else
        reply_status(r, &(struct status){.code = 201});
}

/* The handler's state: the request's options, and the pod's name, which admission may not change. */
struct binding_request {
    struct write_options options;
    char name[];
};

static void bind_send(struct request *r, struct mp doc)
{
    const struct binding_request *b = r->state;
    struct command *c = write_command(r, COMMAND_BIND, str_of(b->name), &b->options);
    struct str uid = mp_str(mp_path(doc, "metadata.uid"));
    c->node = istr_get(mp_str(mp_path(doc, "target.name")));
    c->body = binding_patch(doc);
    c->has_uid = uid.n && uid_parse(uid, &c->uid);
    request_command(r, c, bind_answer);
}

static void bind_admit(struct request *r, struct mp doc, enum review_phase phase, admit_fn *then)
{
    const struct binding_request *b = r->state;
    const struct admit a = {RULE_CREATE, str_of(b->name), doc, .dry_run = b->options.dry_run,
                            .freshness = FRESH_LINEARIZABLE};
    admit_request(r, &a, phase, then);
}

static void bind_validate(struct request *r, struct mp doc)
{
    const struct binding_request *b = r->state;
    struct str name = mp_str(mp_path(doc, "metadata.name")), pod = str_of(b->name);
    struct causes errors = {0};
    if (!body_check_path(r, doc)) return;
    binding_validate(doc, pod, &errors);
    if (!errors.count && name.n && !str_eq(name, pod))
        causes_add(&errors, "FieldValueForbidden", "metadata.name",
                   "Forbidden: admission may not bind another pod");
    if (errors.count)
        reply_invalid_as(r, "", "Binding", pod, &errors);
    else
        bind_admit(r, doc, REVIEW_VALIDATE, bind_send);
    causes_free(&errors);
}

void serve_bind(struct request *r)
{
    struct write_options options;
    buf_auto struct buf body = BUF_INIT, named = BUF_INIT;
    if (!write_options_parse(r, &options)) return;
    if (!body_read(r, type_by_name("core.v1.Binding"), false, &body)) return;
    struct mp doc = mp_read_buf(&body);
    if (!body_check_path(r, doc)) return;
    struct str name = r->route.name.p ? r->route.name : mp_str(mp_path(doc, "metadata.name"));
    struct binding_request *b = r->state = mem_zalloc(sizeof *b + name.n + 1);
    r->state_free = free;
    b->options = options;
    if (name.n) memcpy(b->name, name.p, name.n);
    prepare_names(doc, (struct str){0}, r->route.ns, &named);
    bind_admit(r, mp_read_buf(&named), REVIEW_MUTATE, bind_validate);
}
