#!/usr/bin/env python3
"""Lists the kinds and fields of a Kubernetes version that the schema tables lack.

usage: api_gaps.py DIRECTORY... [--rows types|protobuf] [--beta KIND...]

Each DIRECTORY is a checkout of a repository with API types, such as kubernetes/api or kubernetes/metrics. Its stable
versions are compared, protobuf numbers included. The exit status is 1 if something is missing that api_omissions.tsv
does not explain."""
import argparse
import dataclasses
import pathlib
import re
import sys
from collections.abc import Iterator

SCHEMA = pathlib.Path(__file__).resolve().parent.parent / "src/proto/schema"
STRUCT = re.compile(r"^type (\w+) struct \{\n((?:.*\n)*?)\}", re.MULTILINE)
ALIAS = re.compile(r"^type (\w+) (?!struct\b|interface\b)(\S+)$", re.MULTILINE)
FIELD = re.compile(r"((?:^\s*//.*\n)*)^\t(?:\w+ +)?([^\s/]\S*) +`(.*)`", re.MULTILINE)
IMPORT = re.compile(r'^\s*(?:import )?(\w+ )?"(k8s\.io/[^"]+)"', re.MULTILINE)
# Each Go type has its name in types.tsv and in protobuf.tsv.
SCALARS = {
    "string": ("string", "string"), "bool": ("boolean", "bool"), "int32": ("integer:int32", "int32"),
    "int64": ("integer:int64", "int64"), "float64": ("number:double", "double"), "[]byte": ("string:byte", "bytes"),
    "apis.meta.v1.Duration": ("string", "apis.meta.v1.Duration"),
}
STRINGS = ("types.", "core.v1.ResourceName")  # These are strings, although they are declared in another package.


@dataclasses.dataclass(frozen=True)
class Field:
    name: str  # It is empty if the fields of the type are embedded.
    go_type: str
    tags: dict[str, str]
    markers: str

    def marked(self, name: str) -> list[str]:
        return re.findall(rf"// \+{name}(?:=(\S+))?\s*$", self.markers, re.MULTILINE)

    @property
    def number(self) -> str:
        return (self.tags.get("protobuf", "").split(",") + [""])[1]


@dataclasses.dataclass
class Api:
    structs: dict[str, list[Field]] = dataclasses.field(default_factory=dict)
    aliases: dict[str, str] = dataclasses.field(default_factory=dict)
    kinds: list[str] = dataclasses.field(default_factory=list)

    def read_package(self, folder: pathlib.Path) -> None:
        group = re.search(r'GroupName\s*=\s*"([^".]*)', (folder / "register.go").read_text(encoding="utf-8"))
        package = f"{group[1] or 'core'}.{folder.name}" if group else folder.name
        for file in sorted(folder.glob("*types*.go")):
            text = file.read_text(encoding="utf-8")
            imports = {(alias.strip() or path.split("/")[-1]): package_name(path)
                       for alias, path in IMPORT.findall(text)}
            for name, go_type in ALIAS.findall(text):
                self.aliases[f"{package}.{name}"] = qualify(go_type, package, imports)
            for match in STRUCT.finditer(text):
                self.structs[f"{package}.{match[1]}"] = list(read_fields(match[2], package, imports))
                if "// +genclient\n" in text[text.rfind("\n}", 0, match.start()) + 1:match.start()]:
                    self.kinds.append(f"{package}.{match[1]}")

    def fields(self, name: str) -> Iterator[tuple[Field, bool]]:
        """Yields the fields that JSON has, and whether each belongs to an embedded type."""
        for field in self.structs.get(name, []):
            if field.name:
                yield field, False
            elif field.go_type == "apis.meta.v1.TypeMeta":
                for each in "apiVersion", "kind":
                    yield Field(each, "string", {"json": ",omitempty"}, ""), False
            else:
                yield from ((inner, True) for inner, _ in self.fields(field.go_type))

    def resolve(self, go_type: str) -> tuple[str, str]:
        """Returns the shape, which is "[]", "map" or empty, and the type of the elements."""
        go_type = go_type.lstrip("*")
        if go_type in self.aliases:
            return self.resolve(self.aliases[go_type])
        if go_type.startswith(STRINGS):
            return "", "string"
        if container := re.fullmatch(r"(\[\]|map)(?:\[[^]]+\])?(?!byte)(.+)", go_type):
            shape, element = self.resolve(container[2])
            return container[1], shape + element
        return "", go_type


def package_name(path: str) -> str:
    """k8s.io/api/core/v1 is core.v1, and k8s.io/apimachinery/pkg/apis/meta/v1 is apis.meta.v1."""
    return re.sub(r"^k8s\.io/(api|apimachinery/pkg)/", "", path).replace("/", ".")


def qualify(go_type: str, package: str, imports: dict[str, str]) -> str:
    def one(match: re.Match[str]) -> str:
        return f"{imports.get(match[1], match[1]) if match[1] else package}.{match[2]}"
    return re.sub(r"\b(?:(\w+)\.)?([A-Z]\w*)", one, go_type)


def read_fields(body: str, package: str, imports: dict[str, str]) -> Iterator[Field]:
    for markers, go_type, text in FIELD.findall(body):
        tags = dict(re.findall(r'(\w+):"([^"]*)"', text))
        name = tags.get("json", "-").split(",")[0]
        if name != "-":
            yield Field(name, qualify(go_type, package, imports), tags, markers)


def read_table(name: str) -> list[list[str]]:
    return [line.split("\t") for line in (SCHEMA / name).read_text(encoding="utf-8").splitlines()[1:] if line]


def served_kinds() -> set[str]:
    served = set()
    for group, versions, kind, *_ in read_table("kinds.tsv"):
        for other, _, version in (each.rpartition("/") for each in versions.split(",")):
            served.add(f"{(other or group).split('.')[0] or 'core'}.{version}.{kind}")
    return served | {f"{group.split('.')[0]}.{version}.{kind}"
                     for _, _, group, version, kind, *_ in read_table("subresources.tsv")}


@dataclasses.dataclass(frozen=True)
class Gap:
    type: str
    field: Field
    embedded: bool
    below_gap: bool  # The type is reached only through a missing kind or field.


def find_gaps(api: Api, kinds: list[str], omitted: set[str]) -> Iterator[Gap]:
    """Walks their types and ours side by side, because a few have been renamed since we added them."""
    known = {(row[0], row[1]): row[2] for row in read_table("types.tsv")}
    served = served_kinds()
    todo = [(kind, kind, kind not in served) for kind in reversed(kinds)]
    seen = set()
    while todo:
        theirs, ours, below_gap = todo.pop()
        if ours in seen:
            continue
        seen.add(ours)
        for field, embedded in api.fields(theirs):
            inner, our_inner = api.resolve(field.go_type)[1], known.get((ours, field.name))
            if our_inner:
                todo.append((inner, re.sub(r"\[\]|map<|>", "", our_inner), below_gap))
            elif not omitted & {f"{ours}.{field.name}", *field.marked("featureGate")}:
                yield Gap(ours, field, embedded, below_gap)
                todo.append((inner, inner, True))


def wrong_numbers(api: Api) -> Iterator[str]:
    for package, message, name, number, *_ in read_table("protobuf.tsv"):
        for field in api.structs.get(f"{package}.{message}", []):
            if field.name == name and field.number not in ("", number):
                yield f"number\t{package}.{message}.{name}\t{number} here, {field.number} there"


def types_row(api: Api, gap: Gap) -> list[str]:
    field = gap.field
    shape, element = api.resolve(field.go_type)
    element = SCALARS.get(element, (element,))[0]
    omitted_if_empty = "omitempty" in field.tags["json"] or "omitzero" in field.tags["json"]
    required = bool(field.marked("required")) or not (omitted_if_empty or field.marked("optional"))
    is_struct = not shape and not field.go_type.startswith("*") and "." in element
    always_present = not required and (is_struct or not omitted_if_empty)
    return [gap.type, field.name, f"map<{element}>" if shape == "map" else shape + element, "y" * required,
            field.tags.get("patchStrategy", ""), field.tags.get("patchMergeKey", ""), "".join(field.marked("listType")),
            ",".join(field.marked("listMapKey")), "y" * always_present]


def protobuf_row(api: Api, gap: Gap) -> list[str]:
    package, _, message = gap.type.rpartition(".")
    shape, element = api.resolve(gap.field.go_type)
    is_scalar = element in SCALARS and "." not in element
    element = SCALARS.get(element, ("", element))[1].removeprefix(package + ".")
    return [package, message, gap.field.name, gap.field.number, {"": "optional", "[]": "repeated", "map": ""}[shape],
            f"map<string, {element}>" if shape == "map" else element,
            "y" * (is_scalar and gap.field.go_type.startswith("*"))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     usage=argparse.SUPPRESS)
    parser.add_argument("directories", nargs="+", type=pathlib.Path, metavar="DIRECTORY")
    parser.add_argument("--rows", choices=("types", "protobuf"), help="print the missing rows of this table instead")
    parser.add_argument("--beta", nargs="+", default=[], metavar="KIND",
                        help="also compare these kinds, such as certificates.v1beta1.ClusterTrustBundle")
    options = parser.parse_args()
    api = Api()
    for directory in options.directories:
        count = len(api.kinds)
        for file in sorted(directory.rglob("v[0-9]*/register.go")):
            api.read_package(file.parent)
        if len(api.kinds) == count:
            parser.error(f"{directory} defines no kinds; name a checkout of kubernetes/api")
    served, omitted = served_kinds(), {row[0] for row in read_table("api_omissions.tsv")}
    kinds = [kind for kind in api.kinds if kind not in omitted
             and (re.fullmatch(r"v\d+", kind.split(".")[1]) or kind in options.beta)]
    gaps = list(find_gaps(api, kinds, omitted))
    if options.rows == "types":
        lines = ["\t".join(types_row(api, gap)) for gap in gaps]
    elif options.rows:
        lines = ["\t".join(protobuf_row(api, gap)) for gap in gaps if gap.field.number and not gap.embedded]
    else:
        lines = [f"kind\t{kind}" for kind in kinds if kind not in served]
        lines += [f"field\t{gap.type}.{gap.field.name}\t{','.join(gap.field.marked('featureGate'))}".rstrip()
                  for gap in gaps if not gap.below_gap]
        lines += wrong_numbers(api)
    print("\n".join(lines) or f"Nothing is missing from {len(kinds)} kinds, except what api_omissions.tsv lists.")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
