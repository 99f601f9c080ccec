/* The DefaultIngressClass admission plugin. An Ingress that names no class gets the default IngressClass, or the newest
 * one if several are marked as default. Classes are visited in name order, so the lowest name wins a tie. */
#include "actors/admission/plugins/plugin.h"
#include "proto/record/record.h"

static bool names_class(struct mp ingress)
{
    struct mp annotations = mp_path(ingress, "metadata.annotations");
    return mp_path(ingress, "spec.ingressClassName").type != MP_END ||
           mp_get(annotations, "kubernetes.io/ingress.class").type != MP_END;
}

static bool is_default_class(const struct object *class)
{
    struct mp annotations = doc_path(class->body, "metadata.annotations");
    return mp_is(mp_get(annotations, "ingressclass.kubernetes.io/is-default-class"), "true");
}

bool admit_ingress_class(struct admission_request *r)
{
    if (names_class(r->body)) return true;
    const struct object *newest = NULL;
    for (struct actor *a = world_first(r->world, kind_ingressclass, NULL); a;
         a = world_next(a, NULL))
        if (is_default_class(a->object) &&
            (!newest || a->object->id->created_s > newest->id->created_s))
            newest = a->object;
    if (newest) admission_set_field(r, FIELD_TEXT("spec.ingressClassName", object_name(newest)));
    return true;
}
