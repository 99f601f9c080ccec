"""The tarball of scripts/release, made from this build and this machine's libraries."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import packages
from packages import BUILD, TOP, run

sys.path.append(str(TOP / "packaging/release"))
from common import ARCHITECTURES  # noqa: E402
from main import Build  # noqa: E402
from sysroot import Root  # noqa: E402
from version import why_not_a_release  # noqa: E402

# With this configuration, OpenSSL could neither hash nor connect.
FOREIGN_OPENSSL = """openssl_conf = init
config_diagnostics = 1
[init]
alg_section = algorithms
[algorithms]
default_properties = fips=yes
"""


@unittest.skipIf(os.geteuid() != 0, "only root can change the root directory")
class Tarball(unittest.TestCase):
    """Runs in a root that has only BusyBox, and thus no C library."""

    @classmethod
    def setUpClass(cls):
        work = pathlib.Path(tempfile.mkdtemp(prefix="logship-release-"))
        cls.addClassCleanup(shutil.rmtree, work)
        cls.root = work / "root"
        for directory in "bin", "dev", "etc", "proc", "tmp":
            (cls.root / directory).mkdir(parents=True)
        shutil.copy(shutil.which("busybox"), cls.root / "bin")
        run("chroot", cls.root, "/bin/busybox", "--install", "-s", "/bin")
        architecture = ARCHITECTURES[run("dpkg", "--print-architecture").strip()]
        build = Build(BUILD, Root(pathlib.Path("/"), architecture))
        with packages.locked():
            cls.libraries = build.pack_tarball(work, work)
        run("tar", "-xzf", *work.glob("*.tar.gz"), "-C", cls.root)
        cls.release, = cls.root.glob("logship-*")
        cls.release = cls.release.rename(cls.root / "release")

    def sh(self, script, check=True):
        """The script's processes end with it, because they have a PID namespace."""
        enter = f"mount --rbind /dev {self.root}/dev && exec chroot {self.root} /bin/sh -ec \"$0\""
        command = ["unshare", "--net", "--pid", "--kill-child", f"--mount-proc={self.root}/proc", "env", "-i",
                   "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "sh", "-c", enter, script]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode == 0, check, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def put(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def files(self, directory):
        return {str(file.relative_to(directory)) for file in directory.rglob("*") if not file.is_dir()}

    def test_cluster_runs_with_the_conventions_of_another_distribution(self):
        self.put("etc/hosts", "127.0.0.1 localhost\n")
        self.put("etc/nsswitch.conf", "hosts: resolve [UNAVAIL=return] files\n")
        self.put("usr/lib/ssl/openssl.cnf", FOREIGN_OPENSSL)
        status = ("logship status --server https://localhost:6443 --client-certificate /tmp/c/pki/admin.crt "
                  "--client-key /tmp/c/pki/admin.key 2>&1")
        self.sh(f"""
            /release/install.sh
            ip link set lo up
            logship up --dir /tmp/c --masters 1 --nodes 0 --sim-nodes 1 --detach
            {status} | grep 'certificate'
            mkdir -p /etc/pki/ca-trust/extracted/pem
            cp /tmp/c/pki/ca.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
            {status} | grep 'm1 .*Ready'
            /release/install.sh
            {status} | grep 'm1 .*Ready'
            logship down --dir /tmp/c
            test -z "$(pidof logship)"
            logship verify --dir /tmp/c""")

    def test_program_runs_where_it_is_unpacked_and_through_links(self):
        without_proc = run("chroot", self.root, "/release/bin/logship", "--version")
        self.assertEqual(without_proc, run(BUILD / "logship", "--version"))
        linked = self.sh("ln -s /release/bin/logship /tmp/kubectl-past; /tmp/kubectl-past --help")
        self.assertIn("usage: kubectl past ", linked)
        copied = self.sh("cp /release/bin/logship /tmp; /tmp/logship", check=False)
        self.assertIn("needs the release's lib directory", copied)

    def test_installation_and_removal_cover_every_file(self):
        self.put("opt/ship/bin/other", "")
        self.put("opt/ship/lib/logship/libolder.so", "")
        self.sh("/release/install.sh /opt/ship/")
        prefix = self.root / "opt/ship"
        expected = {name.replace("systemd/", "lib/systemd/system/") for name in self.files(self.release)}
        self.assertEqual(self.files(prefix), expected - {"install.sh"} | {"bin/other"})
        unit = (prefix / "lib/systemd/system/logship-node.service").read_text()
        self.assertIn("ExecStart=/opt/ship/bin/logship node ", unit)
        self.sh("/release/install.sh --remove /opt/ship")
        self.assertEqual(self.files(prefix), {"bin/other"})

    def test_damaged_release_and_bad_prefix_change_nothing(self):
        self.put("opt/kept/bin/logship", "older")
        self.sh("cp -R /release /tmp/cut; truncate -s 9000 /tmp/cut/lib/logship/ld.so")
        said = self.sh("/tmp/cut/install.sh /opt/kept", check=False)
        self.assertIn("ld.so cannot be loaded", said)
        self.assertEqual((self.root / "opt/kept/bin/logship").read_text(), "older")
        self.assertEqual(self.files(self.root / "opt/kept"), {"bin/logship"})
        for words in "'/opt/a b'", "relative", "/release", "--remove /opt/kept", "--remove /release", "/opt/a /opt/b":
            self.sh(f"/release/install.sh {words}", check=False)

    def test_every_library_has_its_notice(self):
        notices = self.release / "share/doc/logship/third-party"
        rows = [line.split() for line in (notices / "README").read_text().partition("FILES\n")[2].splitlines()]
        self.assertLessEqual({*self.libraries, "libc.so.6", "libmnl.so.0"}, {file for row in rows for file in row[2:]})
        self.assertLessEqual({"preact", "xterm-xterm"}, {row[0] for row in rows})
        for name, *_ in rows:
            self.assertIn("copyright", (notices / f"{name}.copyright").read_text().lower())
        self.assertIn("LESSER GENERAL PUBLIC LICENSE", (notices / "common-licenses/LGPL-3").read_text())


class Versions(unittest.TestCase):
    def test_only_a_clean_tree_that_the_changelog_names_is_a_release(self):
        with tempfile.TemporaryDirectory() as directory:
            source = pathlib.Path(directory)

            def git(*words):
                run("git", "-c", "user.name=n", "-c", "user.email=n@example.com", *words, cwd=source)
            (source / "CMakeLists.txt").write_text("project(logship VERSION 1.2.3 LANGUAGES C)\n")
            (source / "CHANGELOG.md").write_text("## Unreleased\n## 1.2.3 (2026-01-01)\n")
            self.assertIn("'Unreleased'", why_not_a_release(source))
            (source / "CHANGELOG.md").write_text("## 1.2.3 (2026-01-01)\n")
            self.assertIsNone(why_not_a_release(source))
            git("init")
            git("add", ".")
            self.assertIn("uncommitted", why_not_a_release(source))
            git("commit", "-m", "release")
            git("tag", "v1.2.3")
            self.assertIsNone(why_not_a_release(source))
            git("commit", "--allow-empty", "-m", "later")
            self.assertIn("another commit is tagged", why_not_a_release(source))


if __name__ == "__main__":
    unittest.main()
