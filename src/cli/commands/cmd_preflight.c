/* `logship preflight` lists the objects in a running cluster that this version would reject after an upgrade. */
#include "cli/commands/commands.h"

#include "setup/preflight/preflight.h"

#include <stdio.h>

static const char about[] =
    "Check a running cluster before upgrading it to this version. The command changes nothing.\n"
    "It reads every object, including Secrets, and validates it as this version's API server\n"
    "would. Each finding begins with its effect:\n\n"
    "- Cannot be recreated: the object keeps working, but a restore, an undo or its manifest\n"
    "  could not create it again.\n"
    "- Cannot be updated: even an update that changes nothing would be rejected.\n"
    "- Cannot create pods: the pods of the object's template would be rejected.\n"
    "- Invalid status: the status of a custom resource violates its CRD.\n\n"
    "It also lists:\n\n"
    "- Pods that violate the Pod Security level of their namespace. They keep running, but\n"
    "  could not be recreated.\n"
    "- Admission webhooks with failurePolicy Fail whose Service has no pods. This version\n"
    "  rejects every request that they match. Delete their configuration before upgrading.\n"
    "- APIServices whose Service has no pods. Their API group would return 503, kubectl would\n"
    "  print warnings, and namespace deletion would not finish. Delete them before upgrading.\n"
    "- Conversion webhooks whose Service has no pods. Objects would be readable only in the\n"
    "  version in which they are stored.\n\n"
    "Exits with status 1 if it finds any of these, or if it cannot read some objects. The\n"
    "admission policies that this version evaluates are listed for information.\n\n"
    "    logship preflight --kubeconfig admin.conf";

static void print_count(struct preflight_count count, const char *what)
{
    printf("%llu of %llu %s\n", count.bad, count.all, what);
}

int cmd_preflight(struct invocation *c, struct error *err)
{
    int rc = cli_parse(c, about, NULL, 0);
    if (!rc) rc = cli_connect(c, err);
    struct preflight p = {.session = c->session};
    if (!rc) rc = preflight_objects(&p, err);
    if (!rc) rc = preflight_servers(&p, err);
    if (rc) return rc;
    print_count(p.built_in, "objects of built-in kinds fail validation");
    print_count(p.custom, "custom resources violate their CRD");
    print_count(p.pods, "pods in namespaces with Pod Security violate its level");
    print_count(p.webhooks, "admission webhooks would reject every request they match");
    print_count(p.servers, "aggregated APIs and conversion webhooks have no server");
    if (p.unusable_crds) printf("CRDs that cannot be used in full: %llu\n", p.unusable_crds);
    if (p.unread) puts("The check is incomplete, because some objects could not be read");
    return preflight_has_findings(&p);
}
