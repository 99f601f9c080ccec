#include "proto/node/simulated_node.h"

#include "proto/record/record.h"

void simulated_node_status(struct mp status, struct str name, const char *address, struct buf *out)
{
    struct record_field ip =
        RECORD(FIELD_TEXT("address", address), FIELD_TEXT("type", "InternalIP"));
    struct record_field host = RECORD(FIELD_TEXT("address", name), FIELD_TEXT("type", "Hostname"));
    struct record_field info =
        FIELD_EDIT("nodeInfo", mp_get(status, "nodeInfo"), FIELD_TEXT("bootID", ""),
                   FIELD_TEXT("machineID", ""), FIELD_TEXT("systemUUID", ""),
                   FIELD_TEXT("containerRuntimeVersion", SIMULATED_RUNTIME));
    record_write(out, FIELD_EDIT(NULL, status,
                                 FIELD_ARRAY("addresses", FIELD_IF(address, FIELD_GROUP(ip, host))),
                                 FIELD_REMOVED("daemonEndpoints"), info));
}
