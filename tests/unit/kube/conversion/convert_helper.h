/* For tests of conversions between a version and the stored form. */
#pragma once

#include "kube/conversion/convert.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

static inline const struct kind_version *version_of(const char *api_version, const char *kind)
{
    const struct kind_version *v = NULL;
    if (!kind_by_gvk(str_of(api_version), str_of(kind), &v))
        fail_msg("no %s %s", api_version, kind);
    return v;
}

static inline struct buf admitted(const struct kind_version *v, const char *in)
{
    struct buf doc buf_auto = doc_of(in), pruned = BUF_INIT;
    struct causes unknown = {0};
    struct error err;
    if (schema_prune(v->type, doc_mp(&doc), &pruned, &unknown, &err)) fail_msg("%s", err.text);
    if (unknown.count) fail_msg("%s: unknown field %s", in, unknown.items[0].field);
    causes_free(&unknown);
    return pruned;
}

static inline void assert_stored(const char *api_version, const char *kind, const char *in,
                                 const char *want)
{
    const struct kind_version *v = version_of(api_version, kind);
    struct buf doc buf_auto = admitted(v, in), stored buf_auto = BUF_INIT;
    convert_to_stored(v, doc_mp(&doc), &stored);
    assert_doc(doc_mp(&stored), want);
    /* The result must have the structure of the stored form. */
    struct buf again buf_auto = BUF_INIT;
    struct causes unknown = {0};
    assert_int_equal(
        schema_prune(v->kind->versions[0].type, doc_mp(&stored), &again, &unknown, NULL), 0);
    assert_int_equal(unknown.count, 0);
}

static inline void assert_shown(const char *api_version, const char *kind, const char *stored,
                                const char *want)
{
    const struct kind_version *v = version_of(api_version, kind);
    struct buf doc buf_auto = admitted(v->kind->versions, stored), shown buf_auto = BUF_INIT;
    convert_from_stored(v, doc_mp(&doc), &shown);
    assert_doc(doc_mp(&shown), want);
}

static inline void assert_both_ways(const char *api_version, const char *kind, const char *shown,
                                    const char *stored)
{
    assert_stored(api_version, kind, shown, stored);
    assert_shown(api_version, kind, stored, shown);
}
