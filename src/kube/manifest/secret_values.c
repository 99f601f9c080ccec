#include "kube/manifest/secret_values.h"

#include "base/mem.h"
#include "kube/manifest/release_marks.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"

/* kubectl, kapp, Rancher and others keep a copy of the whole manifest in an annotation, so only annotations with these
 * prefixes are shown. */
static const char *const harmless_annotations[] = {
    "argocd.argoproj.io/",
    "cert-manager.io/",
    "helm.sh/",
    "helm.toolkit.fluxcd.io/",
    "kubernetes.io/service-account.",
    "kustomize.toolkit.fluxcd.io/",
    "logship.io/",
    "meta.helm.sh/",
    "past.logship/",
    "settings.logship.io/",
};

bool secret_values_is_harmless_annotation(struct str key)
{
    for (size_t i = 0; i < COUNT_OF(harmless_annotations); i++)
        if (str_starts(key, harmless_annotations[i])) return true;
    return false;
}

bool secret_values_are_in_resource(struct str resource, struct str name)
{
    return str_is(resource, "secrets") ||
           (str_is(resource, "configmaps") && str_starts(name, HELM_RECORD_PREFIX));
}

bool secret_values_are_in(const struct kind *kind, struct str name)
{
    return kind && secret_values_are_in_resource(str_of(kind->key), name);
}

bool secret_values_is_data(struct str path)
{
    return str_starts(path, "data") || str_starts(path, "sealed");
}

bool secret_values_is_data_or_copy(struct str path)
{
    static const char quoted[] = "metadata.annotations[\"";
    if (str_starts(path, quoted))
        return !secret_values_is_harmless_annotation(
            (struct str){path.p + strlen(quoted), path.n - strlen(quoted)});
    return str_starts(path, "metadata.annotations.") || secret_values_is_data(path);
}

static void put_hidden_map(struct mp map, bool is_annotations, struct buf *out)
{
    if (map.type != MP_MAP) return;
    record_list_auto struct record_list pairs = {0};
    mp_each(it, map)
        record_list_add_pair(&pairs, it.key,
                             is_annotations && secret_values_is_harmless_annotation(it.key)
                                 ? FIELD_VALUE(NULL, it.value)
                                 : FIELD_TEXT(NULL, SECRET_VALUE_HIDDEN));
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
}

void secret_values_hide_annotations(struct mp annotations, struct buf *out)
{
    put_hidden_map(annotations, true, out);
}

void secret_values_hide(struct mp manifest, struct buf *out)
{
    buf_auto struct buf data = BUF_INIT, annotations = BUF_INIT;
    struct mp metadata = mp_get(manifest, "metadata");
    put_hidden_map(mp_get(manifest, "data"), false, &data);
    secret_values_hide_annotations(mp_get(metadata, "annotations"), &annotations);
    record_write(out, FIELD_EDIT(NULL, manifest, FIELD_IF(data.len, FIELD_VALUE("data", &data)),
                                 FIELD_IF(annotations.len,
                                          FIELD_EDIT("metadata", metadata,
                                                     FIELD_VALUE("annotations", &annotations)))));
}

void secret_values_blank(struct mp secret, struct buf *out)
{
    buf_auto struct buf hidden = BUF_INIT;
    record_list_auto struct record_list data = {0};
    mp_each(it, mp_get(secret, "data")) {
        buf_auto struct buf bytes = BUF_INIT, text = BUF_INIT;
        if (base64_decode(mp_str(it.value), &bytes) && bytes.len) {
            memset(bytes.data, '*', bytes.len);
            base64_encode(buf_str(&bytes), &text);
        }
        record_list_add_pair(&data, it.key, FIELD_TEXT(NULL, &text));
    }
    secret_values_hide(secret, &hidden);
    record_write(out, FIELD_EDIT(NULL, mp_read_buf(&hidden),
                                 OMIT_EMPTY(FIELD_MAP("data", FIELD_PAIRS(&data)))));
}
