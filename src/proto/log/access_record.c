#include "proto/log/access_record.h"

#include "proto/object/object_fields.h"

#define NOTE_WORKLOAD   "logship.io/workload"
#define NOTE_DETAIL     "logship.io/detail"
#define NOTE_NAMES_ONLY "logship.io/names-only"

enum { NAME_BYTES = 256, DETAIL_BYTES = 512 };

static const char *const reasons[] = {[ACCESS_SHELL] = "ShellOpened",
                                      [ACCESS_PORT_FORWARD] = "PortForwarded",
                                      [ACCESS_SECRET_READ] = "SecretRead",
                                      [ACCESS_TOKEN] = "TokenIssued"};

const char *access_reason(enum access_type type)
{
    return reasons[type];
}

const struct kind *access_kind(enum access_type type)
{
    return type == ACCESS_TOKEN         ? kind_serviceaccount
           : type == ACCESS_SECRET_READ ? kind_secret
                                        : kind_pod;
}

static const char *secret_words(struct str verb)
{
    if (str_is(verb, "get")) return "read";
    if (str_is(verb, "list")) return "listed";
    if (str_is(verb, "watch")) return "started watching";
    if (str_is(verb, ACCESS_PAST)) return "read the history of";
    return "received, in the response to a write,";
}

static void put_beginning(const struct access_record *a, struct buf *out)
{
    if (a->type == ACCESS_TOKEN)
        buf_puts(out, "got tokens of the service account ");
    else if (a->type == ACCESS_PORT_FORWARD)
        buf_puts(out, "forwarded ports of the pod ");
    else if (a->type == ACCESS_SECRET_READ)
        buf_printf(out, "%s the Secret%s ", secret_words(a->verb), a->name.n ? "" : "s in");
    else
        buf_printf(out, "%s the pod ",
                   str_is(a->verb, "attach") ? "attached to" : "ran a command in");
}

void access_put_description(const struct access_record *a, struct buf *out)
{
    put_beginning(a, out);
    buf_append(out, a->ns.p, a->ns.n);
    if (a->ns.n && a->name.n) buf_putc(out, '/');
    buf_append(out, a->name.p, a->name.n);
    if (!a->ns.n) buf_puts(out, a->name.n ? " of any namespace" : "all namespaces");
    if (a->container.n) buf_printf(out, ", container %.*s", STR_ARGS(a->container));
    if (a->names_only) buf_puts(out, ", without values");
}

/* Copies at most `most` bytes of the text to `space`, followed by "..." if it was truncated. Control characters become
 * '?', and so do all non-ASCII bytes if the text is not UTF-8. Clients choose these strings, and the log may hold only
 * UTF-8. */
static struct str fitted(struct str text, size_t most, struct buf *space)
{
    size_t n = text.n < most ? text.n : most;
    while (n && n < text.n && ((unsigned char)text.p[n] & 0xc0) == 0x80) n--;
    bool utf8 = str_is_utf8((struct str){text.p, n});
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        buf_putc(space, c < ' ' || (c >= 0x80 && !utf8) ? '?' : text.p[i]);
    }
    if (n < text.n) buf_puts(space, "...");
    return buf_str(space);
}

struct doc *access_record_write(const struct access_record *given)
{
    buf_auto struct buf user = BUF_INIT, ns = BUF_INIT, name = BUF_INIT, workload = BUF_INIT,
                        detail = BUF_INIT, message = BUF_INIT;
    struct access_record a = *given;
    a.user = fitted(a.user, NAME_BYTES, &user);
    a.ns = fitted(a.ns, NAME_BYTES, &ns);
    a.name = fitted(a.name, NAME_BYTES, &name);
    a.workload = fitted(a.workload, DETAIL_BYTES, &workload);
    a.detail = fitted(a.detail, DETAIL_BYTES, &detail);
    buf_append(&message, a.user.p, a.user.n);
    buf_putc(&message, ' ');
    access_put_description(&a, &message);
    if (a.detail.n) buf_printf(&message, ": %.*s", STR_ARGS(a.detail));
    struct record_field notes =
        FIELD_MAP("annotations", OMIT_EMPTY(FIELD_TEXT(NOTE_WORKLOAD, a.workload)),
                  OMIT_EMPTY(FIELD_TEXT(NOTE_DETAIL, a.detail)),
                  FIELD_IF(a.names_only, FIELD_TEXT(NOTE_NAMES_ONLY, "true")));
    return RECORD_DOC(FIELD_MAP("metadata", OMIT_EMPTY(notes)),
                      FIELD_MAP("involvedObject", FIELD_TEXT("kind", "User"),
                                FIELD_TEXT("namespace", "kube-system"), FIELD_TEXT("name", a.user),
                                FIELD_TEXT("apiVersion", "rbac.authorization.k8s.io/v1")),
                      FIELD_TEXT("reason", reasons[a.type]), FIELD_TEXT("message", &message),
                      FIELD_MAP("source", FIELD_TEXT("component", "audit")),
                      FIELD_TEXT("type", "Normal"), FIELD_TEXT("action", a.verb),
                      FIELD_MAP("related", FIELD_TEXT("kind", access_kind(a.type)->kind),
                                OMIT_EMPTY(FIELD_TEXT("namespace", a.ns)),
                                OMIT_EMPTY(FIELD_TEXT("name", a.name)),
                                FIELD_TEXT("apiVersion", "v1"),
                                OMIT_EMPTY(FIELD_TEXT("fieldPath", a.container))));
}

bool access_record_read(struct mp body, struct access_record *out)
{
    struct mp related = mp_get(body, "related"), notes = mp_path(body, "metadata.annotations");
    enum access_type type = ACCESS_SHELL;
    while (type < ACCESS_TOKEN && !mp_is(mp_get(body, "reason"), reasons[type])) type++;
    *out = (struct access_record){.type = type,
                                  .user = mp_str(mp_path(body, "involvedObject.name")),
                                  .verb = mp_str(mp_get(body, "action")),
                                  .ns = mp_str(mp_get(related, "namespace")),
                                  .name = mp_str(mp_get(related, "name")),
                                  .container = mp_str(mp_get(related, "fieldPath")),
                                  .workload = mp_str(mp_get(notes, NOTE_WORKLOAD)),
                                  .detail = mp_str(mp_get(notes, NOTE_DETAIL)),
                                  .names_only = mp_is(mp_get(notes, NOTE_NAMES_ONLY), "true")};
    return related.type == MP_MAP && mp_is(mp_get(body, "reason"), reasons[type]);
}
