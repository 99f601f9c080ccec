/* Compiles a CustomResourceDefinition, and orders its versions by the priority of their names. */
#include "kube/crd/definition_internal.h"

#include "base/arena.h"
#include "base/mem.h"
#include "proto/log/recording.h"
#include "proto/object/condition.h"
#include "proto/schema/kind_holds.h"

#include <stdlib.h>

enum { VERSIONS_MAX = 100 };

/* A parsed version name. For example, v2beta10 has the major number 2, the stage beta and the minor number 10. Stable
 * versions rank first, followed by beta versions, alpha versions, and names of any other form. */
struct version_rank {
    /* 3 for stable, 2 for beta, 1 for alpha, and 0 for a name of any other form. */
    unsigned stage;
    long major, minor;
};

static struct version_rank version_rank(const char *text)
{
    struct version_rank r = {0};
    char *end;
    if (text[0] != 'v' || text[1] < '1' || text[1] > '9') return r;
    r.major = strtol(text + 1, &end, 10);
    r.stage = 3;
    if (!*end) return r;
    r.stage = strncmp(end, "beta", 4) == 0 ? 2 : strncmp(end, "alpha", 5) == 0 ? 1 : 0;
    if (r.stage) r.minor = strtol(end + (r.stage == 2 ? 4 : 5), &end, 10);
    return *end ? (struct version_rank){0} : r;
}

int definition_version_compare(const char *a, const char *b)
{
    struct version_rank l = version_rank(a), r = version_rank(b);
    if (l.stage != r.stage) return l.stage > r.stage ? -1 : 1;
    if (!l.stage) return strcmp(a, b);
    if (l.major != r.major) return l.major > r.major ? -1 : 1;
    return l.minor > r.minor ? -1 : l.minor < r.minor;
}

struct version_entry {
    const char *name;
    struct mp doc;
};

static int version_entry_compare(const void *a, const void *b)
{
    const struct version_entry *l = a, *r = b;
    return definition_version_compare(l->name, r->name);
}

static int build_versions(struct definition_builder *b)
{
    struct version_entry given[VERSIONS_MAX];
    unsigned n = 0;
    struct mp list = mp_get(b->spec, "versions");
    for (struct mp_iter it = mp_items(list); n < VERSIONS_MAX && mp_iter_next(&it);)
        given[n++] = (struct version_entry){build_text(b, mp_get(it.value, "name"), ""), it.value};
    qsort(given, n, sizeof *given, version_entry_compare);
    for (unsigned i = 0; i < n; i++) {
        int rc = build_version(b, &b->d->versions[i], given[i].name, given[i].doc);
        if (rc) return rc;
        b->d->version_count++;
    }
    return 0;
}

static void read_conversion(struct definition *d, const struct object *crd)
{
    struct mp conversion = doc_path(crd->body, "spec.conversion");
    if (mp_is(mp_get(conversion, "strategy"), "Webhook"))
        d->webhook = mp_get(conversion, "webhook");
    d->storage = &d->versions[0];
    for (unsigned i = 0; i < d->version_count; i++)
        if (d->versions[i].is_storage) d->storage = &d->versions[i];
    d->first_stored =
        definition_version(d, mp_str(mp_at(status_path(crd->status, "storedVersions"), 0)));
    if (!d->first_stored) d->first_stored = d->storage;
}

/* A recording calls no conversion webhook, so it serves only the version in which the recorder reads the objects. */
static void serve_only_recorded_version(struct definition *d)
{
    const struct definition_version *recorded = d->storage;
    for (unsigned i = 0; i < d->version_count && !recorded->is_served; i++)
        recorded = &d->versions[i];
    for (unsigned i = 0; i < d->version_count; i++)
        d->versions[i].is_served &= &d->versions[i] == recorded;
    d->webhook = (struct mp){0};
}

int definition_compile(const struct object *crd, struct definition **out, struct error *err)
{
    struct mp spec = doc_path(crd->body, "spec"), list = mp_get(spec, "versions");
    struct mp accepted = status_path(crd->status, "acceptedNames");
    kind_auto const struct kind *identity = kind_hold(object_name(crd));
    if (!identity || !identity->custom || (crd->source_version && kind_is_of_recorder(identity)))
        return error_set(err, E_INVALID, "\"%s\" cannot be the name of a custom resource",
                         crd->id->name);
    if (list.type != MP_ARRAY || !list.count || list.count > VERSIONS_MAX)
        return error_set(err, E_INVALID, "the number of versions must be between 1 and %d",
                         VERSIONS_MAX);
    struct definition *d = mem_zalloc(sizeof *d + list.count * sizeof *d->versions);
    d->refs = 1;
    d->identity = kind_retain(identity);
    d->body = doc_ref(crd->body);
    d->memory = arena_new();
    d->uid = crd->id->uid;
    d->revision = crd->revision;
    d->is_discovered = kind_is_of_recorder(crd->id->kind);
    d->established = d->is_discovered || status_condition_is_true(crd->status, "Established");
    d->terminating = crd->deleted_s != 0;
    struct definition_builder b = {
        .d = d, .spec = spec, .is_recorded = crd->source_version != 0, .err = err};
    b.names = mp_str(mp_get(accepted, "kind")).n ? accepted : mp_get(spec, "names");
    int rc = build_versions(&b);
    if (!rc) read_conversion(d, crd);
    if (!rc && b.is_recorded && d->webhook.type == MP_MAP) serve_only_recorded_version(d);
    if (rc)
        definition_unref(d);
    else
        *out = d;
    return rc;
}

struct definition *definition_ref(struct definition *d)
{
    atomic_fetch_add_explicit(&d->refs, 1, memory_order_relaxed);
    return d;
}

void definition_unref(struct definition *d)
{
    if (!d || atomic_fetch_sub_explicit(&d->refs, 1, memory_order_acq_rel) != 1) return;
    if (d->shared) definition_unshare(d);
    arena_free(d->memory);
    doc_unref(d->body);
    kind_release(d->identity);
    mem_free(d);
}

const struct definition_version *definition_version(const struct definition *d, struct str version)
{
    for (unsigned i = 0; i < d->version_count; i++)
        if (str_is(version, d->versions[i].served.version)) return &d->versions[i];
    return NULL;
}
