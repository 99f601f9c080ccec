"""What `cmake --install` and `cpack` produce works without the checkout."""
import configparser
import os
import pathlib
import re
import shutil
import tempfile
import unittest
from unittest import mock

import cluster
import packages
from packages import BUILD, TOP, run

VERSION = re.search(r"project\(logship VERSION (\S+)", (TOP / "CMakeLists.txt").read_text())[1]


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.prefix = pathlib.Path(tempfile.mkdtemp(prefix="logship-install-"))
        cls.addClassCleanup(shutil.rmtree, cls.prefix)
        with packages.locked():
            run("cmake", "--install", BUILD, "--prefix", cls.prefix)
        cls.logship = cls.prefix / "bin" / "logship"

    def without_checkout(self):
        """Returns a program that runs the installed one while the checkout is hidden by an empty filesystem."""
        if os.geteuid() != 0:
            self.skipTest("only root can hide the checkout")
        program = self.prefix / "hidden"
        program.write_text(f"#!/bin/sh\ncd / && exec unshare --mount sh -c 'mount -t tmpfs none {TOP} && "
                           f"test ! -e {TOP}/README.md && exec {self.logship} \"$@\"' sh \"$@\"\n")
        program.chmod(0o755)
        return program

    def test_cluster_runs_without_the_checkout(self):
        example = (self.prefix / "share/doc/logship/examples/web.yaml").read_text()
        program = mock.patch.object(cluster, "LOGSHIP", str(self.without_checkout()))
        program.start()
        self.addCleanup(program.stop)
        c = cluster.Cluster("--nodes", 0, "--sim-nodes", 2, "--sim-delay-ms", 0)
        self.addCleanup(c.close)
        c.apply(example)
        c.kubectl("rollout", "status", "deployment/web", "--timeout=60s")
        self.assertIn("web", c.logship("log", "--dir", c.dir, "--kind", "pods").stdout)

    def test_version_names_the_commit(self):
        commit = run("git", "rev-parse", "HEAD", cwd=TOP).strip()
        self.assertRegex(run(self.logship, "--version"),
                         rf"^logship {VERSION} \(commit {commit}\)\nbuild {VERSION}~\d{{8}}\.\d{{6}}\.{commit[:8]}\n$")
        self.assertEqual(run(self.logship, "version"), run(self.logship, "--version"))

    def test_help_with_a_command_prints_the_help_of_that_command(self):
        self.assertEqual(run(self.logship, "help", "up"), run(self.logship, "up", "--help"))

    def package_version(self, source, *options):
        script = source / "print.cmake"
        script.write_text(f"set(CPACK_LOGSHIP_BUILD {source})\ninclude({source}/packaging/package_version.cmake)\n"
                          "message(STATUS ${CPACK_DEBIAN_PACKAGE_VERSION})")
        run("cmake", f"-DSOURCE={source}", "-DVERSION=0.2.0", f"-DOUTPUT={source}/gen/version.h", *options, "-P",
            source / "packaging/version.cmake")
        return run("cmake", "-P", script).split()[-1]

    def test_sources_without_their_history_have_a_version_that_grows(self):
        with tempfile.TemporaryDirectory() as folder:
            source = pathlib.Path(folder)
            run("git", "archive", "-o", source / "source.tar", "HEAD", "packaging", cwd=TOP)
            run("tar", "-xf", "source.tar", cwd=source)
            commit = run("env", "TZ=UTC", "git", "log", "-1", "--abbrev=8", "--date=format-local:%Y%m%d.%H%M%S",
                         "--format=%cd.%h", cwd=TOP).strip()
            archived = self.package_version(source)
            self.assertEqual(archived, "0.2.0~" + commit)
            # A plain copy, with a later change.
            (source / "packaging/archived_commit").write_text((TOP / "packaging/archived_commit").read_text())
            run("touch", "-d", "2100-01-01", source / "packaging/archived_commit")
            run("dpkg", "--compare-versions", self.package_version(source), "gt", archived)
            # The release is newer than all builds that lead to it.
            self.assertEqual(self.package_version(source, "-DRELEASE=ON"), "0.2.0")
            run("dpkg", "--compare-versions", "0.2.0", "gt", self.package_version(source))

    def test_manual_and_completion_have_every_command(self):
        manual = (self.prefix / "share/man/man1/logship.1").read_text()
        completion = self.prefix / "share/bash-completion/completions/logship"
        verbs = run("bash", "-c", f"PATH={self.prefix}/bin:$PATH; source {completion}; COMP_WORDS=(logship ''); "
                    "COMP_CWORD=1; _logship; echo ${COMPREPLY[@]}").split()
        self.assertIn("replay", verbs)
        for verb in verbs:
            self.assertIn(f".SS logship {verb} ".replace("-", "\\-"), manual)
        questions = run("bash", "-c", f"PATH={self.prefix}/bin:$PATH; source {completion}; "
                        "COMP_WORDS=(logship past ''); COMP_CWORD=2; _logship; echo ${COMPREPLY[@]}").split()
        self.assertIn("what-broke", questions)
        for question in questions:
            self.assertIn(f".SS logship past {question} ".replace("-", "\\-"), manual)
        options = run("bash", "-c", f"PATH={self.prefix}/bin:$PATH; source {completion}; "
                      "COMP_WORDS=(logship log --unt); COMP_CWORD=2; _logship; echo ${COMPREPLY[@]}")
        self.assertEqual(options.split(), ["--until"])

    def test_kubectl_finds_the_plugin(self):
        self.assertTrue(run(self.prefix / "bin/kubectl-past", "--help").startswith("usage: kubectl past "))
        self.assertIn(".SS logship past changes ", (self.prefix / "share/man/man1/logship.1").read_text())

    def test_units_start_the_installed_program(self):
        for unit in ("master", "node"):
            text = (self.prefix / f"lib/systemd/system/logship-{unit}.service").read_text()
            self.assertIn(f"ExecStart={self.logship} {unit} ", text)

    def test_units_restart_for_ever_and_are_protected_from_the_oom_killer(self):
        for name in ("master", "node"):
            with self.subTest(name):
                # The section matters: systemd ignores StartLimitIntervalSec in [Service].
                unit = configparser.ConfigParser(interpolation=None, strict=False)
                unit.optionxform = str
                unit.read_string((self.prefix / f"lib/systemd/system/logship-{name}.service").read_text())
                self.assertEqual(unit["Unit"]["StartLimitIntervalSec"], "0")
                self.assertEqual(unit["Service"]["Restart"], "always")
                # Only a master that was removed from its cluster stays down.
                self.assertEqual(unit["Service"].get("RestartPreventExitStatus"), "78" if name == "master" else None)
                # Guaranteed pods have -997, and must be killed first.
                self.assertIn(int(unit["Service"]["OOMScoreAdjust"]), range(-1000, -997))

    def test_debian_package_has_its_dependencies(self):
        package = packages.this_build()
        depends = run("dpkg-deb", "-f", package, "Depends")
        for name in ("libraft", "liblmdb", "containerd", "containernetworking-plugins"):
            self.assertIn(name, depends)
        # apt replaces an installed package only by one with a higher version.
        version = run("dpkg-deb", "-f", package, "Version").strip()
        commit = run("git", "rev-parse", "--short=8", "HEAD", cwd=TOP).strip()
        self.assertRegex(version, rf"^{VERSION}~\d{{8}}\.\d{{6}}\.{commit}")
        run("dpkg", "--compare-versions", version, "gt", "0.1.0+99991231.235959.ffffffff")
        files = run("dpkg-deb", "-c", package)
        self.assertIn("./usr/bin/logship\n", files)
        self.assertIn("./usr/bin/kubectl-past -> logship\n", files)


if __name__ == "__main__":
    unittest.main()
