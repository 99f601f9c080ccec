/* What a conversion webhook answers: if it is accepted, the object is still the same one, in the wanted version. */
#include "kube/crd/conversion.h"
#include "kube/crd/served.h"
#include "proto/codec/json.h"

#include <assert.h>

static struct object *object_of(const struct kind *kind, const char *name, const char *json)
{
    buf_auto struct buf body = BUF_INIT;
    int rc = json_parse(json, strlen(json), &body, NULL);
    assert(rc == 0);
    return object_new(ident_new(kind, NULL, str_of(name)), doc_from_buf(&body), NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct definition *d;
    static struct object *site;
    if (!d) {
        struct object *crd = object_of(kind_crd, "sites.ex.com",
                                       "{\"metadata\":{},\"spec\":{\"group\":\"ex.com\",\"scope\":"
                                       "\"Cluster\",\"names\":{\"plural\":\"sites\","
                                       "\"kind\":\"Site\"},\"versions\":[{\"name\":\"v1\","
                                       "\"storage\":true},{\"name\":\"v2\",\"subresources\":"
                                       "{\"status\":{}},\"schema\":{\"openAPIV3Schema\":{\"type\":"
                                       "\"object\",\"properties\":{\"spec\":{\"type\":"
                                       "\"object\",\"properties\":{\"port\":{\"type\":\"integer\","
                                       "\"default\":80}}},\"status\":{\"type\":"
                                       "\"object\"}}}}}]}}");
        int rc = definition_compile(crd, &d, NULL);
        assert(rc == 0);
        object_unref(crd);
        site = object_of(d->identity, "s", "{\"metadata\":{\"finalizers\":[\"a\"]},\"spec\":{}}");
    }
    const struct conversion_review review = {definition_version(d, STR("v2")), "v1", "u", &site, 1};
    struct object *converted;
    struct error err = {0};
    if (conversion_review_read(&review, (struct str){(const char *)data, size}, &converted, &err))
        return 0;
    buf_auto struct buf shown = BUF_INIT;
    served_put_doc(converted, &review.to->served, &shown);
    assert(mp_valid(shown.data, shown.len) && !conversion_is_needed(review.to, converted));
    assert(mp_path(mp_read_buf(&shown), "metadata.finalizers").count == 1);
    object_unref(converted);
    return 0;
}
