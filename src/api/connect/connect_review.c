#include "api/connect/connect_review.h"

#include "api/auth/caller.h"
#include "api/connect/proxy_place.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "api/write/write.h"
#include "base/mem.h"

struct reviewed_connect {
    void (*serve)(struct request *r);
};

static uint32_t put_flags(struct request *r, struct buf *out)
{
    static const char *const flags[] = {"stdin", "stdout", "stderr", "tty"};
    uint32_t count = 0;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (!request_flag(r, flags[i])) continue;
        mp_put_z(out, flags[i]);
        mp_put_bool(out, true);
        count++;
    }
    return count;
}

static uint32_t put_texts(struct request *r, const char *name, struct buf *out)
{
    uint32_t count = 0;
    if (!http_param_at(r->x, name, 0).p) return 0;
    mp_put_z(out, name);
    size_t mark = mp_begin(out);
    for (struct str text; (text = http_param_at(r->x, name, count)).p; count++)
        mp_put_str(out, text);
    mp_end_array(out, mark, count);
    return 1;
}

static uint32_t put_text(const char *name, struct str text, struct buf *out)
{
    if (!text.n) return 0;
    mp_put_z(out, name);
    mp_put_str(out, text);
    return 1;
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
    buf_auto struct buf doc = BUF_INIT;
    struct str rest = str_of(r->route.connect.p + r->route.connect.n);
    mp_put_map(&doc, 2);
    mp_put_z(&doc, "subresource");
    mp_put_str(&doc, r->route.connect);
    mp_put_z(&doc, "options");
    size_t mark = mp_begin(&doc);
    uint32_t fields = 2;
    mp_put_z(&doc, "kind");
    mp_put_z(&doc, options_kind(r));
    mp_put_z(&doc, "apiVersion");
    mp_put_z(&doc, "v1");
    if (str_is(r->route.connect, "proxy")) {
        fields += put_text("path", rest, &doc);
    } else {
        fields += put_flags(r, &doc) + put_text("container", http_param(r->x, "container"), &doc);
        fields += put_texts(r, "command", &doc) + put_texts(r, "ports", &doc);
    }
    mp_end_map(&doc, mark, fields);
    return doc_from_buf(&doc);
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
