/* Validation rules for projected volumes, which combine files from several sources in one directory. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"

static const char *const signer_files[] = {
    "clusterTrustBundle.path", "podCertificate.credentialBundlePath", "podCertificate.keyPath",
    "podCertificate.certificateChainPath"};

static void volume_collect_paths(struct checker *c, struct map *paths, struct mp items,
                                 struct mp name)
{
    mp_each(it, items) {
        struct mp path = mp_get(it.value, "path");
        if (check_empty(path) || !map_put(paths, path.s.p, path.s.n, paths)) continue;
        check_invalid(c, "", name.type == MP_END ? path : name, "conflicting duplicate paths");
    }
}

/* Adds the file paths of a clusterTrustBundle or podCertificate source to `paths`, and reports duplicates. */
static void volume_collect_files(struct checker *c, struct map *paths, struct mp source)
{
    for (size_t i = 0; i < COUNT_OF(signer_files); i++) {
        struct mp path = mp_path(source, signer_files[i]);
        if (!check_empty(path) && map_put(paths, path.s.p, path.s.n, paths))
            check_invalid(c, "", path, "conflicting duplicate paths");
    }
}

check_fn check_projected;
void check_projected(struct checker *c, const struct check_scope *at)
{
    static const char *const named[] = {"secret", "configMap"};
    struct map paths = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "sources")); mp_iter_next(&it); i++) {
        for (size_t k = 0; k < COUNT_OF(named); k++) {
            struct mp source = mp_get(it.value, named[k]);
            volume_collect_paths(c, &paths, mp_get(source, "items"), mp_get(source, "name"));
        }
        volume_collect_paths(c, &paths, mp_path(it.value, "downwardAPI.items"), (struct mp){0});
        volume_collect_files(c, &paths, it.value);
        struct mp token = mp_get(it.value, "serviceAccountToken");
        if (token.type == MP_MAP && check_empty(mp_get(token, "path")))
            check_required(c, "path", NULL);
        mem_auto char *sub = mem_printf("sources[%u]", i);
        if (it.value.count > 1) check_forbidden(c, sub, "may not specify more than 1 volume type");
    }
    map_free(&paths);
}

/* As in Kubernetes, an error in the path of a token does not name its source. */
check_fn check_projected_paths;
void check_projected_paths(struct checker *c, const struct check_scope *at)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct mp token = mp_path(it.value, "serviceAccountToken.path");
        const char *wrong = name_check_inner_path(mp_str(token));
        if (wrong || (wrong = name_check_file_path(mp_str(token))))
            check_invalid(c, "path", token, wrong);
        for (size_t k = 0; k < COUNT_OF(signer_files); k++) {
            struct mp path = mp_path(it.value, signer_files[k]);
            if (!(wrong = name_check_file_path(mp_str(path)))) continue;
            mem_auto char *sub = mem_printf("sources[%u].%s", i, signer_files[k]);
            check_invalid(c, sub, path, wrong);
        }
    }
}

check_fn check_downward_file;
void check_downward_file(struct checker *c, const struct check_scope *at)
{
    bool field = check_get(at, "fieldRef").type != MP_END;
    bool resource = check_get(at, "resourceFieldRef").type != MP_END;
    if (field && resource)
        check_invalid_str(c, "", STR("resource"),
                          "fieldRef and resourceFieldRef can not be specified simultaneously");
    else if (!field && !resource)
        check_required(c, "", "one of fieldRef and resourceFieldRef is required");
}

check_fn check_token_projection;
void check_token_projection(struct checker *c, const struct check_scope *at)
{
    enum { SHORTEST_S = 600 };
    struct mp seconds = check_get(at, "expirationSeconds");
    if (mp_i64(seconds, SHORTEST_S) < SHORTEST_S)
        check_invalid(c, "expirationSeconds", seconds,
                      "may not specify a duration less than 10 minutes");
    else if (mp_i64(seconds, 0) > INT64_C(1) << 32)
        check_invalid(c, "expirationSeconds", seconds,
                      "may not specify a duration larger than 2^32 seconds");
}

check_fn check_trust_bundle;
void check_trust_bundle(struct checker *c, const struct check_scope *at)
{
    struct mp name = check_get(at, "name"), signer = check_get(at, "signerName");
    struct mp selector = check_get(at, "labelSelector");
    const char *wrong = signer.type == MP_END ? NULL : name_check_signer(mp_str(signer));
    if (name.type != MP_END && signer.type != MP_END) {
        check_invalid(c, "", at->object, "only one of name and signerName may be used");
    } else if (name.type != MP_END) {
        if (check_empty(name)) check_required(c, "name", "must be a valid object name");
        if (selector.type != MP_END)
            check_invalid(c, "labelSelector", selector,
                          "labelSelector must be unset if name is specified");
    } else if (signer.type == MP_END) {
        check_required(c, "", "either name or signerName must be specified");
    } else if (wrong) {
        check_invalid(c, "signerName", signer, wrong);
    }
}

check_fn check_pod_certificate;
void check_pod_certificate(struct checker *c, const struct check_scope *at)
{
    enum { SHORTEST_S = 3600 };
    static const char *const files[] = {"credentialBundlePath", "keyPath", "certificateChainPath"};
    struct mp seconds = check_get(at, "maxExpirationSeconds");
    int longest = (int)pod_certificate_longest_s(mp_str(check_get(at, "signerName")));
    unsigned given = 0;
    if (mp_i64(seconds, SHORTEST_S) < SHORTEST_S)
        check_invalid(c, "maxExpirationSeconds", seconds,
                      "if provided, maxExpirationSeconds must be >= 3600");
    mem_auto char *why = mem_printf("if provided, maxExpirationSeconds must be <= %d", longest);
    if (mp_i64(seconds, 0) > longest) check_invalid(c, "maxExpirationSeconds", seconds, why);
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        struct mp path = check_get(at, files[i]);
        const char *wrong = check_empty(path) ? NULL : name_check_inner_path(mp_str(path));
        if (wrong) check_invalid(c, files[i], path, wrong);
        given += !check_empty(path);
    }
    check_signer_annotations(c, "userAnnotations", check_get(at, "userAnnotations"));
    if (!given)
        check_required(c, "",
                       "specify at least one of credentialBundlePath, keyPath, and "
                       "certificateChainPath");
}
