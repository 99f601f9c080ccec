"""The x86-64 release runs a pod on freshly bootstrapped systems, which are cached in build/release/roots."""
import contextlib
import http.client
import shutil
import unittest
import urllib.parse
from unittest import mock

import systemd_hosts
from cluster import eventually
from packages import TOP, run

DIST, ROOTS = TOP / "build/dist", TOP / "build/release/roots"
# Replaces the root of a host before it boots. The host then writes only to its overlays.
ENTER = """
set -e
mount --bind {root} {root}
for dir in proc sys dev; do mount --rbind /$dir {root}/$dir; done
for dir in tmp opt var/log var/cache; do mount -t tmpfs none {root}/$dir; done
mkdir -p {root}{{dir}}
mount --bind {{dir}} {root}{{dir}}
cd {root}
pivot_root . mnt
umount -l /mnt
"""
POD = {"metadata": {"name": "web", "labels": {"app": "web"}}, "spec": {"containers": [{
    "name": "main", "image": "busybox", "imagePullPolicy": "Never",
    "command": ["sh", "-c", "echo hello >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]}]}}
SERVICE = {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 8080}]}}


def artifact(pattern):
    found, = DIST.glob(pattern)
    return found


def bootstrap(suite):
    """Returns a minimal Debian with systemd and the dependencies of the package."""
    root, depends = ROOTS / suite, run("dpkg-deb", "--field", artifact("*_amd64.deb"), "Depends").strip()
    stamp = root / "depends"
    if not stamp.exists() or stamp.read_text() != depends:
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir(parents=True)
        mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()[0]
        private = "unshare", "--mount", "--pid", "--fork"
        run(*private, "debootstrap", "--variant=minbase", suite, root, mirror)
        run(*private, f"--mount-proc={root}/proc", "chroot", root, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get",
            "satisfy", "--yes", "--no-install-recommends", "-oDPkg::Options::=--force-unsafe-io", depends, "systemd")
        stamp.write_text(depends)
    return root


class Files(unittest.TestCase):
    def test_checksums_cover_every_file(self):
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=DIST).splitlines()
        self.assertEqual({line.removesuffix(": OK") for line in checked},
                         {file.name for file in DIST.iterdir()} - {"SHA256SUMS", "SHA256SUMS.sig"})

    def test_packages_name_their_architecture_and_version(self):
        for architecture in "amd64", "arm64":
            package = artifact(f"*_{architecture}.deb")
            name = run("dpkg-deb", "--show", "--showformat=${Package}_${Version}_${Architecture}.deb", package)
            self.assertEqual(name, package.name)
            self.assertIn(" ./usr/bin/logship\n", run("dpkg-deb", "--contents", package))

    def test_sources_of_the_copyleft_libraries_and_of_llhttp_are_listed(self):
        urls = artifact("*-library-sources.txt").read_text()
        for name in "glibc", "gcc-\\d+", "libmnl", "raft", "(node-undici|llhttp)":
            self.assertRegex(urls, rf"/{name}_[^/]*\.orig\.tar")
        for archive in DIST.glob("*-library-sources.tar"):
            self.assertEqual({path.rpartition("/")[2] for path in run("tar", "--list", "--file", archive).split()},
                             {urllib.parse.unquote(url.rpartition("/")[2]) for url in urls.split()})

    def test_each_architecture_has_an_image_and_lists_llhttp(self):
        for architecture in "amd64", "arm64":
            artifact(f"*-{architecture}.oci.tar")
            bill = artifact(f"*-{architecture}.cdx.json").read_text()
            self.assertRegex(bill, rf"pkg:deb/debian/libllhttp[^?]*\?arch={architecture}&distro=debian-13")
            self.assertNotIn("libhttp-parser", bill)


class System(unittest.TestCase):
    def boot(self, suite, init):
        """`init` replaces the part of the usual boot script that starts systemd."""
        script = ENTER.format(root=bootstrap(suite)) + systemd_hosts.BOOT.partition("exec env -i")[0] + init
        with mock.patch.object(systemd_hosts, "BOOT", script):
            network = systemd_hosts.Network(1)
        self.addCleanup(network.close)
        self.host, = network.all
        versions = "grep PRETTY /etc/os-release; ldd --version | head -1; containerd --version"
        print(self.host.run("sh", "-c", versions).stdout)

    def upload(self, pattern):
        return shutil.copy(artifact(pattern), self.host.dir)

    def install_tarball(self):
        self.host.run("tar", "-xzf", self.upload("*-amd64.tar.gz"), "-C", "/tmp")
        self.host.run("sh", "-c", "/tmp/logship-*/install.sh")

    def run_a_pod(self, prefix):
        host = self.host
        host.run(f"{prefix}/share/logship/make-image", "/var/lib/images")
        host.run(f"{prefix}/bin/logship", "init", "--node-arg=--images=/var/lib/images")
        eventually(lambda: host.call("POST", "/api/v1/namespaces/default/pods", POD)[0] == 201)
        address = host.call("POST", "/api/v1/namespaces/default/services", SERVICE)[1]["spec"]["clusterIP"]

        def page():
            with contextlib.closing(host.connect(http.client.HTTPConnection(address, 8080, timeout=5))) as connection:
                connection.request("GET", "/")
                return connection.getresponse().read()
        eventually(page, equals=b"hello\n")

    def running_units(self):
        return self.host.run("systemctl", "is-active", "logship-master", "logship-node", check=False).stdout.split()


class Debian13(System):
    def setUp(self):
        units = ("/run/systemd/transient:/etc/systemd/system:/run/systemd/system:/usr/local/lib/systemd/system:"
                 "/lib/systemd/system")
        # The last argument lets this version of systemd run on a machine with cgroup v1.
        self.boot("trixie", f"exec env -i container=test SYSTEMD_UNIT_PATH={units} {{systemd}} --system "
                  "--unit=multi-user.target --log-target=null --show-status=no SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1")

    def test_package(self):
        self.host.run("apt-get", "install", "--yes", "--no-install-recommends", "-oDir::Cache=/tmp", "-oDir::Log=/tmp",
                      self.upload("*_amd64.deb"))
        self.run_a_pod("/usr")
        self.assertEqual(self.running_units(), ["active", "active"])
        self.host.run("dpkg", "--remove", "logship")
        self.assertNotIn("active", self.running_units())

    def test_tarball(self):
        self.install_tarball()
        self.run_a_pod("/usr/local")
        processes = "systemctl", "show", "--property=MainPID", "logship-master", "logship-node"
        before = self.host.run(*processes).stdout
        self.install_tarball()
        self.host.get("/api/v1/namespaces/default/pods/web")
        self.assertEqual(self.host.run(*processes).stdout, before)
        self.assertEqual(self.running_units(), ["active", "active"])
        self.host.run("sh", "-c", "/tmp/logship-*/install.sh --remove")
        self.assertNotIn("active", self.running_units())


class DebianTesting(System):
    """Has the newest glibc and containerd. It runs without systemd, and has its CNI plugins in /opt."""

    def test_tarball(self):
        # The socket and the stub only tell systemd_hosts that the host has booted.
        self.boot("testing", """
            mkdir /run/systemd; touch /run/systemd/private; echo 'echo running' >/usr/bin/systemctl
            mkdir /opt/cni; cp -RL /usr/lib/cni /opt/cni/bin; rm -rf /usr/lib/cni /usr/libexec/cni
            while :; do sleep 1; done""")
        self.install_tarball()
        self.run_a_pod("/usr/local")
