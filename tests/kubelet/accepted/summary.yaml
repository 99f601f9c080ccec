- reason: >-
    Logship omits what the kernel does not offer, where a kubelet reports 0. Pressure needs cgroup v2, and swap needs
    its accounting.
  depends-on-machine: true
  missing: ["*.psi.*", "*.io.time", "pods[]*.swap.*", "node.systemContainers[].swap.*"]

- reason: Whether a cgroup has a limit on swap depends on the version of cgroups and on the runtime.
  depends-on-machine: true
  extra: ["*.swap.swapAvailableBytes"]

- reason: A pod whose containers wait still has a sandbox and volumes, and earlier versions of Logship list it too.
  extra: ["pod waiting", "pod waiting: volume kube-api-access"]
