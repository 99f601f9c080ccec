"""Packs staged trees as the files of a release."""
import hashlib
import pathlib
import shutil

from common import TOP, Architecture, output


def pack_tarball(prefix: pathlib.Path, archive: pathlib.Path, time: str) -> None:
    """`prefix` was staged for /usr/local, and its name becomes the tarball's top directory."""
    # `logship init` would use units in lib/systemd, although their paths are right only after the installation.
    (prefix / "lib/systemd/system").rename(prefix / "systemd")
    (prefix / "lib/systemd").rmdir()
    shutil.copy(TOP / "packaging/portable/install.sh", prefix)
    # These options keep the builder's name, umask and clock out of the archive.
    output("tar", "--create", "--gzip", "--file", archive, "--sort=name", "--owner=0", "--group=0", "--numeric-owner",
           "--mode=u+w,go=rX", f"--mtime={time}", "--directory", prefix.parent, prefix.name)


def pack_debian(prefix: pathlib.Path, build: pathlib.Path, architecture: Architecture, package: pathlib.Path) -> None:
    """`prefix` was staged for /usr. The control data is that of the build's package, minus library dependencies."""
    work = prefix.with_name("cpack")
    work.mkdir()
    (work / "config.cmake").write_text(f"""\
        include([[{build}/CPackConfig.cmake]])
        unset(CPACK_INSTALL_CMAKE_PROJECTS)
        set(CPACK_SET_DESTDIR OFF)
        set(CPACK_INSTALLED_DIRECTORIES [[{prefix}]] usr)
        set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS OFF)
        set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE {architecture.name})
        """)
    output("cpack", "-G", "DEB", "--config", work / "config.cmake", "-B", work)
    made, = work.glob("*.deb")
    shutil.move(made, package)


def write_checksums(directory: pathlib.Path) -> None:
    """Writes SHA256SUMS in the format that `sha256sum --check` reads."""
    lines = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in sorted(directory.iterdir())]
    (directory / "SHA256SUMS").write_text("".join(lines))
