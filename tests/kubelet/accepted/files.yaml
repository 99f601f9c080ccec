- reason: These files are the kubelet's own record of which emptyDir volumes it has prepared.
  missing: ["/var/lib/kubelet/pods/*/plugins (*", "/var/lib/kubelet/pods/*/plugins/*"]
- reason: The mounts of subPaths repeat files that are visible in their volumes. Logship keeps them elsewhere.
  missing: ["*/volume-subpaths*"]
- reason: >-
    The directory of a read-only volume is not writable for everyone. Programs such as sshd refuse keys in one that is.
  different: ["*~configmap/config (directory)", "*~secret/secret (directory)", "*~downward-api/downward (directory)",
              "*~projected/projected (directory)", "*~projected/kube-api-access-<id> (directory)"]
- reason: ConfigMaps are on a tmpfs, like Secrets.
  extra: ["*~configmap/config (mount)"]
- reason: >-
    Data stays on the disk of the node's directory. On this machine, /var/lib/kubelet is another mount, so these entries
    are bind mounts. test_node_files covers a machine on which they are not.
  extra: ["*~empty-dir/scratch (mount)", "*/etc-hosts (mount)", "*/containers (mount)"]
- reason: Logship keeps no empty directories for the volumes of a pod that has finished or never had any.
  missing: ["*<uid of failed>/volumes*", "*<uid of finished>/volumes*", "*<uid of host>/volumes (directory)"]
- reason: Logship creates these files with the pod's sandbox, and a kubelet with its first container.
  extra: ["*<uid of waiting>/etc-hosts (*", "*<uid of waiting>/containers (directory)"]
