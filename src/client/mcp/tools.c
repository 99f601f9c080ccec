#include "client/mcp/tools.h"

#include "base/mem.h"
#include "client/mcp/result.h"
#include "client/past/past_cli.h"
#include "net/http_client/http_client.h"

#include <ctype.h>
#include <inttypes.h>

enum { ARGUMENT_BYTES_MAX = 1024, TOOL_ARGUMENTS_MAX = 10 };

/* --- the tables --- */

enum argument_form {
    FORM_TEXT,
    FORM_NAME,
    FORM_TIME,
    FORM_COUNT,
    FORM_FLAG,
    FORM_REVISIONS,
    FORM_FILE
};

static const struct {
    const char *type;     /* The type in the JSON schema. */
    const char *expected; /* What an error message asks for. */
} forms[] = {
    [FORM_TEXT] = {.type = "string", .expected = "a string"},
    [FORM_FILE] = {.type = "string", .expected = "a string without NUL"},
    [FORM_NAME] = {.type = "string", .expected = "a name without '/' or '%'"},
    [FORM_TIME] = {.type = "string", .expected = "a revision, an age such as 5m, or a time"},
    [FORM_COUNT] = {.type = "integer", .expected = "a positive integer"},
    [FORM_FLAG] = {.type = "boolean", .expected = "true or false"},
    [FORM_REVISIONS] = {.type = "array", .expected = "a list of revision numbers"},
};

enum argument_id {
    ARG_NONE,
    ARG_RESOURCE,
    ARG_NAMESPACE,
    ARG_NAME,
    ARG_SERVICE,
    ARG_USER,
    ARG_SINCE,
    ARG_UNTIL,
    ARG_AT,
    ARG_PEOPLE,
    ARG_REVISIONS,
    ARG_LIMIT,
    ARG_CONTINUE,
    ARG_VERB,
    ARG_SUBRESOURCE,
    ARG_PATH,
    ARG_DEVICE,
    ARG_MANIFESTS,
    ARG_RELEASE,
    ARG_DELETE,
    ARG_DRAIN,
    ARG_LOSE_NODES,
    ARG_LOSE_ZONES,
    ARG_COUNT
};

#define TIME_FORMS " A revision (\"1042\"), an age (\"5m\", \"2h\", \"1d\") or an RFC 3339 time."

/* The argument of a query is passed to the master as the query parameter of the same name. */
static const struct mcp_argument {
    const char *name, *description;
    enum argument_form form;
} arguments_by_id[ARG_COUNT] = {
    [ARG_RESOURCE] = {.name = "resource",
                      .form = FORM_NAME,
                      .description = "The resource type, as kubectl accepts it: deploy, pods, "
                                     "certificates.cert-manager.io."},
    [ARG_NAMESPACE] = {.name = "namespace",
                       .form = FORM_NAME,
                       .description = "The namespace. The default is all namespaces, or the "
                                      "kubeconfig's namespace if an object is named."},
    [ARG_NAME] = {.name = "name",
                  .form = FORM_NAME,
                  .description = "The object's name. It needs `resource`."},
    [ARG_SERVICE] = {.name = "name", .form = FORM_NAME, .description = "The name of a Service."},
    [ARG_USER] = {.name = "user",
                  .form = FORM_TEXT,
                  .description = "Only the changes of this user."},
    [ARG_SINCE] = {.name = "since",
                   .form = FORM_TIME,
                   .description = "The start of the period." TIME_FORMS},
    [ARG_UNTIL] = {.name = "until",
                   .form = FORM_TIME,
                   .description = "The end of the period; the default is now." TIME_FORMS},
    [ARG_AT] = {.name = "at",
                .form = FORM_TIME,
                .description = "The point in time; the default is now." TIME_FORMS},
    [ARG_PEOPLE] =
        {.name = "people",
         .form = FORM_FLAG,
         .description =
             "Only changes by people and their programs, without those of controllers and nodes."},
    [ARG_REVISIONS] =
        {.name = "revisions",
         .form = FORM_REVISIONS,
         .description =
             "The revisions of the changes to revert, as in `undo.revisions` of what_broke."},
    [ARG_LIMIT] = {.name = "limit",
                   .form = FORM_COUNT,
                   .description = "The maximum number of items; the default is 20."},
    [ARG_CONTINUE] = {.name = "continue",
                      .form = FORM_TEXT,
                      .description =
                          "The `continue` value of the previous result, to get the next page."},
    [ARG_VERB] = {.name = "verb",
                  .form = FORM_NAME,
                  .description = "An RBAC verb, such as get, list or delete."},
    [ARG_SUBRESOURCE] = {.name = "subresource",
                         .form = FORM_TEXT,
                         .description = "A subresource, such as exec or log."},
    [ARG_PATH] = {.name = "path",
                  .form = FORM_TEXT,
                  .description = "A non-resource URL such as /metrics, instead of `resource`."},
    [ARG_DEVICE] = {.name = "device",
                    .form = FORM_TEXT,
                    .description = "A part of the name of a device, its driver or its resource."},
    [ARG_MANIFESTS] = {.name = "manifests", .form = FORM_FILE, .description = "YAML to apply."},
    [ARG_RELEASE] = {.name = "release", .description = "The Helm release that they upgrade."},
    [ARG_DELETE] = {.name = "delete", .description = "Objects to delete: deploy/web,cm/old."},
    [ARG_DRAIN] = {.name = "drain", .description = "Nodes to drain, separated by commas."},
    [ARG_LOSE_NODES] = {.name = "loseNodes", .description = "Nodes that fail, likewise."},
    [ARG_LOSE_ZONES] = {.name = "loseZones", .description = "Zones that fail, likewise."},
};

struct mcp_tool {
    const char *name, *title, *description;
    const char *query; /* The query below /logship/past/, or NULL for an object or a plan. */
    enum argument_id arguments[TOOL_ARGUMENTS_MAX];
    unsigned required; /* The number of leading arguments that are required. */
};

static const struct mcp_tool tools[] = {
    {.name = "what_broke",
     .title = "What broke, and why",
     .description =
         "Lists the problems that are ongoing or occurred in the last hour, with the change that "
         "caused each. Start here. Items with the same `incident` belong together, and `to` is "
         "null while a symptom lasts. `likely` holds changes that are shown to be the cause, "
         "`possible` holds mere suspects, and `sameTime` holds unrelated changes. `undo.command` "
         "is the command with which a person can revert the cause, unless `undo.obstacle` says "
         "why it would do nothing. Pass on `undo.warnings`, and `restart.command`, which gives "
         "pods a Service's new address.",
     .query = "what-broke",
     .arguments = {ARG_NAMESPACE, ARG_RESOURCE, ARG_NAME, ARG_SINCE, ARG_UNTIL, ARG_LIMIT}},
    {.name = "changes",
     .title = "Who changed what",
     .description = "Lists changes, newest first, each with its revision, time, author, and the "
                    "old and new value of each field.",
     .query = "changes",
     .arguments = {ARG_NAMESPACE, ARG_RESOURCE, ARG_NAME, ARG_USER, ARG_PEOPLE, ARG_SINCE,
                   ARG_UNTIL, ARG_LIMIT, ARG_CONTINUE}},
    {.name = "diff",
     .title = "Differences between two times",
     .description = "Lists the objects that differ between two points in time, with the fields and "
                    "who changed them.",
     .query = "diff",
     .arguments = {ARG_SINCE, ARG_UNTIL, ARG_NAMESPACE, ARG_RESOURCE, ARG_NAME, ARG_USER},
     .required = 1},
    {.name = "why",
     .title = "Why an object is in its state",
     .description = "Traces an object's state back through controllers to the request that caused "
                    "it. It also works for deleted objects.",
     .query = "why",
     .arguments = {ARG_RESOURCE, ARG_NAME, ARG_NAMESPACE, ARG_AT},
     .required = 2},
    {.name = "blame",
     .title = "Who set each line of a manifest",
     .description = "Returns an object's manifest as `lines`. The `change` of a line is the index "
                    "in `changes` of the change that last set it.",
     .query = "blame",
     .arguments = {ARG_RESOURCE, ARG_NAME, ARG_NAMESPACE, ARG_AT},
     .required = 2},
    {.name = "outages",
     .title = "Outages of Services",
     .description = "Lists the periods in which Services had no endpoints (`items`) or too few "
                    "(`partial`), with their causes. Without a name, it covers the last 24 hours.",
     .query = "outages",
     .arguments = {ARG_NAMESPACE, ARG_SERVICE, ARG_SINCE, ARG_UNTIL, ARG_LIMIT, ARG_CONTINUE}},
    {.name = "who_can",
     .title = "Who had a permission",
     .description =
         "Lists the users, groups and ServiceAccounts that had a permission `at` a time, or at any "
         "time between `since` and `until`, with the binding, the role, and the changes that "
         "`granted` and `revoked` it. `notes` says what the list does not cover.",
     .query = "who-can",
     .arguments = {ARG_VERB, ARG_RESOURCE, ARG_NAME, ARG_SUBRESOURCE, ARG_PATH, ARG_NAMESPACE,
                   ARG_AT, ARG_SINCE, ARG_UNTIL},
     .required = 1},
    {.name = "devices",
     .title = "Who held a GPU",
     .description =
         "Lists the pods that held GPUs and other devices `at` a time, or at any time between "
         "`since` and `until`. `waiting` lists the pods that need one and have not started, with "
         "the reason. `resource` and `name` select one pod, node or resourceclaim.",
     .query = "devices",
     .arguments = {ARG_NAMESPACE, ARG_RESOURCE, ARG_NAME, ARG_DEVICE, ARG_AT, ARG_SINCE,
                   ARG_UNTIL}},
    {.name = "get_object",
     .title = "An object at a point in time",
     .description = "Returns one object as it is now or as it was at an earlier point in time. It "
                    "does not return Secrets; blame lists their keys.",
     .arguments = {ARG_RESOURCE, ARG_NAME, ARG_NAMESPACE, ARG_AT},
     .required = 2},
    {.name = "undo_preview",
     .title = "Preview of an undo",
     .description =
         "Shows what reverting the given `revisions`, or the changes `since` a time, would do. It "
         "changes nothing: a person must run `kubectl past undo` with the same selection. Secrets "
         "whose values would change are shown as skipped, but that command can revert them. "
         "`deletes` lists what the undo would DELETE, and what goes with it: say that first. "
         "An item with a `conflict` would do that harm, and is left out without `--force`. Also "
         "pass on the `warnings`. "
         "`staleObjects` lists the pods, Jobs and claims that keep the undone values until they "
         "are replaced.",
     .query = "undo",
     .arguments = {ARG_REVISIONS, ARG_SINCE, ARG_UNTIL, ARG_USER, ARG_NAMESPACE, ARG_RESOURCE,
                   ARG_NAME}},
    {.name = "plan",
     .title = "What a change would break",
     .description =
         "Tries a change in a copy of the cluster, and lists its `consequences`, worst first, each "
         "with its `cause`. It changes nothing, and works with any Kubernetes cluster. An empty "
         "list does not make a change safe: also tell the user what is in `notChecked`.",
     .arguments = {ARG_MANIFESTS, ARG_NAMESPACE, ARG_RELEASE, ARG_DELETE, ARG_DRAIN, ARG_LOSE_NODES,
                   ARG_LOSE_ZONES}},
};

/* --- descriptions --- */

static void tool_describe(const struct mcp_tool *t, struct record_list *out)
{
    record_list_auto struct record_list properties = {0}, required = {0};
    for (unsigned i = 0; t->arguments[i]; i++) {
        const struct mcp_argument *a = &arguments_by_id[t->arguments[i]];
        record_list_add_pair(&properties, str_of(a->name),
                             RECORD(FIELD_TEXT("type", forms[a->form].type),
                                    FIELD_IF(a->form == FORM_REVISIONS,
                                             FIELD_MAP("items", FIELD_TEXT("type", "integer"))),
                                    FIELD_TEXT("description", a->description)));
        if (i < t->required) record_list_add(&required, FIELD_TEXT(NULL, a->name));
    }
    record_list_add(out, RECORD(FIELD_TEXT("name", t->name), FIELD_TEXT("title", t->title),
                                FIELD_TEXT("description", t->description),
                                FIELD_MAP("inputSchema", FIELD_TEXT("type", "object"),
                                          FIELD_MAP("properties", FIELD_PAIRS(&properties)),
                                          OMIT_EMPTY(FIELD_LIST("required", &required)),
                                          FIELD_BOOL("additionalProperties", false)),
                                FIELD_MAP("annotations", FIELD_BOOL("readOnlyHint", true),
                                          FIELD_BOOL("destructiveHint", false),
                                          FIELD_BOOL("idempotentHint", true),
                                          FIELD_BOOL("openWorldHint", false))));
}

void mcp_tools_describe(struct record_list *out)
{
    for (size_t i = 0; i < COUNT_OF(tools); i++) tool_describe(&tools[i], out);
}

const struct mcp_tool *mcp_tool_find(struct str name)
{
    for (size_t i = 0; i < COUNT_OF(tools); i++)
        if (str_is(name, tools[i].name)) return &tools[i];
    return NULL;
}

/* --- arguments --- */

/* The arguments of one call as text. An argument that was not given is NULL. */
struct call_arguments {
    char *values[ARG_COUNT];
};

/* Names and times become segments of a path, so they must not be able to select another path. */
static bool has_form(struct str text, enum argument_form form)
{
    if (form == FORM_FILE) return !text.n || !memchr(text.p, 0, text.n);
    if (text.n > ARGUMENT_BYTES_MAX || str_is(text, ".") || str_is(text, "..")) return false;
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c < ' ' || (form == FORM_NAME && (c == '/' || c == '%'))) return false;
        if (form == FORM_TIME && !isalnum(c) && !strchr(":+-.@_/", c)) return false;
    }
    return true;
}

static bool put_revisions(struct mp list, struct buf *out)
{
    mp_each(it, list) {
        if (mp_i64(it.value, 0) <= 0) return false;
        buf_printf(out, "%s%" PRId64, out->len ? "," : "", mp_i64(it.value, 0));
    }
    return list.type == MP_ARRAY;
}

/* Appends the value as the text of a query parameter. Returns false if it does not have the form. */
static bool put_argument(struct mp value, enum argument_form form, struct buf *out)
{
    int64_t number = mp_i64(value, 0);
    if (form == FORM_REVISIONS) return put_revisions(value, out);
    if (form == FORM_FLAG) {
        if (mp_bool(value, false)) buf_puts(out, "true");
        return value.type == MP_BOOL;
    }
    if (number > 0 && form != FORM_NAME) {
        buf_put_int(out, number);
        return true;
    }
    if (value.type != MP_STR || form == FORM_COUNT || !has_form(value.s, form)) return false;
    buf_append(out, value.s.p, value.s.n);
    return true;
}

static enum argument_id tool_argument(const struct mcp_tool *t, struct str name)
{
    for (const enum argument_id *id = t->arguments; *id; id++)
        if (str_is(name, arguments_by_id[*id].name)) return *id;
    return ARG_NONE;
}

/* Null and empty values count as not given, because some clients send every argument. */
static int read_arguments(const struct mcp_tool *t, struct mp given, struct call_arguments *out,
                          struct error *err)
{
    mp_each(it, given) {
        buf_auto struct buf text = BUF_INIT;
        enum argument_id id = tool_argument(t, it.key);
        const struct mcp_argument *a = &arguments_by_id[id];
        if (!id)
            return error_set(err, E_INVALID, "%s has no argument '%.*s'", t->name,
                             STR_ARGS(it.key));
        if (it.value.type != MP_NIL && !put_argument(it.value, a->form, &text))
            return error_set(err, E_INVALID, "'%s' must be %s", a->name, forms[a->form].expected);
        if (text.len && !out->values[id]) out->values[id] = buf_detach(&text);
    }
    for (unsigned i = 0; i < t->required; i++)
        if (!out->values[t->arguments[i]])
            return error_set(err, E_INVALID, "'%s' is required",
                             arguments_by_id[t->arguments[i]].name);
    if (out->values[ARG_NAME] && !out->values[ARG_RESOURCE])
        return error_set(err, E_INVALID, "'name' needs 'resource'");
    return 0;
}

/* --- paths --- */

static int put_query_path(const struct mcp_tool *t, const struct call_arguments *a,
                          struct mcp_backend *b, struct buf *path, struct error *err)
{
    const char *values[ARG_COUNT];
    const struct api_type *type = NULL;
    memcpy(values, a->values, sizeof values);
    int rc = values[ARG_RESOURCE] ? b->find_type(b, "", values[ARG_RESOURCE], &type, err) : 0;
    if (rc) return rc;
    /* An unknown type is left to the master, which also knows the CRDs that have been deleted. */
    if (type) values[ARG_RESOURCE] = type->key;
    if (!values[ARG_NAMESPACE] && (values[ARG_NAME] || values[ARG_SERVICE]))
        values[ARG_NAMESPACE] = b->ns;
    if (type && !type->namespaced) values[ARG_NAMESPACE] = NULL;
    if (!values[ARG_LIMIT]) values[ARG_LIMIT] = "20";
    buf_printf(path, "/logship/past/%s", t->query);
    for (const enum argument_id *id = t->arguments; *id; id++)
        session_put_param(path, arguments_by_id[*id].name, values[*id]);
    return 0;
}

static int put_object_path(const struct call_arguments *a, struct mcp_backend *b, struct buf *path,
                           struct error *err)
{
    const struct api_type *type = NULL;
    const char *word = a->values[ARG_RESOURCE], *ns = a->values[ARG_NAMESPACE];
    char *at = a->values[ARG_AT];
    if (at) {
        /* In a path, the slash in the name of a time zone is written as a tilde. */
        for (char *slash; (slash = strchr(at, '/'));) *slash = '~';
        buf_puts(path, "/logship/at/");
        http_put_escaped(str_of(at), ":@", path);
    }
    int rc = b->find_type(b, str_not_null(path->data), word, &type, err);
    if (rc) return rc;
    if (!type) return error_set(err, E_NOTFOUND, "there is no resource type '%s'", word);
    if (strcmp(type->key, "secrets") == 0)
        return error_set(err, E_DENIED,
                         "this server never returns Secrets; blame and changes show their keys and "
                         "who changed them");
    type_path(type, ns ? ns : b->ns, a->values[ARG_NAME], path);
    return 0;
}

int mcp_tool_call(const struct mcp_tool *tool, struct mp arguments, struct mcp_backend *b,
                  struct buf *text, struct error *err)
{
    buf_auto struct buf path = BUF_INIT, packed = BUF_INIT;
    struct call_arguments a = {0};
    int rc = read_arguments(tool, arguments, &a, err);
    char **v = a.values;
    const struct mcp_plan plan = {v[ARG_MANIFESTS], v[ARG_NAMESPACE] ? v[ARG_NAMESPACE] : b->ns,
                                  v[ARG_RELEASE],   v[ARG_DELETE],
                                  v[ARG_DRAIN],     v[ARG_LOSE_NODES],
                                  v[ARG_LOSE_ZONES]};
    bool plans = tool->arguments[0] == ARG_MANIFESTS;
    if (!rc && plans && plan.release && !plan.manifests)
        rc = error_set(err, E_INVALID, "'release' needs 'manifests'");
    if (!rc && !plans)
        rc = tool->query ? put_query_path(tool, &a, b, &path, err)
                         : put_object_path(&a, b, &path, err);
    if (!rc)
        rc = plans ? b->plan(b->plan_ctx, plan, &packed, err) : b->get(b, path.data, &packed, err);
    if (!rc) rc = mcp_result_put(mp_read_buf(&packed), text, err);
    for (size_t i = 0; i < ARG_COUNT; i++) mem_free(a.values[i]);
    return rc;
}
