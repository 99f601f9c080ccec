#include "node/link/node_doc.h"

#include "node/pod/map_writer.h"
#include "proto/schema/kubernetes_version.h"
#include "version.h"

static void put_ranges(const struct node_facts *f, struct map_writer *spec)
{
    char text[IP_RANGE_TEXT];
    if (!f->range_count) return;
    put_text(spec, "podCIDR", ip_range_text(f->ranges[0], text));
    struct map_writer list = put_map(spec, "podCIDRs");
    for (unsigned i = 0; i < f->range_count; i++, list.count++)
        mp_put_z(list.b, ip_range_text(f->ranges[i], text));
    put_end_array(&list);
}

void node_put_body(const struct node_facts *f, struct buf *out)
{
    struct map_writer body = put_begin(out);
    struct map_writer metadata = put_map(&body, "metadata");
    struct map_writer labels = put_map(&metadata, "labels");
    put_text(&labels, "kubernetes.io/arch", f->architecture);
    put_text(&labels, "kubernetes.io/hostname", f->name);
    put_text(&labels, "kubernetes.io/os", "linux");
    for (unsigned i = 0; f->labels && f->labels[i]; i++) {
        struct str value = str_of(f->labels[i]), key;
        if (!str_split(&value, '=', &key)) continue;
        mp_put_str(out, key);
        mp_put_str(out, value.p ? value : STR(""));
        labels.count++;
    }
    put_end_map(&labels);
    put_end_map(&metadata);
    struct map_writer spec = put_map(&body, "spec");
    put_ranges(f, &spec);
    put_end_map(&spec);
    put_end_map(&body);
}

static void put_condition(struct map_writer *list, const char *type, const char *status,
                          const char *reason, const char *message, int64_t since_s)
{
    struct map_writer c = put_item(list);
    put_time(&c, "lastHeartbeatTime", since_s);
    put_time(&c, "lastTransitionTime", since_s);
    put_text(&c, "message", message);
    put_text(&c, "reason", reason);
    put_text(&c, "status", status);
    put_text(&c, "type", type);
    put_end_map(&c);
}

static void put_conditions(const struct node_facts *f, struct map_writer *status)
{
    static const char *const pressures[][5] = {
        {"MemoryPressure", "KubeletHasSufficientMemory", "the node has sufficient memory available",
         "KubeletHasInsufficientMemory", "the node has insufficient memory available"},
        {"DiskPressure", "KubeletHasNoDiskPressure", "the node has no disk pressure",
         "KubeletHasDiskPressure", "the node has disk pressure"},
        {"PIDPressure", "KubeletHasSufficientPID", "the node has sufficient process ids available",
         "KubeletHasInsufficientPID", "the node has insufficient process ids available"},
    };
    struct map_writer list = put_map(status, "conditions");
    for (unsigned i = 0; !f->brief && i < sizeof(pressures) / sizeof(pressures[0]); i++) {
        const char *const *p = pressures[i];
        bool has = f->pressure[i];
        put_condition(&list, p[0], has ? "True" : "False", p[has ? 3 : 1], p[has ? 4 : 2],
                      f->ready_since_s);
    }
    if (f->packets_dropped)
        put_condition(&list, "PodPacketsDropped", "True", "ForeignPacketRules", f->packets_dropped,
                      f->ready_since_s);
    if (f->certificate)
        put_condition(&list, "ServerCertificateExpiring", "True", "CertificateExpires",
                      f->certificate, f->ready_since_s);
    put_condition(&list, "Ready", f->not_ready ? "False" : "True",
                  f->not_ready ? "KubeletNotReady" : "KubeletReady",
                  f->not_ready ? f->not_ready : "the node agent is ready", f->ready_since_s);
    put_end_array(&list);
}

static void put_resources(const struct node_facts *f, struct map_writer *status, const char *key)
{
    struct map_writer r = put_map(status, key);
    put_text(&r, "cpu", f->cpu);
    put_text(&r, "ephemeral-storage", f->storage);
    put_text(&r, "memory", f->memory);
    mem_auto char *pods = mem_printf("%u", f->pods);
    put_text(&r, "pods", pods);
    put_end_map(&r);
}

static void put_address(struct map_writer *list, const char *type, const char *address)
{
    struct map_writer a = put_item(list);
    put_text(&a, "address", address);
    put_text(&a, "type", type);
    put_end_map(&a);
}

static void put_machine(const struct node_facts *f, struct map_writer *status)
{
    struct map_writer info = put_map(status, "nodeInfo");
    put_text(&info, "architecture", f->architecture);
    put_text(&info, "bootID", f->boot_id);
    put_text(&info, "containerRuntimeVersion", f->runtime);
    put_text(&info, "kernelVersion", f->kernel);
    put_text(&info, "kubeProxyVersion", "");
    put_text(&info, "kubeletVersion", "v" KUBERNETES_VERSION "+logship." LOGSHIP_VERSION);
    put_text(&info, "machineID", f->machine_id);
    put_text(&info, "operatingSystem", "linux");
    put_text(&info, "osImage", f->os_image);
    put_text(&info, "systemUUID", f->agent_id ? f->agent_id : f->machine_id);
    put_end_map(&info);
}

void node_put_status(const struct node_facts *f, struct buf *out)
{
    struct map_writer status = put_begin(out);
    struct map_writer addresses = put_map(&status, "addresses");
    put_address(&addresses, "InternalIP", f->address);
    if (f->other_address) put_address(&addresses, "InternalIP", f->other_address);
    put_address(&addresses, "Hostname", f->name);
    put_end_array(&addresses);
    put_resources(f, &status, "allocatable");
    put_resources(f, &status, "capacity");
    put_conditions(f, &status);
    struct map_writer endpoints = put_map(&status, "daemonEndpoints");
    struct map_writer kubelet = put_map(&endpoints, "kubeletEndpoint");
    put_int(&kubelet, "Port", f->port);
    put_end_map(&kubelet);
    put_end_map(&endpoints);
    put_machine(f, &status);
    if (f->volumes_in_use.count) {
        put_key(&status, "volumesInUse");
        mp_put(out, f->volumes_in_use);
    }
    put_end_map(&status);
}
