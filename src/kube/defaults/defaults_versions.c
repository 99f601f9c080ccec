/* Defaults that only some API versions of a kind have, and the defaults of HorizontalPodAutoscalers. */
#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

/* The beta version of a CertificateSigningRequest may omit the signer. Kubernetes then derives it from the content of
 * the request, whereas Logship always uses the generic legacy signer. */
default_fn default_csr_signer;
bool default_csr_signer(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    (void)given;
    mp_put_z(out, "kubernetes.io/legacy-unknown");
    return true;
}

/* An autoscaler without metrics targets 80% of the CPU that its pods request. */
default_fn default_autoscaler_metrics;
bool default_autoscaler_metrics(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    (void)given;
    struct record_field target =
        FIELD_MAP("target", FIELD_TEXT("type", "Utilization"), FIELD_INT("averageUtilization", 80));
    record_write(
        out, FIELD_ARRAY(NULL, RECORD(FIELD_TEXT("type", "Resource"),
                                      FIELD_MAP("resource", FIELD_TEXT("name", "cpu"), target))));
    return true;
}

/* In API versions before autoscaling/v2, a metric target may lack a type, so the type is derived from which value is
 * set. */
default_fn default_metric_target;
bool default_metric_target(const struct default_scope *at, struct mp given, struct buf *out)
{
    static const char *const types[][2] = {{"averageUtilization", "Utilization"},
                                           {"averageValue", "AverageValue"},
                                           {"value", "Value"}};
    const struct default_scope *root = at;
    (void)given;
    while (root->outer) root = root->outer;
    if (mp_is(mp_get(root->object, "apiVersion"), "autoscaling/v2")) return false;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (mp_get(at->object, types[i][0]).type == MP_END) continue;
        mp_put_z(out, types[i][1]);
        return true;
    }
    return false;
}
