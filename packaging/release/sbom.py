"""Writes the software bill of materials of one architecture, as CycloneDX 1.6 in JSON."""
import base64
import json
import pathlib
import urllib.parse
import uuid
from typing import Any

from bundle import LIBRARIES
from common import LICENSE, Origin
from contents import Contents, NpmPackage
from signature import sha256_of
from sysroot import Package, Root

Json = dict[str, Any]


def purl(path: str, version: str, **qualifiers: str) -> str:
    """Returns a package URL in its canonical form, which sorts the qualifiers and does not encode colons."""
    query = "&".join(f"{key}={urllib.parse.quote(value, safe=':')}" for key, value in sorted(qualifiers.items()))
    return f"pkg:{urllib.parse.quote(path)}@{urllib.parse.quote(version, safe=':')}{'?' if query else ''}{query}"


def component(kind: str, name: str, version: str, url: str) -> Json:
    return {"type": kind, "bom-ref": url, "name": name, "version": version, "purl": url}


def hashes_of(file: pathlib.Path) -> list[Json]:
    return [{"alg": "SHA-256", "content": sha256_of(file)}]


def file_components(prefix: pathlib.Path, paths: list[str]) -> list[Json]:
    return [{"type": "file", "name": path, "hashes": hashes_of(prefix / path)} for path in paths]


def debian_component(package: Package, root: Root, kind: str, description: str) -> Json:
    """Debian tracks vulnerabilities by source package and release, which scanners read from the two qualifiers."""
    distro = f"debian-{root.debian_release(package)}"
    url = purl(f"deb/debian/{package.name}", package.version, arch=package.architecture, distro=distro,
               upstream=f"{package.source}@{package.source_version}")
    source_url = purl(f"deb/debian/{package.source}", package.source_version, arch="source", distro=distro)
    source = {"type": kind, "name": package.source, "version": package.source_version, "purl": source_url}
    archive = root.archive(package)
    return {**component(kind, package.name, package.version, url), "description": description,
            "supplier": {"name": "Debian"}, "pedigree": {"ancestors": [source]},
            **({"hashes": hashes_of(archive)} if archive else {})}


def npm_component(package: NpmPackage) -> Json:
    algorithm, _, digest = package.integrity.partition("-")
    return {**component("library", package.name, package.version, purl(f"npm/{package.name}", package.version)),
            "description": "Part of the web UI", "licenses": [{"expression": package.license}],
            "hashes": [{"alg": algorithm.replace("sha", "SHA-"), "content": base64.b64decode(digest).hex()}]}


def write_sbom(file: pathlib.Path, prefix: pathlib.Path, root: Root, contents: Contents, origin: Origin) -> None:
    """The hashes of files are those of the staged tree `prefix`, and their names are relative to it."""
    components = [{**debian_component(package, root, "library", "Linked dynamically"),
                   "components": file_components(prefix, [f"{LIBRARIES}/{name}" for name in names])}
                  for package, names in sorted(contents.libraries.items())]
    components += [debian_component(package, root, "library", "Headers only") for package in contents.headers]
    components += [debian_component(package, root, "data", "Only in the container image")
                   for package in contents.image_data]
    components += map(npm_component, contents.web_ui)
    url = purl("generic/logship", origin.version, arch=root.architecture.name)
    own_files = file_components(prefix, ["bin/logship", f"{LIBRARIES}/logship", f"{LIBRARIES}/libisolate.so"])
    logship = {**component("application", "logship", origin.version, url), "licenses": [{"expression": LICENSE}],
               "properties": [{"name": "logship:commit", "value": origin.commit}], "components": own_files}
    body = {"metadata": {"timestamp": origin.time, "component": logship}, "components": components,
            "dependencies": [{"ref": url, "dependsOn": [part["bom-ref"] for part in components]}]}
    # The serial number follows from the contents, so that equal builds have equal documents.
    serial = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(body))
    head = {"bomFormat": "CycloneDX", "specVersion": "1.6", "serialNumber": serial.urn, "version": 1}
    file.write_text(json.dumps(head | body, indent=2) + "\n")
