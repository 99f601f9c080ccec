#include "history/sandbox/trial/as_sent.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"

#define LIMIT_RANGER "kubernetes.io/limit-ranger"

/* Returns whether the LimitRanger set this resource. `note` is its annotation, such as "LimitRanger plugin set: cpu,
 * memory request for container a; cpu limit for init container b". */
static bool was_set(struct str note, struct str resource, const char *ending)
{
    struct str part, word;
    while (str_split(&note, ';', &part)) {
        if (!str_ends(part, ending)) continue;
        part.n -= strlen(ending);
        while (str_split(&part, ' ', &word))
            if (str_eq((struct str){word.p, word.n - str_ends(word, ",")}, resource)) return true;
    }
    return false;
}

static void list_own(struct record_list *out, struct mp container, const char *which,
                     const char *what, struct str note)
{
    struct str name = mp_str(mp_get(container, "name"));
    mem_auto char *ending = mem_printf(" %s for %s %.*s", which, what, STR_ARGS(name));
    mem_auto char *path = mem_printf("resources.%ss", which);
    mp_each(it, mp_path(container, path))
        if (!was_set(note, it.key, ending))
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

static void list_containers(struct record_list *out, struct mp containers, const char *what,
                            struct str note)
{
    mp_each(it, containers) {
        record_list_auto struct record_list limits = {0}, requests = {0};
        list_own(&limits, it.value, "limit", what, note);
        list_own(&requests, it.value, "request", what, note);
        struct record_field resources =
            FIELD_EDIT("resources", mp_get(it.value, "resources"),
                       OMIT_EMPTY(FIELD_MAP("limits", FIELD_PAIRS(&limits))),
                       OMIT_EMPTY(FIELD_MAP("requests", FIELD_PAIRS(&requests))));
        record_list_add(out, FIELD_EDIT(NULL, it.value, resources));
    }
}

static struct doc *pod_as_sent(const struct doc *stored)
{
    record_list_auto struct record_list containers = {0}, first = {0};
    struct mp spec = doc_path(stored, "spec"),
              annotations = doc_path(stored, "metadata.annotations");
    struct str note = mp_str(mp_get(annotations, LIMIT_RANGER));
    if (note.n) {
        list_containers(&containers, mp_get(spec, "containers"), "container", note);
        list_containers(&first, mp_get(spec, "initContainers"), "init container", note);
    }
    struct doc *body = edit_field(stored, FIELD_EDIT("spec", spec, FIELD_REMOVED("priority"),
                                                     FIELD_REMOVED("preemptionPolicy"),
                                                     FIELD_REMOVED("overhead")));
    if (containers.count) body = replace_field(body, FIELD_LIST("spec.containers", &containers));
    if (first.count) body = replace_field(body, FIELD_LIST("spec.initContainers", &first));
    if (!note.n) return body;
    return replace_field(
        body, FIELD_EDIT("metadata.annotations", annotations, FIELD_REMOVED(LIMIT_RANGER)));
}

static struct doc *service_with(const struct doc *body, struct mp spec)
{
    return edit_field(body,
                      FIELD_EDIT("spec", doc_path(body, "spec"), FIELD_COPY("clusterIP", spec),
                                 FIELD_COPY("clusterIPs", spec), FIELD_COPY("ipFamilies", spec),
                                 FIELD_COPY("ipFamilyPolicy", spec)));
}

struct doc *body_as_sent(const struct kind *kind, struct doc *stored)
{
    if (kind == kind_pod) return pod_as_sent(stored);
    if (kind != kind_service || mp_is(doc_path(stored, "spec.clusterIP"), "None"))
        return doc_ref(stored);
    return service_with(stored, (struct mp){0});
}

struct doc *body_with_addresses(const struct kind *kind, struct doc *admitted,
                                const struct doc *stored)
{
    return kind == kind_service ? service_with(admitted, doc_path(stored, "spec"))
                                : doc_ref(admitted);
}
