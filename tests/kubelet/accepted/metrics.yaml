- reason: These describe Go, Kubernetes' libraries or the kubelet's internals. No common alert reads them.
  missing:
  - /metrics go_*
  - /metrics aggregator_*
  - /metrics apiserver_*
  - /metrics workqueue_*
  - /metrics cardinality_enforcement_*
  - /metrics *_metrics_total
  - /metrics kubernetes_feature_enabled
  - /metrics rest_client_exec_plugin_*
  - /metrics rest_client_rate_limiter_*
  - /metrics rest_client_*_size_bytes
  - /metrics rest_client_transport_*
  - /metrics process_network_*
  - /metrics process_virtual_memory_max_bytes
  - /metrics force_cleaned_*
  - /metrics reconstruct_volume_*
  - /metrics kubelet_containers_per_pod_count
  - /metrics kubelet_cri_losing_support
  - /metrics kubelet_evented_pleg_*
  - /metrics kubelet_graceful_shutdown_*
  - /metrics kubelet_http_*
  - /metrics kubelet_lifecycle_handler_http_fallbacks_total
  - /metrics kubelet_managed_ephemeral_containers
  - /metrics kubelet_orphan*
  - /metrics kubelet_pleg_discard_events
  - /metrics kubelet_pod_in_progress_resizes
  - /metrics kubelet_pod_status_sync_duration_seconds
  - /metrics kubelet_restarted_pods_total
  - /metrics kubelet_sleep_action_terminated_early_total
  - /metrics kubelet_volume_metric_collection_duration_seconds
  - /metrics kubelet_working_pods
  - /metrics/cadvisor cadvisor_version_info
  different:
  - /metrics kubernetes_build_info

- reason: Logship lacks these features.
  missing:
  - /metrics dra_*
  - /metrics kubelet_cpu_manager_*
  - /metrics kubelet_memory_manager_*
  - /metrics kubelet_topology_manager_*
  - /metrics kubelet_started_user_namespaced_*

- reason: >-
    These time the startup in further ways. Dashboards read kubelet_pod_start_duration_seconds,
    kubelet_runtime_operations_duration_seconds and storage_operation_duration_seconds.
  missing:
  - /metrics kubelet_first_network_pod_start_sli_duration_seconds
  - /metrics kubelet_node_startup_*
  - /metrics kubelet_pod_start_sli_duration_seconds
  - /metrics kubelet_pod_start_total_duration_seconds
  - /metrics kubelet_pod_worker_start_duration_seconds
  - /metrics kubelet_run_podsandbox_duration_seconds
  - /metrics volume_operation_total_seconds

- reason: A scrape would have to read every process and its descriptors.
  missing:
  - /metrics/cadvisor container_file_descriptors of *
  - /metrics/cadvisor container_sockets of *
  - /metrics/cadvisor container_ulimits_soft of *

- reason: A kubelet reports 0 for these without measuring them.
  missing:
  - /metrics/cadvisor container_cpu_load_*
  - /metrics/cadvisor container_tasks_state of *
  - /metrics/cadvisor machine_nvm_*

- reason: The node exporter has these details of the machine's disks.
  missing:
  - /metrics/cadvisor container_fs_io_* of machine
  - /metrics/cadvisor container_fs_*_seconds_total of machine
  - /metrics/cadvisor container_fs_*_merged_total of machine
  - /metrics/cadvisor container_fs_sector_* of machine

- reason: The machine's figures come from /proc. These belong to the root cgroup, which lacks them with cgroup v2.
  missing:
  - /metrics/cadvisor container_memory_failcnt of machine
  - /metrics/cadvisor container_memory_kernel_usage of machine
  - /metrics/cadvisor container_memory_max_usage_bytes of machine
  - /metrics/cadvisor container_processes of machine
  - /metrics/cadvisor container_spec_cpu_* of machine
  - /metrics/cadvisor container_spec_memory_reservation_limit_bytes of machine
  - /metrics/cadvisor container_spec_memory_swap_limit_bytes of machine

- reason: >-
    Logship omits what the kernel does not offer, where a kubelet reports 0. Pressure needs cgroup v2, swap needs its
    accounting, and the last two need Linux 5.19 with cgroup v2.
  depends-on-machine: true
  missing:
  - /metrics/cadvisor container_pressure_*
  - /metrics/cadvisor container_*memory_swap*
  - /metrics/resource container_swap_*
  - /metrics/resource pod_swap_usage_bytes
  - /metrics/cadvisor container_memory_kernel_usage of *
  - /metrics/cadvisor container_memory_max_usage_bytes of *

- reason: The kernel of the recording counted no I/O for cgroups.
  depends-on-machine: true
  extra:
  - /metrics/cadvisor container_blkio_device_usage_total*
  - /metrics/cadvisor container_fs_reads_*
  - /metrics/cadvisor container_fs_writes_*

- reason: A kubelet shows these only after their first event, or with the rotation of its serving certificate.
  extra:
  - /metrics kubelet_evictions
  - /metrics kubelet_runtime_operations_errors_total
  - /metrics kubelet_certificate_manager_server_ttl_seconds

- reason: Kubernetes 1.36 has added this metric.
  extra:
  - /metrics kubelet_terminated_containers_total

- reason: A Logship node also serves cluster DNS.
  extra:
  - /metrics logship_node_dns_*

- reason: Earlier versions of Logship have these, as did earlier kubelets in the case of scrape_error.
  extra:
  - /metrics logship_node_jobs
  - /metrics/resource scrape_error
