/* Parameters of operations. Most are defined once and referenced. dryRun and fieldValidation are
 * inlined: kubectl looks for them in the operation itself and does not follow references. */
#include "kube/openapi/openapi_paths.h"

#include "base/mem.h"

static const struct parameter {
    const char *name, *type;
    unsigned sets;
    bool inlined;
    const char *description;
} parameter_table[] = {
    {"namespace", "string", PATH_NAMESPACE, false, "The namespace of the object."},
    {"name", "string", PATH_NAME, false, "The name of the object."},
    {"pretty", "string", QUERY_ANY, false, "true: JSON is indented."},
    {"allowWatchBookmarks", "boolean", QUERY_LIST, false,
     "The watch may get bookmark events, which only have a new resourceVersion."},
    {"continue", "string", QUERY_LIST, false,
     "Continues a list: the metadata.continue of its last part."},
    {"fieldSelector", "string", QUERY_LIST, false, "Only objects whose fields have these values."},
    {"labelSelector", "string", QUERY_LIST, false, "Only objects whose labels match."},
    {"limit", "integer", QUERY_LIST, false, "The maximal number of objects in one response."},
    {"resourceVersion", "string", QUERY_LIST, false, "The version to read, or to watch from."},
    {"resourceVersionMatch", "string", QUERY_LIST, false,
     "Whether resourceVersion is an exact version (Exact) or a minimum (NotOlderThan)."},
    {"sendInitialEvents", "boolean", QUERY_LIST, false,
     "Whether a watch begins with all objects that there are, and a bookmark after them."},
    {"timeoutSeconds", "integer", QUERY_LIST, false, "Ends a list or a watch after this time."},
    {"watch", "boolean", QUERY_LIST, false, "Streams changes instead of returning a list."},
    {"dryRun", "string", QUERY_DRY_RUN, true,
     "All: the request is validated and answered, but nothing is stored."},
    {"fieldManager", "string", QUERY_WRITE, false,
     "The manager that will own the fields set by this request."},
    {"fieldValidation", "string", QUERY_WRITE, true,
     "How to treat unknown and duplicate fields: Ignore, Warn or Strict."},
    {"force", "boolean", QUERY_FORCE, false,
     "Takes over fields that other managers own (apply only)."},
    {"gracePeriodSeconds", "integer", QUERY_DELETE, false,
     "Seconds that the object gets to shut down; 0: none."},
    {"orphanDependents", "boolean", QUERY_DELETE, false,
     "The old form of propagationPolicy: true keeps the dependents."},
    {"propagationPolicy", "string", QUERY_DELETE, false,
     "How to treat dependents: Orphan, Background or Foreground."},
    {"container", "string", QUERY_LOG, false, "The container; required if the pod has several."},
    {"follow", "boolean", QUERY_LOG, false, "Streams new output."},
    {"insecureSkipTLSVerifyBackend", "boolean", QUERY_LOG, false,
     "Accepted for compatibility; the node's certificate is always verified."},
    {"limitBytes", "integer", QUERY_LOG, false, "The maximal number of bytes."},
    {"previous", "boolean", QUERY_LOG, false, "The output of the container's previous run."},
    {"sinceSeconds", "integer", QUERY_LOG, false, "Only lines of the last so many seconds."},
    {"tailLines", "integer", QUERY_LOG, false, "Only this many lines from the end."},
    {"timestamps", "boolean", QUERY_LOG, false, "Puts a timestamp before each line."},
};
enum { PARAMETERS = COUNT_OF(parameter_table) };

static bool parameter_is_of_path(const struct parameter *p)
{
    return p->sets & (PATH_NAMESPACE | PATH_NAME);
}

static void parameter_put(struct spec *s, const struct parameter *p)
{
    spec_map(s);
    spec_put(s, "description", p->description);
    spec_put(s, "in", parameter_is_of_path(p) ? "path" : "query");
    spec_put(s, "name", p->name);
    if (parameter_is_of_path(p)) spec_put_bool(s, "required", true);
    if (s->v3) {
        spec_key(s, "schema");
        spec_map(s);
    }
    spec_put(s, "type", p->type);
    spec_put_bool(s, "uniqueItems", true);
    if (s->v3) spec_end(s);
    spec_end(s);
}

void openapi_put_parameters(struct spec *s, unsigned sets)
{
    for (const struct parameter *p = parameter_table; p < parameter_table + PARAMETERS; p++) {
        if (!(p->sets & sets)) continue;
        if (p->inlined) {
            parameter_put(s, p);
            continue;
        }
        buf_auto struct buf ref = BUF_INIT;
        buf_printf(&ref, "#/%sparameters/%s", s->v3 ? "components/" : "", p->name);
        spec_map(s);
        spec_put(s, "$ref", ref.data);
        spec_end(s);
    }
}

void openapi_put_shared_parameters(struct spec *s)
{
    for (const struct parameter *p = parameter_table; p < parameter_table + PARAMETERS; p++) {
        if (p->inlined) continue;
        spec_key(s, p->name);
        parameter_put(s, p);
    }
}
