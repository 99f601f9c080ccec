"""Installs npm's @kubernetes/client-node in the build folder."""
import fcntl
import functools
import os
import shutil
import subprocess
import unittest

from cluster import HERE

SOURCE = HERE / "node_client"


@functools.cache
def install():
    """Returns the directory with the packages and the scripts. Skips the test if they cannot be installed."""
    if not shutil.which("node") or not shutil.which("npm"):
        raise unittest.SkipTest("node or npm is not installed")
    home = HERE.parents[1] / "build/node_client"
    home.mkdir(parents=True, exist_ok=True)
    with open(home / ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        wanted = (SOURCE / "package-lock.json").read_text()
        done = home / ".installed"
        for file in SOURCE.glob("*.*"):  # replaced at once: another test may be reading it
            shutil.copy(file, home / ".fresh")
            os.replace(home / ".fresh", home / file.name)
        if not done.exists() or done.read_text() != wanted:
            npm = subprocess.run(["timeout", "900", "npm", "ci", "--ignore-scripts", "--no-audit",
                                  "--no-fund", "--prefer-offline"], cwd=home, capture_output=True, text=True)
            if npm.returncode:
                raise unittest.SkipTest(f"npm could not install the client: {npm.stderr[-500:]}")
            done.write_text(wanted)
    return home


def environment(cluster, **variables):
    return {**os.environ, "KUBECONFIG": str(cluster.kubeconfig), "HOME": str(cluster.dir), **variables}


if __name__ == "__main__":  # scripts/test installs beforehand, because tests have no network
    install()
