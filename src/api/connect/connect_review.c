#include "api/connect/connect_review.h"

#include "api/admission/admit.h"
#include "api/auth/caller.h"
#include "api/connect/proxy_place.h"
#include "base/mem.h"
#include "proto/record/record.h"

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

/* Each `ports` parameter is a comma-separated list. Items that are not numbers are skipped here, and left for the node
 * to reject. */
static struct record_field ports_field(struct request *r, struct record_list *list)
{
    struct str text, word;
    uint64_t port = 0;
    for (unsigned i = 0; (text = http_param_at(r->x, "ports", i)).p; i++)
        while (text.n && str_split(&text, ',', &word))
            if (str_to_u64(word, &port)) record_list_add(list, FIELD_UINT(NULL, port));
    return OMIT_EMPTY(FIELD_LIST("ports", list));
}

static void put_options(struct request *r, struct buf *out)
{
    record_list_auto struct record_list command = {0}, ports = {0};
    struct record_field options =
        str_is(r->route.connect, "proxy")
            ? OMIT_EMPTY(FIELD_TEXT("path", r->route.connect.p + r->route.connect.n))
            : FIELD_GROUP(flag_field(r, "stdin"), flag_field(r, "stdout"), flag_field(r, "stderr"),
                          flag_field(r, "tty"),
                          OMIT_EMPTY(FIELD_TEXT("container", http_param(r->x, "container"))),
                          texts_field(r, "command", &command), ports_field(r, &ports));
    record_write(out, RECORD(options));
}

static void connect_admitted(struct request *r, struct mp options)
{
    void (*serve)(struct request *) = ((struct reviewed_connect *)r->state)->serve;
    (void)options;
    request_clear_state(r);
    serve(r);
}

void connect_review(struct request *r, void (*serve)(struct request *r))
{
    buf_auto struct buf options = BUF_INIT;
    if (!admit_is_needed(r, RULE_CONNECT, REVIEW_BOTH)) {
        serve(r);
        return;
    }
    struct reviewed_connect *state = mem_new(struct reviewed_connect);
    state->serve = serve;
    r->state = state;
    r->state_free = free;
    struct proxy_name name;
    if (!str_is(r->route.connect, "proxy") || !proxy_name_parse(r->route.name, &name))
        name.name = r->route.name;
    caller_record(r, STR("connect"));
    put_options(r, &options);
    const struct admit a = {RULE_CONNECT, name.name, .document = mp_read_buf(&options)};
    admit_request(r, &a, REVIEW_BOTH, connect_admitted);
}
