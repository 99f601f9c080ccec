kubelet: v1.34.3
observation:
  /var/lib/kubelet/pods (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/init (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/init/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/sidecar (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/containers/sidecar/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of app>/etc-hosts (content): '# Kubernetes-managed hosts file.'
  /var/lib/kubelet/pods/<uid of app>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/memory (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/memory/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/scratch (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/scratch/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_config (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_config/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_downward (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_downward/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id>/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_projected (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_projected/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_secret (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/plugins/kubernetes.io~empty-dir/wrapped_secret/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/config (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/config/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/config/main/7 (content): blue
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/config/main/7 (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/config/main/7 (mount): disk
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/scratch (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/scratch/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/scratch/main/8 (directory): 0777 0:0
  /var/lib/kubelet/pods/<uid of app>/volume-subpaths/scratch/main/8 (mount): disk
  /var/lib/kubelet/pods/<uid of app>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config (directory): 0777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config/..<version>/color (content): blue
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config/..<version>/color (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~configmap/config/color (link): ..data/color
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward (mount): tmpfs
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward/..<version>/labels (content): app="app"
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward/..<version>/labels (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~downward-api/downward/labels (link): ..data/labels
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/memory (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/memory (mount): tmpfs
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/memory/file (content): <not empty>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/memory/file (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/scratch (directory): 0777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/scratch/file (content): <not empty>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/scratch/file (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~empty-dir/scratch/part (directory): 0777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~local-volume (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~local-volume/disk (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~local-volume/disk (mount): disk
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~local-volume/disk/file (content): 'kept

    '
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~local-volume/disk/file (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id> (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id> (mount): tmpfs
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (content): <not empty>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (content): sample
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (content): <not empty>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/ca.crt (link): ..data/ca.crt
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/namespace (link): ..data/namespace
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/kube-api-access-<id>/token (link): ..data/token
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected (mount): tmpfs
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/color (content): blue
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/color (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/labels (content): app="app"
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/labels (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/token (content): <not empty>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/token (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/word (content): secret
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..<version>/word (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/color (link): ..data/color
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/labels (link): ..data/labels
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/token (link): ..data/token
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~projected/projected/word (link): ..data/word
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret (mount): tmpfs
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret/..<version>/word (content): secret
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret/..<version>/word (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of app>/volumes/kubernetes.io~secret/secret/word (link): ..data/word
  /var/lib/kubelet/pods/<uid of failed> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/containers/main/<run> (content): 'broken

    '
  /var/lib/kubelet/pods/<uid of failed>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of failed>/etc-hosts (content): '# Kubernetes-managed hosts file.'
  /var/lib/kubelet/pods/<uid of failed>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of failed>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of failed>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of finished> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of finished>/etc-hosts (content): '# Kubernetes-managed hosts file.'
  /var/lib/kubelet/pods/<uid of finished>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of finished>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of finished>/volumes/kubernetes.io~empty-dir (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of finished>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of host> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of host>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of host>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of host>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of host>/etc-hosts (content): '# Kubernetes-managed hosts file (host network).'
  /var/lib/kubelet/pods/<uid of host>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of host>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of host>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of load>/etc-hosts (content): '# Kubernetes-managed hosts file.'
  /var/lib/kubelet/pods/<uid of load>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of load>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id>/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id> (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id> (mount): tmpfs
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (content): <not empty>
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (content): sample
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (content): <not empty>
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/ca.crt (link): ..data/ca.crt
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/namespace (link): ..data/namespace
  /var/lib/kubelet/pods/<uid of load>/volumes/kubernetes.io~projected/kube-api-access-<id>/token (link): ..data/token
  /var/lib/kubelet/pods/<uid of restarted> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/containers (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/containers/main (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/containers/main/<run> (file): 0666 0:0
  /var/lib/kubelet/pods/<uid of restarted>/etc-hosts (content): '# Kubernetes-managed hosts file.'
  /var/lib/kubelet/pods/<uid of restarted>/etc-hosts (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins/kubernetes.io~empty-dir/scratch (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins/kubernetes.io~empty-dir/scratch/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id>/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~empty-dir (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~empty-dir/scratch (directory): 0777 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~empty-dir/scratch/ran (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id> (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id> (mount): tmpfs
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (content): <not empty>
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (file): 0644 0:0
  ? /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (content)
  : sample
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (content): <not empty>
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/ca.crt (link): ..data/ca.crt
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/namespace (link): ..data/namespace
  /var/lib/kubelet/pods/<uid of restarted>/volumes/kubernetes.io~projected/kube-api-access-<id>/token (link): ..data/token
  /var/lib/kubelet/pods/<uid of waiting> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of waiting>/plugins (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of waiting>/plugins/kubernetes.io~empty-dir (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of waiting>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id> (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of waiting>/plugins/kubernetes.io~empty-dir/wrapped_kube-api-access-<id>/ready (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes (directory): 0750 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id> (directory): 1777 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id> (mount): tmpfs
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version> (directory): 0755 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (content): <not empty>
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/ca.crt (file): 0644 0:0
  ? /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (content)
  : sample
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/namespace (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (content): <not empty>
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..<version>/token (file): 0644 0:0
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/..data (link): ..<version>
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/ca.crt (link): ..data/ca.crt
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/namespace (link): ..data/namespace
  /var/lib/kubelet/pods/<uid of waiting>/volumes/kubernetes.io~projected/kube-api-access-<id>/token (link): ..data/token
  /var/log/containers (directory): 0755 0:0
  /var/log/containers/app_sample_init-<id>.log (link): /var/log/pods/sample_app_<uid of app>/init/0.log
  /var/log/containers/app_sample_main-<id>.log (link): /var/log/pods/sample_app_<uid of app>/main/0.log
  /var/log/containers/app_sample_sidecar-<id>.log (link): /var/log/pods/sample_app_<uid of app>/sidecar/0.log
  /var/log/containers/failed_sample_main-<id>.log (link): /var/log/pods/sample_failed_<uid of failed>/main/0.log
  /var/log/containers/finished_sample_main-<id>.log (link): /var/log/pods/sample_finished_<uid of finished>/main/0.log
  /var/log/containers/host_sample_main-<id>.log (link): /var/log/pods/sample_host_<uid of host>/main/0.log
  /var/log/containers/load_sample_main-<id>.log (link): /var/log/pods/sample_load_<uid of load>/main/0.log
  /var/log/containers/restarted_sample_main-<id>.log (link): /var/log/pods/sample_restarted_<uid of restarted>/main/1.log
  /var/log/containers/restarted_sample_main-<previous id>.log (link): /var/log/pods/sample_restarted_<uid of restarted>/main/0.log
  /var/log/pods (directory): 0750 0:0
  /var/log/pods/sample_app_<uid of app> (directory): 0755 0:0
  /var/log/pods/sample_app_<uid of app>/init (directory): 0755 0:0
  /var/log/pods/sample_app_<uid of app>/init/0.log (content): '<time> stdout F initialized

    '
  /var/log/pods/sample_app_<uid of app>/init/0.log (file): 0640 0:0
  /var/log/pods/sample_app_<uid of app>/main (directory): 0755 0:0
  /var/log/pods/sample_app_<uid of app>/main/0.log (content): '<time> stderr F to stderr

    <time> stdout F to stdout

    '
  /var/log/pods/sample_app_<uid of app>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_app_<uid of app>/sidecar (directory): 0755 0:0
  /var/log/pods/sample_app_<uid of app>/sidecar/0.log (content): '<time> stdout F beside

    '
  /var/log/pods/sample_app_<uid of app>/sidecar/0.log (file): 0640 0:0
  /var/log/pods/sample_failed_<uid of failed> (directory): 0755 0:0
  /var/log/pods/sample_failed_<uid of failed>/main (directory): 0755 0:0
  /var/log/pods/sample_failed_<uid of failed>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_finished_<uid of finished> (directory): 0755 0:0
  /var/log/pods/sample_finished_<uid of finished>/main (directory): 0755 0:0
  /var/log/pods/sample_finished_<uid of finished>/main/0.log (content): '<time> stdout F done

    '
  /var/log/pods/sample_finished_<uid of finished>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_host_<uid of host> (directory): 0755 0:0
  /var/log/pods/sample_host_<uid of host>/main (directory): 0755 0:0
  /var/log/pods/sample_host_<uid of host>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_load_<uid of load> (directory): 0755 0:0
  /var/log/pods/sample_load_<uid of load>/main (directory): 0755 0:0
  /var/log/pods/sample_load_<uid of load>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_restarted_<uid of restarted> (directory): 0755 0:0
  /var/log/pods/sample_restarted_<uid of restarted>/main (directory): 0755 0:0
  /var/log/pods/sample_restarted_<uid of restarted>/main/0.log (content): '<time> stdout F first run

    '
  /var/log/pods/sample_restarted_<uid of restarted>/main/0.log (file): 0640 0:0
  /var/log/pods/sample_restarted_<uid of restarted>/main/1.log (content): '<time> stdout F second run

    '
  /var/log/pods/sample_restarted_<uid of restarted>/main/1.log (file): 0640 0:0
  /var/log/pods/sample_waiting_<uid of waiting> (directory): 0755 0:0
