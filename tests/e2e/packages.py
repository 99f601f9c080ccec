"""The Debian packages of this build and of the last release. Test files that run at the same time make each once."""
import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import subprocess

from cluster import HERE, LOGSHIP

TOP = HERE.parent.parent
BUILD = pathlib.Path(LOGSHIP).resolve().parent
FOLDER = BUILD / "e2e-packages"


def run(*args, **options):
    done = subprocess.run([*map(str, args)], capture_output=True, text=True, **options)
    if done.returncode:
        raise AssertionError(f"{args}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


@contextlib.contextmanager
def locked():
    """Also for `cmake --install`, which writes files in the build folder that cpack reads."""
    with open(BUILD / "e2e-packages.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def earlier_program():
    """scripts/build-earlier makes it, unless LOGSHIP_OLD names one."""
    if os.environ.get("LOGSHIP_OLD"):
        return os.environ["LOGSHIP_OLD"]
    with locked():
        run(TOP / "scripts/build-earlier")
    return str(TOP / "build/earlier/logship")


def format_9_program():
    """Returns release 0.3.0, which has an earlier log format, and whose processes cannot be asked to restart."""
    with locked():
        run(TOP / "scripts/build-earlier", TOP / "build/format-9", "13d5d5c1")
    return str(TOP / "build/format-9/logship")


def older_program():
    """Returns release 0.2.0, whose master runs as root, whose node has other files, and whose log has no drops."""
    with locked():
        run(TOP / "scripts/build-earlier", TOP / "build/older", "fc6b1c39")
    return str(TOP / "build/older/logship")


def other_version(path: pathlib.Path, later: bool = True) -> pathlib.Path:
    """Writes a copy of this build that reports another commit, of a later or an earlier time."""
    text = run(LOGSHIP, "--version").strip()
    changed = re.sub(r"commit \w+", "commit " + ("1" if later else "2") * 40, text)
    changed = re.sub(r"~\d", "~9" if later else "~1", changed)
    program = pathlib.Path(LOGSHIP).read_bytes()
    assert text.encode() in program and "~" in text, f"{LOGSHIP} must be a development build"
    path.write_bytes(program.replace(text.encode(), changed.encode()))
    path.chmod(0o755)
    return path


def version_name(program: object) -> str:
    """Returns the name that the status has for this program."""
    return version_name_of(run(program, "--version"))


def version_name_of(output: str) -> str:
    return re.sub(r"logship (\S+ \(commit \w{8}).*", r"\1)", output, flags=re.DOTALL)


def link(path: pathlib.Path, program: object) -> None:
    """Installs a program in one step, as a package manager does."""
    new = path.with_suffix(".new")
    new.symlink_to(program)
    new.rename(path)


def this_build():
    inputs = [BUILD / "logship", BUILD / "CPackConfig.cmake", *(TOP / "packaging").rglob("*")]
    package = FOLDER / "logship.deb"
    with locked():
        if not package.exists() or package.stat().st_mtime < max(f.stat().st_mtime for f in inputs):
            shutil.rmtree(FOLDER, ignore_errors=True)
            run("cpack", "-G", "DEB", "--config", BUILD / "CPackConfig.cmake", "-B", FOLDER)
            made, = FOLDER.glob("*.deb")
            made.rename(package)
    return package


def packaging_file(program, name):
    """Returns a file of packaging/ in the version of this program, as it is installed under /usr."""
    if pathlib.Path(program).resolve() == pathlib.Path(LOGSHIP).resolve():
        text = (TOP / "packaging" / name).read_text()
    else:
        text = run("git", "-C", TOP, "show", f"{run(program, '--version').split('commit ')[1][:8]}:packaging/{name}")
    return text.replace("@CMAKE_INSTALL_FULL_BINDIR@", "/usr/bin")


def earlier_release(folder, program):
    """Returns today's package with the program and the units of an earlier release, and with a lower version."""
    tree, package = folder / "earlier", folder / "earlier.deb"
    run("dpkg-deb", "--raw-extract", this_build(), tree)
    shutil.copy(program, tree / "usr/bin/logship")
    for name, source in (("usr/lib/systemd/system/logship-master.service", "logship-master.service.in"),
                         ("usr/lib/systemd/system/logship-node.service", "logship-node.service.in"),
                         ("DEBIAN/postinst", "debian/postinst")):
        (tree / name).write_text(packaging_file(program, source))
    if "sysusers" not in (tree / "DEBIAN/postinst").read_text():
        (tree / "usr/lib/sysusers.d/logship.conf").unlink()
    (tree / "DEBIAN/md5sums").unlink()
    run("sed", "-i", "s/^Version: .*/Version: 0.1.0/", tree / "DEBIAN/control")
    run("dpkg-deb", "-Znone", "--build", tree, package)
    return package


def later_package(folder: pathlib.Path) -> pathlib.Path:
    """Returns today's package with the program of other_version."""
    tree, package = folder / "later", folder / "later.deb"
    run("dpkg-deb", "--raw-extract", this_build(), tree)
    other_version(tree / "usr/bin/logship")
    (tree / "DEBIAN/md5sums").unlink()
    run("sed", "-i", r"/^Version: /s/~./~9/", tree / "DEBIAN/control")
    run("dpkg-deb", "-Znone", "--build", tree, package)
    return package
