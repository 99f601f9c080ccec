#include "node/cri/containerd_internal.h"
#include "proto/record/record.h"

void network_conf(const struct pod_network *n, const char *addresses_dir, struct buf *json)
{
    char name[POD_DEVICE_NAME], text[IP_RANGE_TEXT];
    record_list_auto struct record_list ranges = {0}, routes = {0};
    pod_device_name(n->ranges[0], name);
    for (unsigned i = 0; i < n->range_count; i++) {
        /* Each range goes into a separate list, because the pod gets one address from each list. */
        record_list_add(
            &ranges,
            FIELD_ARRAY(NULL, RECORD(FIELD_TEXT("subnet", ip_range_text(n->ranges[i], text)))));
        record_list_add(&routes, RECORD(FIELD_TEXT("dst", n->ranges[i].first.size == 4 ? "0.0.0.0/0"
                                                                                       : "::/0")));
    }
    struct record_field link = RECORD(
        FIELD_TEXT("type", "ptp"), OMIT_EMPTY(FIELD_INT("mtu", n->mtu)),
        FIELD_MAP("ipam", FIELD_TEXT("type", "host-local"), FIELD_TEXT("dataDir", addresses_dir),
                  FIELD_LIST("ranges", &ranges), FIELD_LIST("routes", &routes)));
    struct record_field host_ports = RECORD(
        FIELD_TEXT("type", "portmap"), FIELD_MAP("capabilities", FIELD_BOOL("portMappings", true)));
    record_write_json(json, RECORD(FIELD_TEXT("cniVersion", "0.4.0"), FIELD_TEXT("name", name),
                                   FIELD_ARRAY("plugins", link, host_ports)));
}
