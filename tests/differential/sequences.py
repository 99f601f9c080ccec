"""Makes random sequences of writes to one object by several field managers, from given manifests. Pure."""
import copy
import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from data import Json

APPLIERS = "helm", "argocd", "operator"
UPDATERS = "editor", "controller", "helm"
SCALABLE = "Deployment", "ReplicaSet", "ReplicationController", "StatefulSet"
STATUSES = {
    "Deployment": {"observedGeneration": 1, "conditions": [{"type": "A", "status": "True"},
                                                           {"type": "B", "status": "False"}]},
    "StatefulSet": {"observedGeneration": 1, "conditions": [{"type": "A", "status": "True", "reason": "Because"}]},
    "Ingress": {"loadBalancer": {"ingress": [{"hostname": "a.example"}, {"hostname": "b.example"}]}},
    "PodDisruptionBudget": {"observedGeneration": 1, "currentHealthy": 1, "expectedPods": 2}}
# An edit leaves these fields alone. Without them an element has no identity, or the object is another one.
IDENTITY = ("apiVersion", "kind", "name", "namespace", "containerPort", "port", "mountPath", "type", "status",
            "topologyKey")
Path = tuple[str | int, ...]


@dataclass(frozen=True)
class Write:
    verb: str  # apply, update, merge or strategic
    manager: str
    body: Json
    subresource: str = ""
    force: bool = False


def walk(value: Json, path: Path = ()) -> Iterator[tuple[Path, Json]]:
    """Yields everything below the value, with its path."""
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, member in members:
        yield (*path, key), member
        yield from walk(member, (*path, key))


def at(value: Json, path: Path) -> Json:
    for key in path:
        value = value[key]
    return value


def shape(path: Path) -> Path:
    return tuple(0 if isinstance(key, int) else key for key in path)


class Generator:
    """`relatives` are manifests of the same kind. The first is the one that the sequence begins with."""

    def __init__(self, chance: random.Random, relatives: Sequence[Json]) -> None:
        self.chance, self.relatives, self.base = chance, relatives, relatives[0]

    def place(self, manifest: Json, suits: Callable[[Json], bool] = lambda value: True) -> Path | None:
        """Chooses a value to edit. One near the top is more likely than each of the many deep ones."""
        paths = [path for path, value in walk(manifest)
                 if path[-1] not in IDENTITY and path != ("metadata",) and suits(value)]
        return self.chance.choices(paths, [1 / len(path) + 0.2 for path in paths])[0] if paths else None

    def drop(self, manifest: Json) -> None:
        if path := self.place(manifest):
            del at(manifest, path[:-1])[path[-1]]

    def empty(self, manifest: Json) -> None:
        path = self.place(manifest, lambda value: isinstance(value, (dict, list)))
        if path and isinstance(path[-1], str):
            at(manifest, path[:-1])[path[-1]] = self.chance.choice([None, type(at(manifest, path))()])

    def shuffle(self, manifest: Json) -> None:
        if path := self.place(manifest, lambda value: isinstance(value, list) and len(value) > 1):
            self.chance.shuffle(at(manifest, path))

    def change(self, manifest: Json) -> None:
        if path := self.place(manifest, lambda value: isinstance(value, (str, int))):
            old = at(manifest, path)
            new = not old if isinstance(old, bool) else old + 1 if isinstance(old, int) else old + "1"
            at(manifest, path[:-1])[path[-1]] = new

    def borrow(self, manifest: Json) -> None:
        """Takes a field or an element from another manifest, to a place of the same type."""
        donor = self.chance.choice(self.relatives)
        source = self.place(donor)
        if not source:
            return
        places = [value for path, value in [((), manifest), *walk(manifest)]
                  if shape(path) == shape(source[:-1]) and isinstance(value, type(at(donor, source[:-1])))]
        if places:
            place, value = self.chance.choice(places), copy.deepcopy(at(donor, source))
            if isinstance(place, list):
                place.insert(self.chance.randint(0, len(place)), value)
            else:
                place[source[-1]] = value

    def replace(self, manifest: Json) -> None:
        """Gives an element the contents of another manifest's and keeps its name, as for another type of volume."""
        path = self.place(manifest, lambda value: isinstance(value, dict) and "name" in value)
        if not path:
            return
        others = [value for other, value in walk(self.chance.choice(self.relatives))
                  if shape(other) == shape(path) and isinstance(value, dict)]
        if others:
            name = at(manifest, path)["name"]
            at(manifest, path[:-1])[path[-1]] = {**copy.deepcopy(self.chance.choice(others)), "name": name}

    def edited(self, manifest: Json) -> Json:
        manifest = copy.deepcopy(manifest)
        edits = self.drop, self.empty, self.shuffle, self.change, self.borrow, self.replace
        for edit in self.chance.choices(edits, [4, 1, 2, 2, 4, 2], k=self.chance.randint(0, 4)):
            edit(manifest)
        return manifest

    def part(self, value: Json, share: float = 0.6) -> Json:
        """Keeps some of the members at each level, as a manager does that cares for a few fields."""
        if isinstance(value, list):
            return [self.part(item) for item in value if self.chance.random() < share]
        if not isinstance(value, dict):
            return value
        return {key: self.part(member) for key, member in value.items()
                if key in (*IDENTITY, "metadata", "spec") or self.chance.random() < share}

    def scale(self) -> Write:
        """The number is rarely the present one, because Kubernetes then records a manager twice."""
        spec = {"replicas": self.chance.randint(5, 1000)} if self.chance.random() < 0.9 else {}
        body = {"apiVersion": "autoscaling/v1", "kind": "Scale", "spec": spec}
        verb = self.chance.choice(["apply", "update", "merge"])
        return Write(verb, self.chance.choice(["autoscaler", "helm"]), body, "scale", self.chance.random() < 0.5)

    def status(self) -> Write:
        body = {**self.part(self.edited(self.base)), "status": self.part(STATUSES[self.base["kind"]], 0.8)}
        return Write(self.chance.choice(["apply", "apply", "merge"]), self.chance.choice(APPLIERS), body,
                     self.chance.choice(["status", "status", ""]), self.chance.random() < 0.5)

    def upgrade(self, manifest: Json) -> Json:
        """Returns the same object as another release of its chart has it, if there is one, with some edits."""
        releases = [other for other in self.relatives if other["metadata"]["name"] == self.base["metadata"]["name"]]
        return self.edited(self.chance.choice([manifest, self.chance.choice(releases)]))

    def next_write(self, manifest: Json) -> Write:
        roll, force = self.chance.random(), self.chance.random() < 0.5
        if roll < 0.15 and self.base["kind"] in SCALABLE:
            return self.scale()
        if 0.15 <= roll < 0.25 and self.base["kind"] in STATUSES:
            return self.status()
        if roll < 0.6:
            return Write("apply", APPLIERS[0], self.upgrade(manifest), force=force)
        if roll < 0.8:
            return Write("apply", self.chance.choice(APPLIERS), self.part(self.upgrade(manifest)), force=force)
        verb = self.chance.choice(["update", "merge", "strategic"])
        body = self.upgrade(manifest)
        return Write(verb, self.chance.choice(UPDATERS), body if verb == "update" else self.part(body))

    def writes(self) -> list[Write]:
        first = Write(self.chance.choice(["apply", "apply", "apply", "create"]), APPLIERS[0], self.base)
        return [first, *(self.next_write(self.base) for _ in range(self.chance.randint(3, 7)))]


def generate(manifests: Sequence[Json], seed: int) -> list[Write]:
    chance = random.Random(seed)
    # Large manifests have more ways to go wrong, but each kind gets its turn.
    base = chance.choices(manifests, [min(len(str(manifest)), 3000) for manifest in manifests])[0]
    relatives = [other for other in manifests if all(other[key] == base[key] for key in ("apiVersion", "kind"))]
    return Generator(chance, [base, *relatives]).writes()
