#include "history/query/trail/recorded_access.h"

static struct str behind(struct str text, size_t n)
{
    return (struct str){text.p + n, text.n - n};
}

/* Parses a message such as "carol read the past: secrets shop/a, shop/b: revision 7" or "... secrets in shop: since
 * revision 7". */
static void begin_past_read(struct recorded_accesses *it)
{
    static const char words[] = " read the past: secrets ";
    struct str user = mp_str(mp_path(it->body, "involvedObject.name")),
               message = mp_str(mp_get(it->body, "message"));
    if (!mp_is(mp_get(it->body, "reason"), "PastRead") || message.n <= user.n ||
        !str_starts(behind(message, user.n), words))
        return;
    struct str names = behind(message, user.n + strlen(words));
    const char *end = memmem(names.p, names.n, ": ", 2);
    if (!end) return;
    it->rest = (struct str){names.p, (size_t)(end - names.p)};
    it->access = (struct access_record){.type = ACCESS_SECRET_READ,
                                        .user = user,
                                        .verb = STR(ACCESS_PAST),
                                        .detail = behind(names, it->rest.n + 2)};
}

bool recorded_accesses_next(struct recorded_accesses *it)
{
    struct access_record *a = &it->access;
    struct str one;
    if (!it->begun) {
        it->begun = true;
        if (access_record_read(it->body, a)) return true;
        begin_past_read(it);
    }
    if (!str_split(&it->rest, ',', &one)) return false;
    if (str_starts(one, " ")) one = behind(one, 1);
    a->ns = a->name = (struct str){0};
    if (str_is(one, "in all namespaces")) return true;
    if (str_starts(one, "in ")) {
        a->ns = behind(one, strlen("in "));
        return true;
    }
    str_split(&one, '/', &a->ns);
    a->name = one;
    return true;
}

bool may_see_details(struct permission_cache *permissions)
{
    return permission_cache_may(permissions, PAST_RIGHT_LIST, kind_event, STR("kube-system"),
                                (struct str){0});
}

void access_put_json(const struct access_record *a, struct mp body, bool details,
                     struct record_field first, struct record_list *items)
{
    buf_auto struct buf text = BUF_INIT;
    access_put_description(a, &text);
    if (details && a->detail.n) buf_printf(&text, ": %.*s", STR_ARGS(a->detail));
    record_list_add_json(
        items,
        RECORD(first, FIELD_TEXT("who", a->user), FIELD_TEXT("reason", access_reason(a->type)),
               FIELD_TEXT("verb", a->verb), FIELD_TEXT("resource", access_kind(a->type)->key),
               OMIT_EMPTY(FIELD_TEXT("namespace", a->ns)), OMIT_EMPTY(FIELD_TEXT("name", a->name)),
               OMIT_EMPTY(FIELD_TEXT("container", a->container)),
               OMIT_EMPTY(FIELD_TEXT("workload", a->workload)),
               FIELD_IF(details, OMIT_EMPTY(FIELD_TEXT("detail", a->detail))),
               OMIT_EMPTY(FIELD_BOOL("namesOnly", a->names_only)), FIELD_COPY("count", body),
               FIELD_COPY("firstTimestamp", body), FIELD_COPY("lastTimestamp", body),
               FIELD_TEXT("text", &text)));
}
