"""Tests two sites of three masters each in network namespaces, with 50 ms of delay in each direction between them:
switches under load, a promotion after the loss of a site, and followers at 1,000 writes a second. It prints the figures
of the manual."""
import http.client
import json
import os
import re
import select
import signal
import socket
import statistics
import subprocess
import threading
import time
import unittest

from advice import run, until_well
from cluster import config_map, eventually
from hosts import ROUTER, die_with_parent, inside
from lan_machines import Lan, responder
from site_machines import (CONFIG_MAPS, SiteWriters, add_site, await_equal_digests, create_leading_site,
                           names_at, run_pod)

DELAY_MS, SWITCHES = 50, 10
RATE, RATE_CONNECTIONS, RATE_SECONDS = 1000, 60, 20


def show(done):
    print(f"$ logship {' '.join(done.args[done.args.index('--') + 2:]).split(' --kubeconfig')[0]}\n{done.stdout}")
    return done.stdout


def percentiles(seconds):
    cuts = statistics.quantiles(seconds, n=100)
    return f"median {cuts[49] * 1000:.1f} ms, p99 {cuts[98] * 1000:.1f} ms, longest {max(seconds) * 1000:.0f} ms"


class Sites(unittest.TestCase):
    def setUp(self):
        self.lan = Lan(self)
        self.lan.hosts.add("far-client", "far")
        self.east = [self.lan.add(f"east{k}") for k in (1, 2, 3)]
        self.west = [self.lan.add(f"west{k}", "far") for k in (1, 2, 3)]

    def background(self, *command):
        process = subprocess.Popen(self.lan.hosts.command(ROUTER, command), stdin=subprocess.PIPE,
                                   stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
        self.addCleanup(lambda: (process.kill(), process.communicate()))

    def delay_the_line(self):
        """Passes the router's link to the far network through wirefilter, because not every kernel has netem."""
        def ip(*words):
            self.lan.hosts.run(ROUTER, "ip", *words)
        ip("link", "add", "line", "up", "type", "bridge")
        ip("link", "set", "far-port", "master", "line")
        for tap, bridge in ("line-near", "line"), ("line-far", "far-lan"):
            ip("tuntap", "add", tap, "mode", "tap")
            ip("link", "set", tap, "master", bridge, "up")
        hub = self.lan.dir / "hub"
        self.background("vde_switch", "--hub", "--tap", "line-near", "--sock", hub)
        eventually((hub / "ctl").exists)
        self.background("wirefilter", "-v", f"{hub}:tap://line-far", "-d", DELAY_MS)

        def round_trip():
            began = time.monotonic()
            with self.assertRaises(ConnectionRefusedError):
                http.client.HTTPConnection(self.west[0].address, 1, timeout=1).connect()
            return time.monotonic() - began
        eventually(round_trip)
        measured = statistics.median(round_trip() for _ in range(5))
        print(f"\na round trip between the sites takes {measured * 1000:.0f} ms")
        self.assertGreaterEqual(measured, 2 * DELAY_MS / 1000)

    def connect_the_line(self, connected):
        self.lan.hosts.run(ROUTER, "ip", "link", "set", "line-far", "up" if connected else "down")

    def create_sites(self):
        self.delay_the_line()
        create_leading_site(self.east)
        for name, network in ("east-node", "near"), ("west-node", "far"):
            self.lan.add(name, network).set_up("join", self.east[0].token())
        add_site(self.east[0], self.west, "west", "--leading-site", "east")
        print(until_well(self.east[0]))

    def start_writers(self, machines, host, prefix):
        with inside(self.lan.hosts.namespace(host)):
            writers = SiteWriters(machines, count=12, prefix=prefix)
        self.addCleanup(writers.stop)
        writers.await_writes()
        return writers

    def test_ten_switches_under_load(self):
        self.create_sites()
        writers, gaps = self.start_writers(self.east + self.west, "client", "w"), []
        for number in range(SWITCHES):
            name, site = ("east", self.east) if number % 2 else ("west", self.west)
            began = time.monotonic()
            printed = site[0].admin("switch", "--to", name)
            writers.await_writes(200)
            gaps.append(writers.longest_gap(began))
            print(printed.stdout.splitlines()[0], f"Writes stopped for {gaps[-1]:.2f} s.", flush=True)
            until_well(site[1])
        show(printed)
        writers.stop()
        await_equal_digests(self.east + self.west)
        for machine in self.east + self.west:
            self.assertEqual(writers.lost_at(machine), set())
        changes = self.east[0].admin("log", "--kind", "nodes", "-o", "json").stdout
        self.assertNotIn("NodeStatusUnknown", changes)
        print(f"{SWITCHES} switches lost none of {len(writers.acknowledged)} acknowledged writes. Writes stopped for "
              f"a median of {statistics.median(gaps):.1f} s, and at most {max(gaps):.1f} s.")

    def test_a_dead_site(self):
        self.create_sites()
        old = self.start_writers(self.east, "client", "east")
        old.await_writes(200)
        self.connect_the_line(False)  # The line fails first, so the old site acknowledges changes that are then lost.
        died = time.monotonic()
        old.await_writes(50)
        for machine in self.east:
            machine.kill()
        old.stop()
        printed = show(self.west[0].admin("promote", "--yes"))
        with inside(self.lan.hosts.namespace("far-client")):
            self.assertEqual(self.west[1].call("POST", CONFIG_MAPS, config_map("first"))[0], 201)
            print(f"the first write succeeded {time.monotonic() - died:.1f} s after the line was cut")
            missing = old.lost_at(self.west[2])
            run_pod(self.west[0], "first", nodeName="west-node")
            print(f"a new pod ran on the surviving node after {time.monotonic() - died:.1f} s")
        fork = int(re.search(r"Changes after revision (\d+)", printed)[1])
        self.assertEqual(missing, {name for name, (revision, _) in old.acknowledged.items() if revision > fork})
        self.assertGreater(len(missing), 40)
        show(self.west[0].admin("status", check=False))

        self.connect_the_line(True)
        for machine in self.east:
            machine.start("master")
        await_equal_digests(self.east + self.west)
        lines = eventually(lambda: self.west[0].admin("log", "--lost", "--kind", "configmaps", "-o", "json").stdout)
        lost = {event["name"]: event for event in map(json.loads, lines.splitlines())}
        self.assertLessEqual(missing, set(lost))
        self.assertFalse(set(lost) & set(names_at(self.west[0])))
        for name in missing:
            self.assertEqual((lost[name]["revision"], lost[name]["who"]),
                             (old.acknowledged[name][0], "kubernetes-admin"))
        print(f"{len(missing)} acknowledged writes were lost, and are all among the {len(lost)} that are listed")
        done = self.west[0].admin("log", "--lost")
        print(*done.stdout.splitlines()[:4], done.stderr, lines.splitlines()[0], sep="\n")
        show(self.east[0].admin("switch"))
        print(until_well(self.east[0]))

    def write_at_the_rate(self, prefix):
        """Returns the time at which each write was acknowledged, and prints how long the writes took. Threads with
        http.client would need a whole CPU for this rate."""
        tls, acknowledged, durations, waiting, count = self.east[0].tls(), {}, [], {}, 0
        addresses = [self.east[k % 3].address for k in range(RATE_CONNECTIONS)]
        idle = [tls.wrap_socket(socket.create_connection((a, 6443)), server_hostname=a) for a in addresses]
        began = time.monotonic()
        while len(acknowledged) < RATE * RATE_SECONDS:
            while idle and count < min(RATE * RATE_SECONDS, (time.monotonic() - began) * RATE):
                name, connection, count = f"{prefix}-{count}", idle.pop(0), count + 1
                body = json.dumps(config_map(name, k=os.urandom(256).hex()))
                connection.sendall(f"POST {CONFIG_MAPS} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"
                                   f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
                waiting[connection] = name, time.monotonic()
            for connection in select.select(list(waiting), [], [], 1 / RATE)[0]:
                response = connection.recv(16384)
                self.assertRegex(response, rb"(?s)^HTTP/1.1 201 .*}\s*$")
                name, sent = waiting.pop(connection)
                acknowledged[name] = time.monotonic()
                durations.append(acknowledged[name] - sent)
                idle.append(connection)
        print(f"{prefix}: {count / (time.monotonic() - began):.0f} writes a second, {percentiles(durations)}")
        self.assertLess(min(durations), 2 * DELAY_MS / 1000, "every write waited for the other site")
        for connection in idle:
            connection.close()
        return acknowledged

    def watch_in_the_west(self, seen):
        """Starts a thread that records when a watch at a follower shows each of the next writes."""
        revision = self.east[0].get(f"{CONFIG_MAPS}?limit=1")["metadata"]["resourceVersion"]
        with inside(self.lan.hosts.namespace("far-client")):
            connection = http.client.HTTPSConnection(self.west[0].address, 6443, context=self.west[0].tls(), timeout=30)
            connection.request("GET", f"{CONFIG_MAPS}?watch=true&resourceVersion={revision}")
        response = connection.getresponse()

        def watch():
            while len(seen) < RATE * RATE_SECONDS:
                line = response.readline()
                assert line, "the watch has ended"
                for name in re.findall(rb'"name":"(three-followers-\d+)"', line):
                    seen[name.decode()] = time.monotonic()
            connection.close()
        thread = threading.Thread(target=watch)
        thread.start()
        return thread

    def test_the_lag_and_the_cost_of_followers(self):
        self.delay_the_line()
        create_leading_site(self.east)
        self.write_at_the_rate("no-followers")
        add_site(self.east[0], self.west, "west")
        until_well(self.east[0])
        seen = {}
        watcher = self.watch_in_the_west(seen)
        acknowledged = self.write_at_the_rate("three-followers")
        watcher.join()
        self.assertEqual(set(seen), set(acknowledged))
        print("lag:", percentiles([seen[name] - at for name, at in acknowledged.items()]))
        for machine in self.west:
            os.kill(machine.pid("master"), signal.SIGSTOP)
        self.write_at_the_rate("hung-followers")
        began = time.monotonic()
        for machine in self.west:
            os.kill(machine.pid("master"), signal.SIGCONT)
        revision = int(self.east[0].get("/logship/digest")["revision"])
        eventually(lambda: all(int(machine.get("/logship/digest")["revision"]) >= revision for machine in self.west))
        print(f"the followers caught up with {RATE * RATE_SECONDS} writes in {time.monotonic() - began:.1f} s")
        await_equal_digests(self.east + self.west)

    def test_addresses_backups_keys_and_dropped_history(self):
        (a, *_), (b, *_) = self.east, self.west
        create_leading_site([a], "--api-address", "192.0.2.100", "--master-arg=--keyframe-entries=50",
                            "--master-arg=--keep-past=1Mi")
        location, passphrase = self.lan.dir / "backups", self.lan.dir / "passphrase"
        location.mkdir()
        passphrase.write_text("a long enough passphrase")
        source = "--from", location, "--passphrase-file", passphrase
        a.admin("backup", "schedule", "--to", *source[1:], "--log-interval", "100ms")
        a.call("POST", CONFIG_MAPS, config_map("noise"))

        def make_noise():
            for _ in range(100):
                a.call("PATCH", f"{CONFIG_MAPS}/noise", {"data": {"k": os.urandom(16384).hex()}})
            return "NotKept" in a.admin("log", "--kind", "namespaces", "-o", "json").stdout
        eventually(make_noise, 120)
        add_site(a, [b], "west", "--leading-site", "east")
        await_equal_digests([a, b])
        for verb in ("rotate", "retire"):
            a.admin("keys", verb, "ca")
        eventually(lambda: (b.config / "ca.crt").read_text(), equals=(a.config / "ca.crt").read_text())
        show(b.admin("switch"))
        eventually(lambda: not a.has("192.0.2.100"))
        b.admin("address", "set", "198.51.100.100")
        eventually(lambda: responder("198.51.100.100", b.tls()))
        run(b, ["kubectl", "create", "configmap", "after-the-switch"])
        print(until_well(b), until_well(a))

        def write_and_fetch(machine, name):
            revision = machine.call("POST", CONFIG_MAPS, config_map(name))[1]["metadata"]["resourceVersion"]

            def fetch():
                fetched = self.lan.dir / f"fetched-{time.monotonic_ns()}"
                a.run("backup", "fetch", *source, "--at", revision, "--to", fetched)
                return json.loads((fetched / "backup").read_text())["revision"]
            eventually(fetch, equals=int(revision))
        a.kill()
        write_and_fetch(b, "lost")
        b.kill()
        a.start("master")
        eventually(lambda: a.admin("promote", "--yes"))
        eventually(lambda: responder("192.0.2.100", a.tls()))
        write_and_fetch(a, "after-the-promotion")
        show(a.run("backup", "verify", *source))
