"""Two sites of three masters in network namespaces, and the steps that several features and actions share."""
import contextlib
import dataclasses
import functools
import http.client
import pathlib
import random
import unittest
from collections.abc import Iterator, Sequence
from typing import Any, TypeVar

import yaml

import advice
from cluster import LOGSHIP, eventually, exchange
from connections import Connections
from hosts import NETWORKS, ROUTER
from lan_machines import Lan, LanMachine
from machines import join_lines, tls_of
from site_machines import follow, follower_tokens

Document = dict[str, Any]
F = TypeVar("F", bound="Feature")
# Release 0.3.0 takes these settings as files.
FILE_OPTIONS = {"authentication-config": "authentication-config", "audit-policy": "audit-policy-file"}
cached_tls = functools.cache(tls_of)


class Host(LanMachine):
    """Each host sees its own directory `local` at the same path, so equal options do not mean shared files."""

    def __init__(self, installation: "Installation", name: str, network: str) -> None:
        lan = installation.lan
        lan.hosts.add(name, network)
        super().__init__(lan, name)
        lan.all.append(self)
        self.connections = Connections()
        installation.test.addCleanup(self.connections.close)
        self.program, self.local = installation.program, self.config.parent / "local"
        self.local.mkdir(parents=True)
        self.prefix += ["unshare", "--mount", "sh", "-ec", 'mount -n --bind "$0" "$1"; shift; exec "$@"',
                        str(self.local), str(installation.local)]

    def tls(self) -> Any:
        return cached_tls(self.kubeconfig.read_text(), self.scratch)

    def call(self, method: str, path: str, body: Any = None, tls: Any = None, token: str | None = None) -> Any:
        """Reuses connections for the administrator's reads, because the checks poll."""
        if tls or token or method != "GET":
            return super().call(method, path, body, tls or self.tls(), token)
        tls = self.tls()
        connect = functools.partial(http.client.HTTPSConnection, self.address, 6443, context=tls, timeout=30)
        with self.connections.borrow(tls, connect) as connection:
            return exchange(connection, method, path)

    def put(self, collection: str, name: str, **fields: Any) -> int:
        """Creates or patches an object, also during an election, and returns its revision."""
        def attempt() -> int:
            status, stored = self.call("PATCH", f"{collection}/{name}", fields)
            if status == 404:
                status, stored = self.call("POST", collection, {"metadata": {"name": name}, **fields})
            assert status in (200, 201), stored
            return int(stored["metadata"]["resourceVersion"])
        return eventually(attempt, every=0.2)

    def ask(self, *words: object) -> str:
        """Runs a command against this master instead of the floating address."""
        return self.admin(*words, "--server", f"https://{self.address}:6443").stdout

    def revision(self) -> int:
        return int(eventually(lambda: self.get("/api/v1/namespaces"))["metadata"]["resourceVersion"])

    def lose_disk(self) -> None:
        super().lose_disk()
        self.local.mkdir(parents=True)


@dataclasses.dataclass
class Site:
    name: str
    masters: list[Host]
    floating_address: str
    has_address: bool = False  # A site can be given its address only while it leads.


class Feature:
    """One feature of the cluster. A subclass overrides the methods that it needs."""

    def __init__(self, installation: "Installation") -> None:
        self.installation = installation

    def settings(self) -> Document:
        """Returns the cluster settings that the feature needs now."""
        return {}

    def set_up(self) -> None:
        """Turns the feature on in the running cluster."""

    def before_action(self) -> None:
        """Gives the feature work that overlaps with the next action."""

    def check(self) -> None:
        """Fails unless the feature works. The checks of all features run at the same time, after every action."""

    def check_at_rest(self) -> None:
        """Checks what takes too long to wait for after every action. It runs before the first and after the last."""


class Installation:
    def __init__(self, test: unittest.TestCase, seed: int, program: str, features: Sequence[type[Feature]]) -> None:
        self.test, self.chance, self.program, self.step = test, random.Random(seed), program, 0
        self.has_settings = program == LOGSHIP
        self.lan = Lan(test)
        self.dir: pathlib.Path = self.lan.dir
        self.local = self.dir / "local"
        self.local.mkdir()
        self.own_address = self.lan.hosts.addresses["client"]
        # The router's namespace also holds the switches, whose packets must not pass through its firewall.
        self.lan.hosts.run(ROUTER, "sysctl", "-qew", "net.bridge.bridge-nf-call-iptables=0")
        self.leading, self.following = self.sites = [
            Site(name, [Host(self, f"{name}{k}", network) for k in (1, 2, 3)], f"{NETWORKS[network][0]}100")
            for name, network in (("east", "near"), ("west", "far"))]
        self.masters = self.leading.masters + self.following.masters
        self.features = [feature(self) for feature in features]

    def __getitem__(self, kind: type[F]) -> F:
        return next(feature for feature in self.features if isinstance(feature, kind))

    @property
    def voter(self) -> Host:
        """A master of the leading site, which changes with every action."""
        return self.leading.masters[self.step % len(self.leading.masters)]

    @property
    def follower(self) -> Host:
        return self.following.masters[self.step % len(self.following.masters)]

    def settings(self) -> Document:
        return {key: value for feature in self.features for key, value in feature.settings().items()}

    def settings_file(self) -> pathlib.Path:
        file = self.dir / "settings.yaml"
        file.write_text(yaml.safe_dump(self.settings()))
        return file

    def master_options(self, master: Host) -> list[str]:
        """Returns the settings as options if the program needs that, and puts their files on the machine."""
        options = []
        for key, value in ({} if self.has_settings else self.settings()).items():
            if key in FILE_OPTIONS:
                (master.local / key).write_text(yaml.safe_dump(value))
                key, value = FILE_OPTIONS[key], self.local / key
            options.append(f"--master-arg=--{key}={value}")
        return options

    def create(self) -> None:
        options = ["--settings", self.settings_file()] if self.has_settings else self.master_options(self.voter)
        self.create_leading_site("--api-address", self.leading.floating_address, *options)
        self.leading.has_address = True
        self.add_followers(self.following.masters, "--leading-site", self.leading.name)
        for feature in self.features:
            feature.set_up()

    def create_leading_site(self, *options: object) -> str:
        """Runs `logship init` and the joins that it prints, and returns its output."""
        printed = self.voter.set_up("init", "--no-node", "--masters", len(self.leading.masters), *options).stdout
        tokens = [token for token in join_lines(printed) if token.startswith("master.")]
        for master, token in zip((m for m in self.leading.masters if m is not self.voter), tokens, strict=True):
            self.add_voter(master, token)
        return printed

    def add_voter(self, master: Host, token: str) -> None:
        master.set_up("join", token, "--no-node", *self.master_options(master))

    def add_followers(self, masters: Sequence[Host], *options: str) -> None:
        for master, token in zip(masters, follower_tokens(self.voter, len(masters)), strict=True):
            follow(master, token, self.following.name, *options, *self.master_options(master))

    def leader(self) -> Host:
        return eventually(lambda: [m for m in self.leading.masters if m.get("/logship/status")["role"] == "leader"])[0]

    def await_followers(self) -> int:
        """Waits until every follower has the current revision, and returns it."""
        revision = self.voter.revision()
        eventually(lambda: all(master.revision() >= revision for master in self.following.masters))
        return revision

    def firewall(self, rules: str) -> None:
        self.lan.hosts.run(ROUTER, "nft", "-f", "-", stdin=rules)

    @contextlib.contextmanager
    def sites_cut_apart(self) -> Iterator[None]:
        """Only the masters of the two sites lose each other. Both still reach everything else."""
        ends = ", ".join([*(m.address for m in self.masters), *(site.floating_address for site in self.sites)])
        self.firewall("add table ip cut; add chain ip cut line { type filter hook forward priority 0; }\n"
                      f"add rule ip cut line ip saddr {{ {ends} }} ip daddr {{ {ends} }} drop\n")
        yield
        self.firewall("delete table ip cut\n")


def await_problem(about: str, *masters: Host) -> None:
    """Waits until `logship status` fails on each of these machines, and names a problem that contains `about`."""
    def reports(master: Host) -> bool:
        done = advice.status(master)
        problems = [line for line in done.stdout.splitlines() if line.startswith("- ") and about in line]
        assert problems, f"{master.name} names no problem with '{about}':\n{done.stdout}{done.stderr}"
        return done.returncode == 1 and "All is well" not in done.stdout
    for master in masters:
        eventually(lambda: reports(master), every=0.5)
