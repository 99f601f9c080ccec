#include "bench/run/stand_ins.h"

#include "base/clock.h"

enum { NODE_LEASE_S = 40 };

void stand_in_create_account(struct api_task *t, const char *ns)
{
    api_request(t, "POST", TOLERATE_CONFLICT,
                RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", "default"))),
                "/api/v1/namespaces/%s/serviceaccounts", ns);
}

bool stand_in_sees_unready_node(const struct api_task *t)
{
    return t->response.n && strstr(t->response.p, "node.kubernetes.io/not-ready");
}

void stand_in_put_lease(const char *node, struct buf *out)
{
    record_write(out, RECORD(FIELD_TEXT("apiVersion", "coordination.k8s.io/v1"),
                             FIELD_TEXT("kind", "Lease"),
                             FIELD_MAP("spec", FIELD_TEXT("holderIdentity", node),
                                       FIELD_INT("leaseDurationSeconds", NODE_LEASE_S),
                                       FIELD_TIME_US("renewTime", clock_wall_us()))));
}
