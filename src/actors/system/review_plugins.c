#include "actors/system/review_plugins.h"

#include "actors/system/system_internal.h"

bool review_plugins_run(struct world *w, struct review *r, struct doc **document)
{
    struct decision d = {0};
    bool is_stored = r->kind->verbs != VERB_CREATE &&
                     (!r->subresource || str_is(istr_str(r->subresource), "resize"));
    if (!is_stored) return true;
    struct str name = str_of(r->name);
    if (!name.n) name = mp_str(doc_path(*document, "metadata.generateName"));
    /* Validation rejects such a name, unless a webhook changes it. */
    if (name.n > ACTOR_NAME_MAX) return true;
    struct actor *a = world_actor_make(w, r->kind, r->ns, name);
    struct doc *mutated =
        admission_mutate(w, a, r->operation, *document, doc_path(*document, "status"), &d);
    world_actor_release(w, a);
    if (!mutated) {
        r->result = d.result;
        return false;
    }
    doc_unref(*document);
    *document = mutated;
    return true;
}
