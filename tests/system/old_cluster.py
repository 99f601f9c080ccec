"""A small Kubernetes cluster as kubeadm would leave it: a control plane on one host, and a kubelet on another."""
import json
import shutil

# The kubelet insists on these settings, which belong to the whole machine. It is shown files in their place.
KERNEL_SETTINGS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000}
CONTAINERD = """version = 2
root = "/var/lib/logship/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/images:pause"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "/run/cni-conf"
conf_template = "/etc/cni.template"
"""
# containerd fills in the pod range that the kubelet has read from its Node.
CNI = {"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {
    "type": "host-local", "subnet": "{{.PodCIDR}}", "routes": [{"dst": "0.0.0.0/0"}]}}]}
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
           "authentication": {"x509": {"clientCAFile": "/etc/kubernetes/pki/ca.crt"}},
           "rotateCertificates": True, "clusterDNS": ["10.96.0.10"], "clusterDomain": "cluster.local",
           "staticPodPath": "/etc/kubernetes/manifests", "resolvConf": "", "failSwapOn": False, "failCgroupV1": False,
           "evictionHard": {"memory.available": "1Mi"}, "imageGCHighThresholdPercent": 100}


def write(host, path, content):
    text = content if isinstance(content, str) else json.dumps(content)
    host.run("sh", "-c", 'mkdir -p "$(dirname "$0")"; rm -f "$0"; cat >"$0"', path, stdin=text)


def log_of(host, name):
    return (host.data / f"{name}.log").read_text(errors="replace")


def start(host, name, *arguments):
    """Starts a program of PATH as a service of the host."""
    command = " ".join(map(str, [shutil.which(name), *arguments]))
    write(host, f"/etc/systemd/system/{name}.service",
          f"[Service]\nExecStart={command}\nRestart=always\nRestartSec=1\nKillMode=process\n"
          f"StandardOutput=append:/var/lib/logship/{name}.log\n")
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", name)


def issue(host, authority, file, subject):
    """Makes FILE.key and FILE.crt, which the CA in AUTHORITY.crt and AUTHORITY.key signs."""
    host.run("bash", "-ec", f"""
        openssl ecparam -name prime256v1 -genkey -noout -out {file}.key
        openssl req -new -key {file}.key -subj {subject} | openssl x509 -req -days 2 -out {file}.crt \
          -CA {authority}.crt -CAkey {authority}.key -extfile <(echo subjectAltName=IP:{host.address},IP:10.96.0.1)""")


def kubeconfig(name, server, authority, file):
    return {"apiVersion": "v1", "kind": "Config", "current-context": name,
            "clusters": [{"name": name, "cluster": {"server": server, "certificate-authority": str(authority)}}],
            "users": [{"name": name, "user": {"client-certificate": f"{file}.crt", "client-key": f"{file}.key"}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}]}


def start_control_plane(host, folder):
    """Leaves the administrator's kubeconfig in FOLDER/old.conf."""
    ca, admin, config = folder / "old-ca", folder / "old-admin", folder / "old.conf"
    host.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=old", "-days", 2,
             "-keyout", f"{ca}.key", "-out", f"{ca}.crt")
    issue(host, ca, admin, "/O=system:masters/CN=admin")
    config.write_text(json.dumps(kubeconfig("old", f"https://{host.address}:6443", f"{ca}.crt", admin)))
    start(host, "etcd", "--data-dir=/var/lib/logship/etcd", "--unsafe-no-fsync")
    start(host, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={host.address}",
          f"--tls-cert-file={admin}.crt", f"--tls-private-key-file={admin}.key", f"--client-ca-file={ca}.crt",
          "--authorization-mode=Node,RBAC", "--allow-privileged", "--service-cluster-ip-range=10.96.0.0/12",
          "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
          f"--kubelet-client-certificate={admin}.crt", f"--kubelet-client-key={admin}.key",
          "--kubelet-preferred-address-types=InternalIP", f"--service-account-key-file={ca}.crt",
          f"--service-account-signing-key-file={ca}.key")
    common = f"--kubeconfig={config}", "--secure-port=0", "--leader-elect=false"
    start(host, "kube-controller-manager", *common, "--allocate-node-cidrs", "--cluster-cidr=10.244.0.0/16",
          f"--root-ca-file={ca}.crt", f"--service-account-private-key-file={ca}.key")
    start(host, "kube-scheduler", *common)


def start_runtime(host, images, containerd=CONTAINERD, cni=CNI):
    write(host, "/etc/containerd.toml", containerd)
    write(host, "/etc/cni.template", cni)
    host.run("mkdir", "/run/cni-conf")
    start(host, "containerd", "--config=/etc/containerd.toml")
    host.run("sh", "-ec", f"""
        ctr="ctr --namespace k8s.io images"
        tar -C {images} -c . | $ctr import --base-name localhost/images -
        $ctr tag localhost/images:busybox docker.io/library/busybox:latest""")


def start_kubelet(host, images, containerd=CONTAINERD, cni=CNI, **settings):
    """Once it has a kubeconfig or a bootstrap kubeconfig in /etc/kubernetes."""
    for name, value in KERNEL_SETTINGS.items():
        write(host, f"/run/kernel/{name}", f"{value}\n")
        host.run("mount", "--bind", f"/run/kernel/{name}", f"/proc/sys/{name}")
    for path in ("/var/log", "/var/lib/kubelet"):
        host.run("mkdir", "-p", path, f"/var/lib/logship{path}")
        host.run("mount", "--bind", f"/var/lib/logship{path}", path)
    host.run("mount", "--make-rshared", "/")
    host.run("mkdir", "-p", KUBELET["staticPodPath"])
    start_runtime(host, images, containerd, cni)
    write(host, "/var/lib/kubelet/config.yaml", {**KUBELET, **settings})
    start(host, "kubelet", "--config=/var/lib/kubelet/config.yaml", f"--hostname-override={host.name}",
          f"--node-ip={host.address}", "--kubeconfig=/etc/kubernetes/kubelet.conf",
          "--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf")


def join(host, control_plane, folder, images):
    ca, node = folder / "old-ca", folder / f"old-{host.name}"
    issue(host, ca, node, f"/O=system:nodes/CN=system:node:{host.name}")
    write(host, "/etc/kubernetes/pki/ca.crt", (folder / "old-ca.crt").read_text())
    write(host, "/etc/kubernetes/kubelet.conf",
          kubeconfig("old", f"https://{control_plane.address}:6443", "/etc/kubernetes/pki/ca.crt", node))
    start_kubelet(host, images)
