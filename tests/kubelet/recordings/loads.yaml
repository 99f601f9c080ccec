kubelet: v1.34.3
observation:
  'metrics: / kubelet_active_pods static=': plausible
  'metrics: / kubelet_certificate_manager_client_ttl_seconds': plausible
  'metrics: / kubelet_desired_pods static=': plausible
  'metrics: / kubelet_pod_worker_duration_seconds_count operation_type=create': plausible
  'metrics: / kubelet_running_containers container_state=exited': plausible
  'metrics: / kubelet_running_containers container_state=running': plausible
  'metrics: / kubelet_running_pods': plausible
  'metrics: / kubelet_started_containers_total container_type=init_container': plausible
  'metrics: / kubelet_started_pods_total': plausible
  'metrics: / process_resident_memory_bytes': plausible
  'metrics: / volume_manager_total_volumes plugin_name=kubernetes.io/empty-dir state=actual_state_of_world': plausible
  'metrics: /cadvisor container_cpu_cfs_throttled_seconds_total pod=load container=main': plausible
  'metrics: /cadvisor container_cpu_usage_seconds_total id=/': plausible
  'metrics: /cadvisor container_cpu_usage_seconds_total pod=load container=main': plausible
  'metrics: /cadvisor container_cpu_user_seconds_total pod=load container=main': plausible
  'metrics: /cadvisor container_memory_rss pod=load container=main': plausible
  'metrics: /cadvisor container_memory_working_set_bytes id=/': plausible
  'metrics: /cadvisor container_memory_working_set_bytes pod=load image=': plausible
  'metrics: /cadvisor container_network_receive_bytes_total pod=app interface=eth0': plausible
  'metrics: /cadvisor container_oom_events_total pod=load container=main': plausible
  'metrics: /cadvisor container_spec_cpu_period pod=load container=main': plausible
  'metrics: /cadvisor container_spec_cpu_quota pod=load container=main': plausible
  'metrics: /cadvisor container_spec_cpu_shares pod=load container=main': plausible
  'metrics: /cadvisor container_spec_memory_limit_bytes pod=host container=main': plausible
  'metrics: /cadvisor container_spec_memory_limit_bytes pod=load container=main': plausible
  'metrics: /cadvisor container_start_time_seconds pod=load container=main': plausible
  'metrics: /cadvisor container_threads pod=load container=main': plausible
  'metrics: /cadvisor machine_cpu_cores': plausible
  'metrics: /cadvisor machine_memory_bytes': plausible
  'metrics: /probes prober_probe_duration_seconds_count pod=app probe_type=Readiness': plausible
  'metrics: /resource container_memory_working_set_bytes pod=load container=main': plausible
  'metrics: /resource pod_cpu_usage_seconds_total pod=load': plausible
  'summary: node fs capacityBytes': plausible
  'summary: node memory workingSetBytes': plausible
  'summary: node runtime imageFs usedBytes': plausible
  'summary: node systemContainers pods memory rssBytes': plausible
  'summary: pods app containers main logs inodesUsed': plausible
  'summary: pods app containers main logs usedBytes': plausible
  'summary: pods app containers main rootfs usedBytes': plausible
  'summary: pods app ephemeral-storage usedBytes': plausible
  'summary: pods app network rxBytes': plausible
  'summary: pods app process_stats process_count': plausible
  'summary: pods app volume data capacityBytes': plausible
  'summary: pods app volume memory capacityBytes': plausible
  'summary: pods app volume memory usedBytes': plausible
  'summary: pods app volume scratch inodesUsed': plausible
  'summary: pods app volume scratch usedBytes': plausible
  'summary: pods load containers main cpu usageNanoCores': plausible
  'summary: pods load containers main memory availableBytes': plausible
  'summary: pods load containers main memory rssBytes': plausible
  'summary: pods load containers main memory workingSetBytes': plausible
  'summary: pods load memory usageBytes': plausible
  'summary: pods load process_stats process_count': plausible
