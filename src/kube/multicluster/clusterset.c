#include "kube/multicluster/clusterset.h"

#include "proto/scalar/names.h"

#include <stdio.h>

static const char *const clusterset_keys[CLUSTERSET_KINDS] = {
    [CLUSTERSET_EXPORT] = "serviceexports." CLUSTERSET_GROUP,
    [CLUSTERSET_IMPORT] = "serviceimports." CLUSTERSET_GROUP,
    [CLUSTERSET_MEMBER] = "clustersetmembers.logship.io",
    [CLUSTERSET_PROPERTY] = "clusterproperties.about.k8s.io",
};

const struct kind *clusterset_kind(enum clusterset_kind which)
{
    return kind_by_key(str_of(clusterset_keys[which]));
}

enum clusterset_kind clusterset_kind_of(const struct kind *kind)
{
    for (enum clusterset_kind k = 0; kind->custom && k < CLUSTERSET_KINDS; k++)
        if (strcmp(kind->key, clusterset_keys[k]) == 0) return k;
    return CLUSTERSET_KINDS;
}

bool clusterset_is_imported(const struct object *o)
{
    return o && mp_is(mp_get(object_labels(o), CLUSTERSET_IMPORTED_LABEL), "true");
}

struct str clusterset_slice_service(const struct object *slice)
{
    return mp_str(mp_get(object_labels(slice), "kubernetes.io/service-name"));
}

/* The prefix keeps the name a valid Service name, and the hash keeps it unique when `name` has to be shortened. */
struct str clusterset_derived_name(struct str name, char out[CLUSTERSET_NAME])
{
    enum { KEPT_MAX = 40 };
    char hash[11];
    name_of_hash(digest_of(name.p, name.n).lane[0], hash);
    if (name.n > KEPT_MAX) name.n = KEPT_MAX;
    snprintf(out, CLUSTERSET_NAME, "imported-%.*s-%s", STR_ARGS(name), hash);
    return str_of(out);
}
