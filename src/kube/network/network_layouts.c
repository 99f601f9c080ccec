/* The msgpack layouts of the bodies of network records, which masters write and nodes read. A new member must be added
 * last and must be optional. */
#include "kube/network/network_record.h"

const struct record_layout network_node_layout =
    LAYOUT_ARRAY(network_node, MEMBER(network_node, addresses, "addresses"),
                 MEMBER(network_node, ranges, "ranges"), MEMBER(network_node, zone, "zone"),
                 MEMBER(network_node, is_proxy, "proxy", .optional = true),
                 MEMBER(network_node, may_announce, "ready", .optional = true),
                 MEMBER(network_node, is_kubelet, "kubelet", .empty = RECORD_EMPTY_OMITTED));

const struct record_layout network_service_layout = LAYOUT_ARRAY(
    network_service, MEMBER(network_service, spec, "spec"), MEMBER(network_service, ports, "ports"),
    MEMBER(network_service, balancers, "balancers", .optional = true),
    MEMBER(network_service, announced, "announced", .optional = true),
    MEMBER(network_service, has_other_proxy, "other proxy", .empty = RECORD_EMPTY_OMITTED));

const struct record_layout network_slice_layout = LAYOUT_ARRAY(
    network_slice, MEMBER(network_slice, service, "service"),
    MEMBER(network_slice, ip_size, "address size"), MEMBER(network_slice, ports, "ports"),
    MEMBER(network_slice, node_names, "nodes"), MEMBER_BINARY(network_slice, packed, "endpoints"),
    MEMBER(network_slice, entry_list, "details"),
    MEMBER(network_slice, cluster, "cluster", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(network_slice, is_fallback, "fallback", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(network_slice, is_headless, "headless", .empty = RECORD_EMPTY_OMITTED));

const struct record_layout network_endpoint_layout = LAYOUT_ARRAY(
    network_endpoint, MEMBER(network_endpoint, index, "index"),
    MEMBER(network_endpoint, hostname, "hostname"), MEMBER(network_endpoint, zones, "zones"),
    MEMBER(network_endpoint, nodes, "nodes"));

#define PORT_MEMBERS                                                                               \
    MEMBER(network_port, name, "name"), MEMBER(network_port, protocol, "protocol"),                \
        MEMBER(network_port, port, "port")
const struct record_layout network_port_layout = LAYOUT_ARRAY(network_port, PORT_MEMBERS);
/* This layout can also read the ports of slices and pods, because its additional members are optional. */
const struct record_layout network_service_port_layout = LAYOUT_ARRAY(
    network_port, PORT_MEMBERS, MEMBER(network_port, node_port, "node port", .optional = true),
    MEMBER(network_port, h2c, "h2c", .empty = RECORD_EMPTY_OMITTED));

const struct record_layout network_pod_layout = LAYOUT_ARRAY(
    network_pod, MEMBER(network_pod, labels, "labels"), MEMBER(network_pod, addresses, "addresses"),
    MEMBER(network_pod, node, "node"), MEMBER(network_pod, ports, "ports"));

const struct record_layout network_class_layout =
    LAYOUT_ARRAY(network_class, MEMBER(network_class, ours, "ours"),
                 MEMBER(network_class, is_default, "default"));

const struct record_layout network_map_layout =
    LAYOUT_ARRAY(network_document, MEMBER(network_document, map, "map"));

#define IDENTITY_MEMBERS                                                                           \
    MEMBER_BYTES(network_document, origin.uid, "uid", .optional = true),                           \
        MEMBER(network_document, origin.created_revision, "created revision", .optional = true)
#define ORIGIN_MEMBERS                                                                             \
    MEMBER(network_document, origin.created_s, "created", .optional = true), IDENTITY_MEMBERS

const struct record_layout network_policy_layout =
    LAYOUT_ARRAY(network_document, MEMBER(network_document, map, "spec"), ORIGIN_MEMBERS);

const struct record_layout network_ingress_layout =
    LAYOUT_ARRAY(network_document, MEMBER(network_document, class, "class"),
                 MEMBER(network_document, map, "spec"), ORIGIN_MEMBERS);

const struct record_layout network_gateway_layout =
    LAYOUT_ARRAY(network_document, MEMBER(network_document, origin.created_s, "created"),
                 MEMBER(network_document, map, "spec"), IDENTITY_MEMBERS);
