#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/daemonset/daemonset_internal.h"
#include "kube/defaults/adjust.h"
#include "proto/object/object_fields.h"

/* Pods are also labeled with the template's generation, which still identifies their template if their
 * ControllerRevision is lost. */
struct doc *daemon_pod_body(const struct daemon_turn *t, istr *node)
{
    struct doc *body =
        pod_template_body(t->object, doc_path(t->object->body, "spec.template"), node);
    struct str generation =
        mp_str(mp_get(doc_path(t->object->body, "metadata.annotations"), TEMPLATE_GENERATION));
    body = replace_field(
        body, FIELD_EDIT("metadata.labels", doc_path(body, "metadata.labels"),
                         FIELD_TEXT(REVISION_LABEL, revision_label(t->set->revisions.latest)),
                         OMIT_EMPTY(FIELD_TEXT("pod-template-generation", generation))));
    return replace_field(body, FIELD_VALUE("spec.tolerations", &t->set->rules.tolerations));
}

/* The pod gets a node affinity term that only this node matches. The term can replace the template's terms, because the
 * node is known to match those. */
struct command *daemon_pod_create(const struct daemon_turn *t, const struct doc *body, istr node,
                                  const struct daemon_node *n)
{
    char name[80];
    struct record_field term = RECORD(FIELD_ARRAY(
        "matchFields", RECORD(FIELD_TEXT("key", "metadata.name"), FIELD_TEXT("operator", "In"),
                              FIELD_ARRAY("values", FIELD_TEXT(NULL, n->name)))));
    struct doc *placed = edit_field(
        body, FIELD_MAP("spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution",
                        FIELD_ARRAY("nodeSelectorTerms", term)));
    body_generate_name(t->controller->reconciler.system,
                       mp_str(doc_path(body, "metadata.generateName")), name, sizeof name);
    struct command *c = work_item_create(t->item, kind_pod, t->item->ns, str_of(name), placed);
    c->node = node;
    c->generates_name = true;
    return c;
}
