kubelet: v1.34.3
observation:
  /metrics aggregator_discovery_aggregation_count_total: counter
  /metrics apiserver_audit_event_total: counter
  /metrics apiserver_audit_requests_rejected_total: counter
  /metrics apiserver_client_certificate_expiration_seconds: histogram
  /metrics apiserver_delegated_authz_request_duration_seconds: histogram code
  /metrics apiserver_delegated_authz_request_total: counter code
  /metrics apiserver_envelope_encryption_dek_cache_fill_percent: gauge
  /metrics apiserver_storage_data_key_generation_duration_seconds: histogram
  /metrics apiserver_storage_data_key_generation_failures_total: counter
  /metrics apiserver_storage_envelope_transformation_cache_misses_total: counter
  /metrics apiserver_validation_declarative_validation_mismatch_total: counter
  /metrics apiserver_validation_declarative_validation_panic_total: counter
  /metrics apiserver_webhooks_x509_insecure_sha1_total: counter
  /metrics apiserver_webhooks_x509_missing_san_total: counter
  /metrics cardinality_enforcement_unexpected_categorizations_total: counter
  /metrics disabled_metrics_total: counter
  /metrics dra_operations_duration_seconds: histogram is_error operation_name
  /metrics dra_resource_claims_in_use: gauge driver_name
  /metrics force_cleaned_failed_volume_operation_errors_total: counter
  /metrics force_cleaned_failed_volume_operations_total: counter
  /metrics go_cgo_go_to_c_calls_calls_total: counter
  /metrics go_cpu_classes_gc_mark_assist_cpu_seconds_total: counter
  /metrics go_cpu_classes_gc_mark_dedicated_cpu_seconds_total: counter
  /metrics go_cpu_classes_gc_mark_idle_cpu_seconds_total: counter
  /metrics go_cpu_classes_gc_pause_cpu_seconds_total: counter
  /metrics go_cpu_classes_gc_total_cpu_seconds_total: counter
  /metrics go_cpu_classes_idle_cpu_seconds_total: counter
  /metrics go_cpu_classes_scavenge_assist_cpu_seconds_total: counter
  /metrics go_cpu_classes_scavenge_background_cpu_seconds_total: counter
  /metrics go_cpu_classes_scavenge_total_cpu_seconds_total: counter
  /metrics go_cpu_classes_total_cpu_seconds_total: counter
  /metrics go_cpu_classes_user_cpu_seconds_total: counter
  /metrics go_gc_cycles_automatic_gc_cycles_total: counter
  /metrics go_gc_cycles_forced_gc_cycles_total: counter
  /metrics go_gc_cycles_total_gc_cycles_total: counter
  /metrics go_gc_duration_seconds: summary
  /metrics go_gc_gogc_percent: gauge
  /metrics go_gc_gomemlimit_bytes: gauge
  /metrics go_gc_heap_allocs_by_size_bytes: histogram
  /metrics go_gc_heap_allocs_bytes_total: counter
  /metrics go_gc_heap_allocs_objects_total: counter
  /metrics go_gc_heap_frees_by_size_bytes: histogram
  /metrics go_gc_heap_frees_bytes_total: counter
  /metrics go_gc_heap_frees_objects_total: counter
  /metrics go_gc_heap_goal_bytes: gauge
  /metrics go_gc_heap_live_bytes: gauge
  /metrics go_gc_heap_objects_objects: gauge
  /metrics go_gc_heap_tiny_allocs_objects_total: counter
  /metrics go_gc_limiter_last_enabled_gc_cycle: gauge
  /metrics go_gc_pauses_seconds: histogram
  /metrics go_gc_scan_globals_bytes: gauge
  /metrics go_gc_scan_heap_bytes: gauge
  /metrics go_gc_scan_stack_bytes: gauge
  /metrics go_gc_scan_total_bytes: gauge
  /metrics go_gc_stack_starting_size_bytes: gauge
  /metrics go_godebug_non_default_behavior_allowmultiplevcs_events_total: counter
  /metrics go_godebug_non_default_behavior_asynctimerchan_events_total: counter
  /metrics go_godebug_non_default_behavior_containermaxprocs_events_total: counter
  /metrics go_godebug_non_default_behavior_embedfollowsymlinks_events_total: counter
  /metrics go_godebug_non_default_behavior_execerrdot_events_total: counter
  /metrics go_godebug_non_default_behavior_gocachehash_events_total: counter
  /metrics go_godebug_non_default_behavior_gocachetest_events_total: counter
  /metrics go_godebug_non_default_behavior_gocacheverify_events_total: counter
  /metrics go_godebug_non_default_behavior_gotestjsonbuildtext_events_total: counter
  /metrics go_godebug_non_default_behavior_gotypesalias_events_total: counter
  /metrics go_godebug_non_default_behavior_http2client_events_total: counter
  /metrics go_godebug_non_default_behavior_http2server_events_total: counter
  /metrics go_godebug_non_default_behavior_httpcookiemaxnum_events_total: counter
  /metrics go_godebug_non_default_behavior_httplaxcontentlength_events_total: counter
  /metrics go_godebug_non_default_behavior_httpmuxgo121_events_total: counter
  /metrics go_godebug_non_default_behavior_httpservecontentkeepheaders_events_total: counter
  /metrics go_godebug_non_default_behavior_installgoroot_events_total: counter
  /metrics go_godebug_non_default_behavior_multipartmaxheaders_events_total: counter
  /metrics go_godebug_non_default_behavior_multipartmaxparts_events_total: counter
  /metrics go_godebug_non_default_behavior_multipathtcp_events_total: counter
  /metrics go_godebug_non_default_behavior_netedns0_events_total: counter
  /metrics go_godebug_non_default_behavior_panicnil_events_total: counter
  /metrics go_godebug_non_default_behavior_randautoseed_events_total: counter
  /metrics go_godebug_non_default_behavior_randseednop_events_total: counter
  /metrics go_godebug_non_default_behavior_rsa1024min_events_total: counter
  /metrics go_godebug_non_default_behavior_tarinsecurepath_events_total: counter
  /metrics go_godebug_non_default_behavior_tls10server_events_total: counter
  /metrics go_godebug_non_default_behavior_tls3des_events_total: counter
  /metrics go_godebug_non_default_behavior_tlsmaxrsasize_events_total: counter
  /metrics go_godebug_non_default_behavior_tlsrsakex_events_total: counter
  /metrics go_godebug_non_default_behavior_tlssha1_events_total: counter
  /metrics go_godebug_non_default_behavior_tlsunsafeekm_events_total: counter
  /metrics go_godebug_non_default_behavior_updatemaxprocs_events_total: counter
  /metrics go_godebug_non_default_behavior_winreadlinkvolume_events_total: counter
  /metrics go_godebug_non_default_behavior_winsymlink_events_total: counter
  /metrics go_godebug_non_default_behavior_x509keypairleaf_events_total: counter
  /metrics go_godebug_non_default_behavior_x509negativeserial_events_total: counter
  /metrics go_godebug_non_default_behavior_x509rsacrt_events_total: counter
  /metrics go_godebug_non_default_behavior_x509sha256skid_events_total: counter
  /metrics go_godebug_non_default_behavior_x509usefallbackroots_events_total: counter
  /metrics go_godebug_non_default_behavior_x509usepolicies_events_total: counter
  /metrics go_godebug_non_default_behavior_zipinsecurepath_events_total: counter
  /metrics go_goroutines: gauge
  /metrics go_info: gauge version
  /metrics go_memory_classes_heap_free_bytes: gauge
  /metrics go_memory_classes_heap_objects_bytes: gauge
  /metrics go_memory_classes_heap_released_bytes: gauge
  /metrics go_memory_classes_heap_stacks_bytes: gauge
  /metrics go_memory_classes_heap_unused_bytes: gauge
  /metrics go_memory_classes_metadata_mcache_free_bytes: gauge
  /metrics go_memory_classes_metadata_mcache_inuse_bytes: gauge
  /metrics go_memory_classes_metadata_mspan_free_bytes: gauge
  /metrics go_memory_classes_metadata_mspan_inuse_bytes: gauge
  /metrics go_memory_classes_metadata_other_bytes: gauge
  /metrics go_memory_classes_os_stacks_bytes: gauge
  /metrics go_memory_classes_other_bytes: gauge
  /metrics go_memory_classes_profiling_buckets_bytes: gauge
  /metrics go_memory_classes_total_bytes: gauge
  /metrics go_memstats_alloc_bytes: gauge
  /metrics go_memstats_alloc_bytes_total: counter
  /metrics go_memstats_buck_hash_sys_bytes: gauge
  /metrics go_memstats_frees_total: counter
  /metrics go_memstats_gc_sys_bytes: gauge
  /metrics go_memstats_heap_alloc_bytes: gauge
  /metrics go_memstats_heap_idle_bytes: gauge
  /metrics go_memstats_heap_inuse_bytes: gauge
  /metrics go_memstats_heap_objects: gauge
  /metrics go_memstats_heap_released_bytes: gauge
  /metrics go_memstats_heap_sys_bytes: gauge
  /metrics go_memstats_last_gc_time_seconds: gauge
  /metrics go_memstats_mallocs_total: counter
  /metrics go_memstats_mcache_inuse_bytes: gauge
  /metrics go_memstats_mcache_sys_bytes: gauge
  /metrics go_memstats_mspan_inuse_bytes: gauge
  /metrics go_memstats_mspan_sys_bytes: gauge
  /metrics go_memstats_next_gc_bytes: gauge
  /metrics go_memstats_other_sys_bytes: gauge
  /metrics go_memstats_stack_inuse_bytes: gauge
  /metrics go_memstats_stack_sys_bytes: gauge
  /metrics go_memstats_sys_bytes: gauge
  /metrics go_sched_gomaxprocs_threads: gauge
  /metrics go_sched_goroutines_goroutines: gauge
  /metrics go_sched_latencies_seconds: histogram
  /metrics go_sched_pauses_stopping_gc_seconds: histogram
  /metrics go_sched_pauses_stopping_other_seconds: histogram
  /metrics go_sched_pauses_total_gc_seconds: histogram
  /metrics go_sched_pauses_total_other_seconds: histogram
  /metrics go_sync_mutex_wait_total_seconds_total: counter
  /metrics go_threads: gauge
  /metrics hidden_metrics_total: counter
  /metrics kubelet_active_pods: gauge static
  /metrics kubelet_certificate_manager_client_expiration_renew_errors: counter
  /metrics kubelet_certificate_manager_client_ttl_seconds: gauge
  /metrics kubelet_cgroup_manager_duration_seconds: histogram operation_type
  /metrics kubelet_cgroup_version: gauge
  /metrics kubelet_container_log_filesystem_used_bytes: gauge container namespace pod uid
  /metrics kubelet_containers_per_pod_count: histogram
  /metrics kubelet_cpu_manager_exclusive_cpu_allocation_count: gauge
  /metrics kubelet_cpu_manager_pinning_errors_total: counter
  /metrics kubelet_cpu_manager_pinning_requests_total: counter
  /metrics kubelet_cpu_manager_shared_pool_size_millicores: gauge
  /metrics kubelet_cri_losing_support: gauge version
  /metrics kubelet_desired_pods: gauge static
  /metrics kubelet_evented_pleg_connection_error_count: counter
  /metrics kubelet_evented_pleg_connection_latency_seconds: histogram
  /metrics kubelet_evented_pleg_connection_success_count: counter
  /metrics kubelet_first_network_pod_start_sli_duration_seconds: gauge
  /metrics kubelet_graceful_shutdown_end_time_seconds: gauge
  /metrics kubelet_graceful_shutdown_start_time_seconds: gauge
  /metrics kubelet_http_inflight_requests: gauge long_running method path server_type
  /metrics kubelet_http_requests_duration_seconds: histogram long_running method path server_type
  /metrics kubelet_http_requests_total: counter long_running method path server_type
  /metrics kubelet_lifecycle_handler_http_fallbacks_total: counter
  /metrics kubelet_managed_ephemeral_containers: gauge
  /metrics kubelet_memory_manager_pinning_errors_total: counter
  /metrics kubelet_memory_manager_pinning_requests_total: counter
  /metrics kubelet_mirror_pods: gauge
  /metrics kubelet_node_name: gauge node
  /metrics kubelet_node_startup_duration_seconds: gauge
  /metrics kubelet_node_startup_post_registration_duration_seconds: gauge
  /metrics kubelet_node_startup_pre_kubelet_duration_seconds: gauge
  /metrics kubelet_node_startup_pre_registration_duration_seconds: gauge
  /metrics kubelet_node_startup_registration_duration_seconds: gauge
  /metrics kubelet_orphan_pod_cleaned_volumes: gauge
  /metrics kubelet_orphan_pod_cleaned_volumes_errors: gauge
  /metrics kubelet_orphaned_runtime_pods_total: counter
  /metrics kubelet_pleg_discard_events: counter
  /metrics kubelet_pleg_last_seen_seconds: gauge
  /metrics kubelet_pleg_relist_duration_seconds: histogram
  /metrics kubelet_pleg_relist_interval_seconds: histogram
  /metrics kubelet_pod_in_progress_resizes: gauge
  /metrics kubelet_pod_start_duration_seconds: histogram
  /metrics kubelet_pod_start_sli_duration_seconds: histogram
  /metrics kubelet_pod_start_total_duration_seconds: histogram
  /metrics kubelet_pod_status_sync_duration_seconds: histogram
  /metrics kubelet_pod_worker_duration_seconds: histogram operation_type
  /metrics kubelet_pod_worker_start_duration_seconds: histogram
  /metrics kubelet_restarted_pods_total: counter static
  /metrics kubelet_run_podsandbox_duration_seconds: histogram
  /metrics kubelet_running_containers: gauge container_state
  /metrics kubelet_running_pods: gauge
  /metrics kubelet_runtime_operations_duration_seconds: histogram operation_type
  /metrics kubelet_runtime_operations_total: counter operation_type
  /metrics kubelet_sleep_action_terminated_early_total: counter
  /metrics kubelet_started_containers_errors_total: counter code container_type
  /metrics kubelet_started_containers_total: counter container_type
  /metrics kubelet_started_pods_errors_total: counter
  /metrics kubelet_started_pods_total: counter
  /metrics kubelet_started_user_namespaced_pods_errors_total: counter
  /metrics kubelet_started_user_namespaced_pods_total: counter
  /metrics kubelet_topology_manager_admission_duration_ms: histogram
  /metrics kubelet_topology_manager_admission_errors_total: counter
  /metrics kubelet_topology_manager_admission_requests_total: counter
  /metrics kubelet_volume_metric_collection_duration_seconds: histogram metric_source
  /metrics kubelet_volume_stats_available_bytes: gauge namespace persistentvolumeclaim
  /metrics kubelet_volume_stats_capacity_bytes: gauge namespace persistentvolumeclaim
  /metrics kubelet_volume_stats_inodes: gauge namespace persistentvolumeclaim
  /metrics kubelet_volume_stats_inodes_free: gauge namespace persistentvolumeclaim
  /metrics kubelet_volume_stats_inodes_used: gauge namespace persistentvolumeclaim
  /metrics kubelet_volume_stats_used_bytes: gauge namespace persistentvolumeclaim
  /metrics kubelet_working_pods: gauge config lifecycle static
  /metrics kubernetes_build_info: gauge build_date compiler git_commit git_tree_state git_version go_version major minor platform
  /metrics kubernetes_feature_enabled: gauge name stage
  /metrics process_cpu_seconds_total: counter
  /metrics process_max_fds: gauge
  /metrics process_network_receive_bytes_total: counter
  /metrics process_network_transmit_bytes_total: counter
  /metrics process_open_fds: gauge
  /metrics process_resident_memory_bytes: gauge
  /metrics process_start_time_seconds: gauge
  /metrics process_virtual_memory_bytes: gauge
  /metrics process_virtual_memory_max_bytes: gauge
  /metrics reconstruct_volume_operations_errors_total: counter
  /metrics reconstruct_volume_operations_total: counter
  /metrics registered_metrics_total: counter stability_level
  /metrics rest_client_exec_plugin_certificate_rotation_age: histogram
  /metrics rest_client_exec_plugin_ttl_seconds: gauge
  /metrics rest_client_rate_limiter_duration_seconds: histogram host verb
  /metrics rest_client_request_duration_seconds: histogram host verb
  /metrics rest_client_request_size_bytes: histogram host verb
  /metrics rest_client_requests_total: counter code host method
  /metrics rest_client_response_size_bytes: histogram host verb
  /metrics rest_client_transport_cache_entries: gauge
  /metrics storage_operation_duration_seconds: histogram migrated operation_name status volume_plugin
  /metrics volume_manager_total_volumes: gauge plugin_name state
  /metrics volume_operation_total_seconds: histogram operation_name plugin_name
  /metrics workqueue_adds_total: counter name
  /metrics workqueue_depth: gauge name
  /metrics workqueue_longest_running_processor_seconds: gauge name
  /metrics workqueue_queue_duration_seconds: histogram name
  /metrics workqueue_retries_total: counter name
  /metrics workqueue_unfinished_work_seconds: gauge name
  /metrics workqueue_work_duration_seconds: histogram name
  /metrics/cadvisor cadvisor_version_info: gauge kernelVersion osVersion
  /metrics/cadvisor container_cpu_cfs_periods_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_cpu_cfs_periods_total of pod: counter id namespace pod
  /metrics/cadvisor container_cpu_cfs_throttled_periods_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_cpu_cfs_throttled_periods_total of pod: counter id namespace pod
  /metrics/cadvisor container_cpu_cfs_throttled_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_cpu_cfs_throttled_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_cpu_load_average_10s of class: gauge id
  /metrics/cadvisor container_cpu_load_average_10s of container: gauge container id image name namespace pod
  /metrics/cadvisor container_cpu_load_average_10s of machine: gauge id
  /metrics/cadvisor container_cpu_load_average_10s of pod: gauge id namespace pod
  /metrics/cadvisor container_cpu_load_average_10s of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_cpu_load_d_average_10s of class: gauge id
  /metrics/cadvisor container_cpu_load_d_average_10s of container: gauge container id image name namespace pod
  /metrics/cadvisor container_cpu_load_d_average_10s of machine: gauge id
  /metrics/cadvisor container_cpu_load_d_average_10s of pod: gauge id namespace pod
  /metrics/cadvisor container_cpu_load_d_average_10s of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_cpu_system_seconds_total of class: counter id
  /metrics/cadvisor container_cpu_system_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_cpu_system_seconds_total of machine: counter id
  /metrics/cadvisor container_cpu_system_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_cpu_system_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_cpu_usage_seconds_total of class: counter cpu id
  /metrics/cadvisor container_cpu_usage_seconds_total of container: counter container cpu id image name namespace pod
  /metrics/cadvisor container_cpu_usage_seconds_total of machine: counter cpu id
  /metrics/cadvisor container_cpu_usage_seconds_total of pod: counter cpu id namespace pod
  /metrics/cadvisor container_cpu_usage_seconds_total of sandbox: counter cpu id image name namespace pod
  /metrics/cadvisor container_cpu_user_seconds_total of class: counter id
  /metrics/cadvisor container_cpu_user_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_cpu_user_seconds_total of machine: counter id
  /metrics/cadvisor container_cpu_user_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_cpu_user_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_file_descriptors of class: gauge id
  /metrics/cadvisor container_file_descriptors of container: gauge container id image name namespace pod
  /metrics/cadvisor container_file_descriptors of machine: gauge id
  /metrics/cadvisor container_file_descriptors of pod: gauge id namespace pod
  /metrics/cadvisor container_file_descriptors of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_fs_inodes_free of machine: gauge device id
  /metrics/cadvisor container_fs_inodes_total of machine: gauge device id
  /metrics/cadvisor container_fs_io_current of machine: gauge device id
  /metrics/cadvisor container_fs_io_time_seconds_total of machine: counter device id
  /metrics/cadvisor container_fs_io_time_weighted_seconds_total of machine: counter device id
  /metrics/cadvisor container_fs_limit_bytes of machine: gauge device id
  /metrics/cadvisor container_fs_read_seconds_total of machine: counter device id
  /metrics/cadvisor container_fs_reads_merged_total of machine: counter device id
  /metrics/cadvisor container_fs_reads_total of machine: counter device id
  /metrics/cadvisor container_fs_sector_reads_total of machine: counter device id
  /metrics/cadvisor container_fs_sector_writes_total of machine: counter device id
  /metrics/cadvisor container_fs_usage_bytes of machine: gauge device id
  /metrics/cadvisor container_fs_write_seconds_total of machine: counter device id
  /metrics/cadvisor container_fs_writes_merged_total of machine: counter device id
  /metrics/cadvisor container_fs_writes_total of machine: counter device id
  /metrics/cadvisor container_last_seen of class: gauge id
  /metrics/cadvisor container_last_seen of container: gauge container id image name namespace pod
  /metrics/cadvisor container_last_seen of machine: gauge id
  /metrics/cadvisor container_last_seen of pod: gauge id namespace pod
  /metrics/cadvisor container_last_seen of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_cache of class: gauge id
  /metrics/cadvisor container_memory_cache of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_cache of machine: gauge id
  /metrics/cadvisor container_memory_cache of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_cache of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_failcnt of class: counter id
  /metrics/cadvisor container_memory_failcnt of container: counter container id image name namespace pod
  /metrics/cadvisor container_memory_failcnt of machine: counter id
  /metrics/cadvisor container_memory_failcnt of pod: counter id namespace pod
  /metrics/cadvisor container_memory_failcnt of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_memory_failures_total of class: counter failure_type id scope
  /metrics/cadvisor container_memory_failures_total of container: counter container failure_type id image name namespace pod scope
  /metrics/cadvisor container_memory_failures_total of machine: counter failure_type id scope
  /metrics/cadvisor container_memory_failures_total of pod: counter failure_type id namespace pod scope
  /metrics/cadvisor container_memory_failures_total of sandbox: counter failure_type id image name namespace pod scope
  /metrics/cadvisor container_memory_kernel_usage of class: gauge id
  /metrics/cadvisor container_memory_kernel_usage of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_kernel_usage of machine: gauge id
  /metrics/cadvisor container_memory_kernel_usage of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_kernel_usage of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_mapped_file of class: gauge id
  /metrics/cadvisor container_memory_mapped_file of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_mapped_file of machine: gauge id
  /metrics/cadvisor container_memory_mapped_file of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_mapped_file of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_max_usage_bytes of class: gauge id
  /metrics/cadvisor container_memory_max_usage_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_max_usage_bytes of machine: gauge id
  /metrics/cadvisor container_memory_max_usage_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_max_usage_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_rss of class: gauge id
  /metrics/cadvisor container_memory_rss of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_rss of machine: gauge id
  /metrics/cadvisor container_memory_rss of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_rss of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_swap of class: gauge id
  /metrics/cadvisor container_memory_swap of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_swap of machine: gauge id
  /metrics/cadvisor container_memory_swap of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_swap of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_total_active_file_bytes of class: gauge id
  /metrics/cadvisor container_memory_total_active_file_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_total_active_file_bytes of machine: gauge id
  /metrics/cadvisor container_memory_total_active_file_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_total_active_file_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_total_inactive_file_bytes of class: gauge id
  /metrics/cadvisor container_memory_total_inactive_file_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_total_inactive_file_bytes of machine: gauge id
  /metrics/cadvisor container_memory_total_inactive_file_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_total_inactive_file_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_usage_bytes of class: gauge id
  /metrics/cadvisor container_memory_usage_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_usage_bytes of machine: gauge id
  /metrics/cadvisor container_memory_usage_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_usage_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_memory_working_set_bytes of class: gauge id
  /metrics/cadvisor container_memory_working_set_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_memory_working_set_bytes of machine: gauge id
  /metrics/cadvisor container_memory_working_set_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_memory_working_set_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_network_receive_bytes_total of machine: counter id interface
  /metrics/cadvisor container_network_receive_bytes_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_receive_errors_total of machine: counter id interface
  /metrics/cadvisor container_network_receive_errors_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_receive_packets_dropped_total of machine: counter id interface
  /metrics/cadvisor container_network_receive_packets_dropped_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_receive_packets_total of machine: counter id interface
  /metrics/cadvisor container_network_receive_packets_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_transmit_bytes_total of machine: counter id interface
  /metrics/cadvisor container_network_transmit_bytes_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_transmit_errors_total of machine: counter id interface
  /metrics/cadvisor container_network_transmit_errors_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_transmit_packets_dropped_total of machine: counter id interface
  /metrics/cadvisor container_network_transmit_packets_dropped_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_network_transmit_packets_total of machine: counter id interface
  /metrics/cadvisor container_network_transmit_packets_total of sandbox: counter id image interface name namespace pod
  /metrics/cadvisor container_oom_events_total of class: counter id
  /metrics/cadvisor container_oom_events_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_oom_events_total of machine: counter id
  /metrics/cadvisor container_oom_events_total of pod: counter id namespace pod
  /metrics/cadvisor container_oom_events_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_cpu_stalled_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_cpu_stalled_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_cpu_stalled_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_cpu_stalled_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_cpu_stalled_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_cpu_waiting_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_cpu_waiting_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_cpu_waiting_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_cpu_waiting_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_cpu_waiting_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_io_stalled_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_io_stalled_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_io_stalled_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_io_stalled_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_io_stalled_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_io_waiting_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_io_waiting_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_io_waiting_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_io_waiting_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_io_waiting_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_memory_stalled_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_memory_stalled_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_memory_stalled_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_memory_stalled_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_memory_stalled_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_pressure_memory_waiting_seconds_total of class: counter id
  /metrics/cadvisor container_pressure_memory_waiting_seconds_total of container: counter container id image name namespace pod
  /metrics/cadvisor container_pressure_memory_waiting_seconds_total of machine: counter id
  /metrics/cadvisor container_pressure_memory_waiting_seconds_total of pod: counter id namespace pod
  /metrics/cadvisor container_pressure_memory_waiting_seconds_total of sandbox: counter id image name namespace pod
  /metrics/cadvisor container_processes of class: gauge id
  /metrics/cadvisor container_processes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_processes of machine: gauge id
  /metrics/cadvisor container_processes of pod: gauge id namespace pod
  /metrics/cadvisor container_processes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_scrape_error: gauge
  /metrics/cadvisor container_sockets of class: gauge id
  /metrics/cadvisor container_sockets of container: gauge container id image name namespace pod
  /metrics/cadvisor container_sockets of machine: gauge id
  /metrics/cadvisor container_sockets of pod: gauge id namespace pod
  /metrics/cadvisor container_sockets of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_spec_cpu_period of class: gauge id
  /metrics/cadvisor container_spec_cpu_period of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_cpu_period of machine: gauge id
  /metrics/cadvisor container_spec_cpu_period of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_cpu_period of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_spec_cpu_quota of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_cpu_quota of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_cpu_shares of class: gauge id
  /metrics/cadvisor container_spec_cpu_shares of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_cpu_shares of machine: gauge id
  /metrics/cadvisor container_spec_cpu_shares of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_cpu_shares of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_spec_memory_limit_bytes of class: gauge id
  /metrics/cadvisor container_spec_memory_limit_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_memory_limit_bytes of machine: gauge id
  /metrics/cadvisor container_spec_memory_limit_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_memory_limit_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_spec_memory_reservation_limit_bytes of class: gauge id
  /metrics/cadvisor container_spec_memory_reservation_limit_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_memory_reservation_limit_bytes of machine: gauge id
  /metrics/cadvisor container_spec_memory_reservation_limit_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_memory_reservation_limit_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_spec_memory_swap_limit_bytes of class: gauge id
  /metrics/cadvisor container_spec_memory_swap_limit_bytes of container: gauge container id image name namespace pod
  /metrics/cadvisor container_spec_memory_swap_limit_bytes of machine: gauge id
  /metrics/cadvisor container_spec_memory_swap_limit_bytes of pod: gauge id namespace pod
  /metrics/cadvisor container_spec_memory_swap_limit_bytes of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_start_time_seconds of class: gauge id
  /metrics/cadvisor container_start_time_seconds of container: gauge container id image name namespace pod
  /metrics/cadvisor container_start_time_seconds of machine: gauge id
  /metrics/cadvisor container_start_time_seconds of pod: gauge id namespace pod
  /metrics/cadvisor container_start_time_seconds of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_tasks_state of class: gauge id state
  /metrics/cadvisor container_tasks_state of container: gauge container id image name namespace pod state
  /metrics/cadvisor container_tasks_state of machine: gauge id state
  /metrics/cadvisor container_tasks_state of pod: gauge id namespace pod state
  /metrics/cadvisor container_tasks_state of sandbox: gauge id image name namespace pod state
  /metrics/cadvisor container_threads of class: gauge id
  /metrics/cadvisor container_threads of container: gauge container id image name namespace pod
  /metrics/cadvisor container_threads of machine: gauge id
  /metrics/cadvisor container_threads of pod: gauge id namespace pod
  /metrics/cadvisor container_threads of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_threads_max of class: gauge id
  /metrics/cadvisor container_threads_max of container: gauge container id image name namespace pod
  /metrics/cadvisor container_threads_max of machine: gauge id
  /metrics/cadvisor container_threads_max of pod: gauge id namespace pod
  /metrics/cadvisor container_threads_max of sandbox: gauge id image name namespace pod
  /metrics/cadvisor container_ulimits_soft of container: gauge container id image name namespace pod ulimit
  /metrics/cadvisor container_ulimits_soft of machine: gauge id ulimit
  /metrics/cadvisor container_ulimits_soft of sandbox: gauge id image name namespace pod ulimit
  /metrics/cadvisor machine_cpu_cores: gauge boot_id
  /metrics/cadvisor machine_cpu_physical_cores: gauge boot_id
  /metrics/cadvisor machine_cpu_sockets: gauge boot_id
  /metrics/cadvisor machine_memory_bytes: gauge boot_id
  /metrics/cadvisor machine_nvm_avg_power_budget_watts: gauge boot_id
  /metrics/cadvisor machine_nvm_capacity: gauge boot_id mode
  /metrics/cadvisor machine_scrape_error: gauge
  /metrics/cadvisor machine_swap_bytes: gauge boot_id
  /metrics/probes prober_probe_duration_seconds: histogram container namespace pod probe_type
  /metrics/probes prober_probe_total: counter container namespace pod pod_uid probe_type result
  /metrics/probes process_start_time_seconds: gauge
  /metrics/resource container_cpu_usage_seconds_total: counter container namespace pod
  /metrics/resource container_memory_working_set_bytes: gauge container namespace pod
  /metrics/resource container_start_time_seconds: gauge container namespace pod
  /metrics/resource container_swap_limit_bytes: gauge container namespace pod
  /metrics/resource container_swap_usage_bytes: gauge container namespace pod
  /metrics/resource node_cpu_usage_seconds_total: counter
  /metrics/resource node_memory_working_set_bytes: gauge
  /metrics/resource node_swap_usage_bytes: gauge
  /metrics/resource pod_cpu_usage_seconds_total: counter namespace pod
  /metrics/resource pod_memory_working_set_bytes: gauge namespace pod
  /metrics/resource pod_swap_usage_bytes: gauge namespace pod
  /metrics/resource resource_scrape_error: gauge
  /metrics/slis process_start_time_seconds: gauge
