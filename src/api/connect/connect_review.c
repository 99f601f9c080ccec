#include "api/connect/connect_review.h"

#include "api/auth/caller.h"
#include "api/connect/proxy_place.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "api/write/write.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

struct reviewed_connect {
    void (*serve)(struct request *r);
};

static struct record_field flag_field(struct request *r, const char *name)
{
    return OMIT_EMPTY(FIELD_BOOL(name, request_flag(r, name)));
}

static struct record_field texts_field(struct request *r, const char *name,
                                       struct record_list *list)
{
    for (struct str text; (text = http_param_at(r->x, name, list->count)).p;)
        record_list_add(list, FIELD_TEXT(NULL, text));
    return OMIT_EMPTY(FIELD_LIST(name, list));
}

static const char *options_kind(const struct request *r)
{
    unsigned count;
    const struct connect_subresource *all = route_connections(r->route.kind, &count);
    for (unsigned i = 0; i < count; i++)
        if (str_is(r->route.connect, all[i].name)) return all[i].options;
    return "";
}

/* The body of the command. */
static struct doc *connection_doc(struct request *r)
{
    record_list_auto struct record_list command = {0}, ports = {0};
    struct record_field options =
        str_is(r->route.connect, "proxy")
            ? OMIT_EMPTY(FIELD_TEXT("path", r->route.connect.p + r->route.connect.n))
            : FIELD_GROUP(flag_field(r, "stdin"), flag_field(r, "stdout"), flag_field(r, "stderr"),
                          flag_field(r, "tty"),
                          OMIT_EMPTY(FIELD_TEXT("container", http_param(r->x, "container"))),
                          texts_field(r, "command", &command), texts_field(r, "ports", &ports));
    return RECORD_DOC(FIELD_TEXT("subresource", r->route.connect),
                      FIELD_MAP("options", FIELD_TEXT("kind", options_kind(r)),
                                FIELD_TEXT("apiVersion", "v1"), options));
}

static void review_answered(struct request *r, const struct result *result)
{
    void (*serve)(struct request *) = ((struct reviewed_connect *)r->state)->serve;
    request_clear_state(r);
    if (result->http >= 400)
        reply_refusal(r, r->route.name, result);
    else
        serve(r);
}

void connect_review(struct request *r, void (*serve)(struct request *r))
{
    struct proxy_name name = {.name = r->route.name};
    struct write_options options = {.dry_run = true};
    if (!atomic_load(&r->api->options.gate->connections_reviewed)) {
        serve(r);
        return;
    }
    struct reviewed_connect *state = mem_new(struct reviewed_connect);
    state->serve = serve;
    r->state = state;
    r->state_free = free;
    if (str_is(r->route.connect, "proxy")) proxy_name_parse(r->route.name, &name);
    caller_record(r, STR("connect"));
    struct command *c = write_command(r, COMMAND_CONNECT, name.name, &options);
    c->body = connection_doc(r);
    request_command(r, c, review_answered);
}
