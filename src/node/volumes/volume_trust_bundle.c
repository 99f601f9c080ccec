/* Reads the ClusterTrustBundles of a projected volume. An error never becomes an empty file, even for an optional
 * bundle, because the pod would then trust nobody until the masters answer again. */
#include "base/mem.h"
#include "kube/selector/selector.h"
#include "net/http_client/http_client.h"
#include "net/tls/trust_bundle.h"
#include "node/api/api_calls.h"
#include "node/volumes/volumes_internal.h"

/* A single bundle is read as a list too, because a master that lacks the kind would also answer a GET with 404. */
static void bundles_put_path(struct mp source, struct buf *path)
{
    struct mp name = mp_get(source, "name");
    bool is_named = name.type == MP_STR;
    buf_printf(path, CERTIFICATES_API "/clustertrustbundles?fieldSelector=%s%%3D",
               is_named ? "metadata.name" : "spec.signerName");
    http_put_escaped(mp_str(is_named ? name : mp_get(source, "signerName")), "", path);
}

static int bundles_merge(struct mp source, struct mp list, struct buf *out, struct error *err)
{
    struct str name = mp_str(mp_get(source, "name"));
    struct selector *selector = NULL;
    int rc = name.n ? 0 : selector_from_doc(mp_get(source, "labelSelector"), &selector, err);
    if (rc) return rc;
    mem_auto struct str *pems = mem_alloc((mp_items(list).left + 1) * sizeof *pems);
    size_t count = 0;
    mp_each(it, list)
        if (selector_matches(selector, mp_path(it.value, "metadata.labels")))
            pems[count++] = mp_str(mp_path(it.value, "spec.trustBundle"));
    selector_free(selector);
    if (count || mp_bool(mp_get(source, "optional"), false))
        return trust_bundle_merge(pems, count, out, err);
    if (name.n)
        return error_set(err, E_NOTFOUND, "clustertrustbundle \"%.*s\" not found", STR_ARGS(name));
    return error_set(
        err, E_NOTFOUND,
        "combination of signerName and labelSelector matched zero ClusterTrustBundles");
}

int volume_trust_bundle(const struct volumes *v, struct mp source, bool is_fresh, struct buf *out,
                        struct error *err)
{
    buf_auto struct buf path = BUF_INIT, answer = BUF_INIT;
    bundles_put_path(source, &path);
    int rc = api_get_shared(v->api, path.data, is_fresh, &answer, err);
    struct mp list = mp_get(mp_read_buf(&answer), "items");
    if (!rc && list.type != MP_ARRAY) rc = error_set(err, E_INVALID, "the response is not a list");
    if (rc) return error_wrap(err, rc, "while getting ClusterTrustBundle");
    return bundles_merge(source, list, out, err);
}
