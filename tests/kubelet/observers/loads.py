"""Whether the figures agree with the known loads of the sample pods. The recording shows that a kubelet's do."""
import os
import time

import exposition
from sample_pods import EMPTY_DIR_BYTES, HELD_BYTES, LOCAL_DISK, MEMORY_DIR_BYTES, MIB, ROOTFS_BYTES


def within(value, low, high):
    """Returns the same text for every plausible value, and otherwise the value."""
    return "plausible" if value is not None and low <= value <= high else value


def find(value, path):
    """Follows a path through maps, and through lists by the names of their items. Returns None if it ends early."""
    for step in path.split():
        if isinstance(value, list):
            value = {item.get("podRef", item)["name"]: item for item in value}
        value = (value or {}).get(step)
    return value


def disk_size(path):
    disk = os.statvfs(path)
    return disk.f_blocks * disk.f_frsize


def summary_ranges(memory):
    written = ROOTFS_BYTES + EMPTY_DIR_BYTES
    return {
        "pods app containers main rootfs usedBytes": (ROOTFS_BYTES, ROOTFS_BYTES + MIB),
        "pods app containers main logs usedBytes": (1, MIB),
        "pods app containers main logs inodesUsed": (1, 1),
        "pods app volume scratch usedBytes": (EMPTY_DIR_BYTES, EMPTY_DIR_BYTES + MIB // 2),
        "pods app volume scratch inodesUsed": (3, 3),
        "pods app volume memory usedBytes": (MEMORY_DIR_BYTES, MEMORY_DIR_BYTES + MIB // 2),
        "pods app volume memory capacityBytes": (8 * MIB, 8 * MIB),
        "pods app volume data capacityBytes": (disk_size(LOCAL_DISK),) * 2,
        "pods app ephemeral-storage usedBytes": (written, written + MIB - 1),
        "pods app network rxBytes": (1000, 10 * MIB),  # The probes cause this traffic.
        "pods app process_stats process_count": (2, 4),
        "pods load process_stats process_count": (3, 3),
        "pods load containers main memory rssBytes": (HELD_BYTES, HELD_BYTES + 4 * MIB),
        "pods load containers main memory workingSetBytes": (HELD_BYTES, HELD_BYTES + 8 * MIB),
        "pods load containers main memory availableBytes": (56 * MIB - HELD_BYTES, 64 * MIB - HELD_BYTES),
        "pods load containers main cpu usageNanoCores": (1e6, 2e8),
        "pods load memory usageBytes": (HELD_BYTES, 64 * MIB),
        "node memory workingSetBytes": (HELD_BYTES, memory),
        "node fs capacityBytes": (disk_size("/var/lib/kubelet"),) * 2,
        "node runtime imageFs usedBytes": (MIB, 1024 * MIB),
        "node systemContainers pods memory rssBytes": (HELD_BYTES, HELD_BYTES + 32 * MIB),
    }


def metric_ranges(memory):
    """A key has the page, the name, and labels that must select a single series. An empty value means absent."""
    load, uptime = "pod=load container=main", time.clock_gettime(time.CLOCK_BOOTTIME)
    return {
        f"/cadvisor container_spec_cpu_quota {load}": (10000, 10000),
        f"/cadvisor container_spec_cpu_period {load}": (100000, 100000),
        f"/cadvisor container_spec_cpu_shares {load}": (80, 450),  # Runtimes differ in the weight for cgroup v2.
        f"/cadvisor container_spec_memory_limit_bytes {load}": (64 * MIB, 64 * MIB),
        f"/cadvisor container_cpu_usage_seconds_total {load}": (0.1, 100),
        f"/cadvisor container_cpu_user_seconds_total {load}": (0.1, 100),
        f"/cadvisor container_cpu_cfs_throttled_seconds_total {load}": (0.01, 2000),
        f"/cadvisor container_memory_rss {load}": (HELD_BYTES, HELD_BYTES + 4 * MIB),
        f"/cadvisor container_oom_events_total {load}": (0, 0),
        f"/cadvisor container_threads {load}": (3, 3),
        f"/cadvisor container_start_time_seconds {load}": (time.time() - 1000, time.time() + 1),
        "/cadvisor container_spec_memory_limit_bytes pod=host container=main": (0, 0),
        "/cadvisor container_memory_working_set_bytes pod=load image=": (HELD_BYTES, 64 * MIB),
        "/cadvisor container_memory_working_set_bytes id=/": (HELD_BYTES, memory),
        "/cadvisor container_cpu_usage_seconds_total id=/": (1, uptime * os.cpu_count()),
        "/cadvisor container_network_receive_bytes_total pod=app interface=eth0": (1000, 10 * MIB),
        "/cadvisor machine_cpu_cores": (os.cpu_count(),) * 2,
        "/cadvisor machine_memory_bytes": (memory, memory),
        f"/resource container_memory_working_set_bytes {load}": (HELD_BYTES, HELD_BYTES + 8 * MIB),
        "/resource pod_cpu_usage_seconds_total pod=load": (0.1, 100),
        "/probes prober_probe_duration_seconds_count pod=app probe_type=Readiness": (2, 1000),
        "/ kubelet_running_pods": (5, 5),
        "/ kubelet_running_containers container_state=running": (5, 5),
        # Only a kubelet keeps the earlier run of a restarted container in the runtime.
        "/ kubelet_running_containers container_state=exited": (3, 4),
        "/ kubelet_active_pods static=": (5, 5),
        "/ kubelet_desired_pods static=": (7, 7),
        "/ kubelet_started_pods_total": (7, 7),
        "/ kubelet_started_containers_total container_type=init_container": (2, 2),
        "/ kubelet_pod_worker_duration_seconds_count operation_type=create": (7, 7),
        "/ kubelet_certificate_manager_client_ttl_seconds": (86400, 400 * 86400),
        "/ volume_manager_total_volumes plugin_name=kubernetes.io/empty-dir state=actual_state_of_world": (3, 3),
        "/ process_resident_memory_bytes": (MIB, memory),
    }


def select(samples, name, *selectors):
    wanted = [selector.split("=") for selector in selectors]
    values = [sample.value for sample in samples
              if sample.name == name and all(sample.labels.get(label, "") == value for label, value in wanted)]
    return values[0] if len(values) == 1 else None


def observe(node):
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    summary = node.endpoint("/stats/summary")
    pages = {page: exposition.parse(node.endpoint(f"/metrics{page}".rstrip("/")))
             for page in ("/", "/cadvisor", "/resource", "/probes")}
    found = {f"summary: {path}": within(find(summary, path), *bounds)
             for path, bounds in summary_ranges(memory).items()}
    for key, bounds in metric_ranges(memory).items():
        page, *query = key.split()
        found[f"metrics: {key}"] = within(select(pages[page], *query), *bounds)
    return found
