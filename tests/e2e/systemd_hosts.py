"""Machines with a network, processes, mounts, a host name and a systemd of their own. Needs root.

They share this machine's programs. /etc, /opt, /usr, /var/lib and /var/log are overlays, so nothing that a host writes
or installs there is seen outside. Its systemd knows no units but those of Logship's package, and has a control group of
its own."""
import http.client
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile

import hosts
from cluster import HERE, eventually
from machines import exchange, tls_of
from system import die_with_parent, shell

SYSTEMD = "/lib/systemd/systemd"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
UNIFIED = (CGROUPS / "cgroup.controllers").exists()
# Where systemd keeps track of processes. Those of containers are found by the runtime itself.
HIERARCHIES = [CGROUPS] if UNIFIED else [p for p in (CGROUPS / "systemd", CGROUPS / "unified") if p.exists()]

BOOT = """
set -e
mount --bind -o ro /proc/sys/fs /proc/sys/fs  # systemd would raise limits of the whole machine
# Nodes of other tests write to these directories meanwhile. A device 0:0 hides a path of an overlay's lower layer.
mkdir -p {dir}/upper/var/lib {dir}/upper/var/log
for path in lib/cni lib/kubelet log/containers log/pods; do
  [ -e {dir}/upper/var/$path ] || mknod {dir}/upper/var/$path c 0 0
done
for dir in etc opt usr var/lib var/log; do
  mkdir -p {dir}/upper/$dir {dir}/work/$dir
  mount -t overlay overlay -o lowerdir=/$dir,upperdir={dir}/upper/$dir,workdir={dir}/work/$dir /$dir
done
rm -f /etc/hostname; echo {name} >/etc/hostname
mkdir -p /etc/logship /var/lib/logship
mount --bind {dir}/etc /etc/logship
mount --bind {dir}/lib /var/lib/logship
mount --bind {dir}/enabled /etc/systemd/system
mount --bind {dir}/units /lib/systemd/system
mount -t tmpfs none /run
mkdir /run/user  # A real machine has this directory, and the sandbox of a unit would create it.
{cgroups}
units=/run/systemd/system.control:/run/systemd/transient:/etc/systemd/system:/run/systemd/system:/lib/systemd/system
exec env -i container=test SYSTEMD_UNIT_PATH=$units {systemd} --system \
  --unit=multi-user.target --log-target=null --show-status=no {environment}
"""
# The settings of sanitizers and of coverage are the only variables that a host inherits.
INHERITED = [f"{name}={os.environ[name]}" for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS",
                                                       "LLVM_PROFILE_FILE") if name in os.environ]


def missing():
    """Why no such hosts can run here, or None."""
    if not os.path.exists(SYSTEMD) or not HIERARCHIES:
        return "systemd is not installed, or there are no control groups for it"
    if "overlay" not in pathlib.Path("/proc/filesystems").read_text():
        return "the kernel has no overlays"
    return hosts.missing()


def mount_cgroups():
    """Commands that show a host its own part of the hierarchies as if that were all."""
    yield f"umount -l {CGROUPS}"
    if not UNIFIED:
        yield f"mount -t tmpfs none {CGROUPS}"  # systemd adds directories to it, and makes it read-only
    for _, path, kind, options, *_ in map(str.split, pathlib.Path("/proc/mounts").read_text().splitlines()):
        if kind in ("cgroup", "cgroup2") and path.startswith(str(CGROUPS)):
            yield f"mkdir -p {path}; mount -t {kind} -o {options} cgroup {path}"


def own_cgroups():
    """The directories of this process's control groups."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        top = CGROUPS if UNIFIED else CGROUPS / (controllers.removeprefix("name=") or "unified")
        if top.exists():
            yield top / path.lstrip("/")


class Host:
    def __init__(self, network, name):
        self.network, self.name, self.dir, self.init = network, name, network.dir / name, None
        network.hosts.add(name)
        self.address = network.hosts.addresses[name]
        self.config, self.data = self.dir / "etc", self.dir / "lib"
        self.cgroups = [parent / f"{network.dir.name}-{name}" for parent in own_cgroups()]
        for cgroup in self.cgroups:
            cgroup.mkdir()
            for file in ("cpuset.cpus", "cpuset.mems"):
                if not UNIFIED and (cgroup / file).exists():
                    (cgroup / file).write_text((cgroup.parent / file).read_text())

    def boot(self):
        def prepare():
            die_with_parent()
            for cgroup in self.cgroups:
                (cgroup / "cgroup.procs").write_text("0")
        if not self.dir.exists():
            shutil.copytree(self.network.units, self.dir / "units", symlinks=True)
        for path in (self.config, self.data, self.dir / "home", self.dir / "enabled"):
            path.mkdir(parents=True, exist_ok=True)
        script = BOOT.format(name=self.name, dir=self.dir, systemd=SYSTEMD, cgroups="\n".join(mount_cgroups()),
                             environment=shlex.join(f"systemd.setenv={variable}" for variable in INHERITED))
        command = ["unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child",
                   "--mount-proc", "sh", "-c", script]
        with open(self.dir / "boot.log", "ab") as log:
            self.init = subprocess.Popen(self.network.hosts.command(self.name, command), stdin=subprocess.DEVNULL,
                                         stdout=log, stderr=log, preexec_fn=prepare)
        children = pathlib.Path(f"/proc/{self.init.pid}/task/{self.init.pid}/children")
        self.pid = eventually(lambda: int(children.read_text()), every=0.01)
        eventually(lambda: os.path.exists(f"/proc/{self.pid}/root/run/systemd/private")
                   and self.run("systemctl", "is-system-running", check=False).stdout.strip()
                   in ("running", "degraded"))

    def use_journal(self):
        """Starts journald, and sends the services' output there instead of to files. Call it before they start."""
        units = self.dir / "units"
        for verb in "master", "node":
            shutil.rmtree(units / f"logship-{verb}.service.d")
        (units / "systemd-journald.service").write_text(
            f"[Unit]\nDefaultDependencies=no\n[Service]\nType=notify\nExecStart={SYSTEMD}-journald\n"
            "StandardOutput=null\n")
        (units / "systemd-journald.socket").write_text(
            "[Unit]\nDefaultDependencies=no\n[Socket]\nListenStream=/run/systemd/journal/stdout\n")
        # This journald must leave the kernel's log and auditing alone, which belong to the whole machine.
        self.run("sh", "-c", "cat >/etc/systemd/journald.conf; systemd-machine-id-setup",
                 stdin="[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\n")
        self.run("systemctl", "start", "systemd-journald.socket", "systemd-journald.service")

    def install(self, package):
        """What `apt install` ends in. Triggers would write to /var/cache; dependencies may have other names."""
        self.run("dpkg", "--install", "--refuse-downgrade", "--no-triggers", "--force-depends", "--force-unsafe-io",
                 "--log=/dev/null", package)

    def power_off(self):
        if self.init and self.init.poll() is None:
            os.kill(self.pid, 9)  # and with it every process of the host
            self.init.wait()
        self.init = None

    def stop_units(self):
        """Runs `systemctl poweroff` up to the point at which systemd would kill all processes, as power_off does."""
        self.run("systemctl", "poweroff")
        eventually(lambda: self.run("systemctl", "is-active", "poweroff.target"), 120)

    def lose_disk(self):
        self.power_off()
        shutil.rmtree(self.dir)

    def command(self, *args):
        return ["nsenter", "--target", self.pid, "--all", "env", "-i", f"HOME={self.dir}/home",
                "PATH=/usr/sbin:/usr/bin:/sbin:/bin", *INHERITED, *args]

    def run(self, *args, check=True, stdin=None):
        """Runs a command as root does on this host."""
        done = shell(*self.command(*args), stdin=stdin, check=False)
        if check and done.returncode:
            raise AssertionError(f"{self.name}: {shlex.join(map(str, args))}: {done.stdout}{done.stderr}")
        return done

    def connect(self, connection):
        with hosts.inside(self.network.hosts.namespace(self.name)):
            connection.connect()
        return connection

    def call(self, method, path, body=None):
        """Asks this host's master as the administrator."""
        tls = tls_of((self.config / "admin.conf").read_text(), self.network.dir)
        connection = http.client.HTTPSConnection(self.address, 6443, context=tls, timeout=30)
        return exchange(self.connect(connection), method, path, body)

    def get(self, path):
        status, answer = self.call("GET", path)
        assert status == 200, answer
        return answer

    def close(self):
        self.power_off()
        for cgroup in self.cgroups:
            def removed():
                for path, _, _ in os.walk(cgroup, topdown=False):
                    os.rmdir(path)
                return True
            eventually(removed)


class Network:
    """Hosts h1, h2 and so on, which have booted, with an image `busybox` for their nodes in `images`."""

    def __init__(self, count):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.hosts, self.all = hosts.Hosts(), []
        self.units, self.images = self.dir / "units", self.dir / "images"
        try:
            self.write_units()
            shell(HERE.parent.parent / "scripts/make-image", self.images, "busybox")
            for number in range(1, count + 1):
                self.all.append(Host(self, f"h{number}"))
                self.all[-1].boot()
        except BaseException:
            self.close()
            raise

    def write_units(self):
        self.units.mkdir()
        for target in ("multi-user", "basic", "sysinit", "network-online", "shutdown"):
            (self.units / f"{target}.target").write_text("[Unit]\nDescription=Nothing\nDefaultDependencies=no\n")
        (self.units / "poweroff.target").write_text(
            "[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n")
        # A real machine has units with a device policy, such as logind. With cgroup v1, systemd empties the whole
        # hierarchy of devices when the first such unit appears or the last one goes.
        (self.units / "devices.service").write_text(
            "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nDevicePolicy=closed\n")
        (self.units / "multi-user.target.wants").mkdir()
        (self.units / "multi-user.target.wants/devices.service").symlink_to("../devices.service")
        for verb in ("master", "node"):
            additions = self.units / f"logship-{verb}.service.d"
            additions.mkdir()
            log = f"[Service]\nStandardOutput=append:/var/lib/logship/{verb}.log\n"  # there is no journal
            (additions / "log.conf").write_text(log)

    def close(self):
        for host in self.all:
            host.close()
        self.hosts.close()
        if os.environ.get("KEEP"):
            print("kept", self.dir)
        else:
            shutil.rmtree(self.dir, ignore_errors=True)
