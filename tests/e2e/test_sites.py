"""Followers at other sites, switches and promotions. The simulation has the races, and the suite system/sites
has real distances."""
import base64
import http.client
import json
import os
import shutil
import signal
import time
import unittest

from advice import advised, run, until_well
from cluster import config_map, eventually
from damage import content, history_files
from machines import Machines, tls_of
from site_machines import (CONFIG_MAPS, SiteWriters, add_site, await_equal_digests, create_leading_site, follow,
                           follower_tokens, names_at, run_pod)

PODS = "/api/v1/namespaces/default/pods"
SECRETS = "/api/v1/namespaces/default/secrets"
SITES_SECRET = "/api/v1/namespaces/kube-system/secrets/logship-sites"


def secret(name, value):
    return {"metadata": {"name": name}, "data": {"k": base64.b64encode(value.encode()).decode()}}


def response_of(machine, path):
    tls = tls_of(machine.kubeconfig.read_text(), machine.scratch)
    connection = http.client.HTTPSConnection(machine.address, 6443, context=tls, timeout=30)
    connection.request("GET", path)
    return connection.getresponse()


def lost_names(machine, *options):
    lines = machine.admin("log", "--lost", "-o", "json", "--kind", "configmaps", *options).stdout.splitlines()
    return {(event["who"], event["name"]) for event in map(json.loads, lines)}


def node_is_ready(machine, name):
    return any(c["type"] == "Ready" and c["status"] == "True"
               for c in machine.get(f"/api/v1/nodes/{name}")["status"]["conditions"])


class SitesTest(unittest.TestCase):
    def setUp(self):
        self.machines = Machines()
        self.addCleanup(self.machines.close)

    def site(self, prefix, count):
        return [self.machines.add(f"{prefix}{i + 1}") for i in range(count)]

    def assert_refused(self, done, text):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stderr)

    def create(self, machine, name):
        status, made = machine.call("POST", CONFIG_MAPS, config_map(name))
        self.assertEqual(status, 201, made)
        return int(made["metadata"]["resourceVersion"])


class TwoSites(SitesTest):
    def test_a_follower_serves_reads(self):
        (a,), (b,) = self.site("a", 1), self.site("b", 1)
        create_leading_site([a])
        self.assertEqual(a.call("POST", SECRETS, secret("password", "first-value"))[0], 201)
        self.assert_refused(a.admin("switch", check=False), "only one site")
        self.assert_refused(follow(b, a.token("--master"), "west", check=False), "for 'logship join'")
        token, = follower_tokens(a)
        self.assert_refused(b.set_up("join", token, check=False), "with 'logship site follow'")
        self.assert_refused(follow(b, token, "site-1", check=False), "is the leading site")
        follow(b, token, "west", "--leading-site", "east")
        self.assert_refused(follow(self.machines.add("c1"), token, "west", check=False), "works once")
        await_equal_digests([a, b])
        self.assertRegex(until_well(a), rf"west +Ready +standby +\d+ +\d\.\ds +\S+ +{b.address}:6443")
        self.assertIn("Site east leads.", until_well(b))

        watch = response_of(b, f"{CONFIG_MAPS}?watch=true&resourceVersion={self.create(a, 'before')}")
        self.assertLess(float(watch.headers["Logship-Lag-Seconds"]), 60)
        revision = self.create(a, "after")
        self.assertEqual(b.get(f"{CONFIG_MAPS}/after?resourceVersion={revision}")["metadata"]["name"], "after")
        self.assertEqual(json.loads(watch.readline())["object"]["metadata"]["name"], "after")
        self.assertEqual(b.get(f"{SECRETS}/password")["data"], secret("", "first-value")["data"])
        self.assertIn("after", run(b, ["logship", "past", "changes", "configmaps"]).stdout)
        self.assertIn("Logship-Lag-Seconds", response_of(b, "/logship/past/changes").headers)
        status, refusal = b.call("POST", CONFIG_MAPS, config_map("refused"))
        self.assertEqual(status, 503)
        self.assertIn(f"site east at https://{a.address}:6443", refusal["message"])

        self.assertIn("Use a master of the leading site", b.call("POST", f"{PODS}/any/exec?command=sh")[1]["message"])
        eventually(lambda: "a standby master cannot add this to the cluster's log" in b.log("master"))

        # Permissions are those of the cluster, and no permission lets a client touch the list of sites.
        account = a.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", {"spec": {}})[1]
        as_account = {"tls": b.anonymous(), "token": account["status"]["token"]}
        self.assertEqual(b.call("GET", CONFIG_MAPS, **as_account)[0], 403)
        run(a, ["kubectl", "create", "clusterrolebinding", "all", "--clusterrole=cluster-admin",
                "--serviceaccount=default:default"])
        eventually(lambda: b.call("GET", CONFIG_MAPS, **as_account)[0], equals=200)
        self.assertEqual(b.call("POST", "/logship/sites?promote=true", **as_account)[0], 403)
        self.assertEqual(a.call("POST", "/logship/site-link", "x")[0], 403)
        self.assertEqual(a.call("DELETE", SITES_SECRET)[0], 403)
        self.assertEqual(a.call("PATCH", SITES_SECRET, {"metadata": {"labels": {"a": "b"}}})[0], 403)

        self.assert_refused(b.admin("master", "list", check=False), "Ask a master of the leading site")

        (b.data / "m1/site").unlink()  # Without this file, the restart below would not be that of a standby master.
        eventually((b.data / "m1/site").exists)

        # An erasure and a new key wait for a follower that is down.
        a.call("POST", CONFIG_MAPS, config_map("leak", k="leaked-value"))
        a.call("PATCH", f"{CONFIG_MAPS}/leak", {"data": {"k": "harmless"}})
        await_equal_digests([a, b])

        def has_leak():
            return any(b"leaked-value" in content(file) for file in history_files(b.data / "m1"))
        self.assertTrue(has_leak())
        b.kill()
        eventually(lambda: "Down" in a.admin("site", "list").stdout)
        erasure = run(a, ["logship", "past", "erase", "configmap/leak"], check=False)
        self.assertIn(f"{b.address}:6443", erasure.stdout + erasure.stderr)
        a.admin("keys", "rotate", "seal")
        self.assertIn(f"standby master {b.address}:6443", a.call("POST", "/logship/keys?retire=seal")[1]["message"])
        b.start("master")
        a.admin("keys", "retire", "seal")
        eventually(lambda: (b.config / "seal.key").read_bytes(), equals=(a.config / "seal.key").read_bytes())
        eventually(lambda: not has_leak())
        self.assertEqual(b.get(f"{SECRETS}/password")["data"], secret("", "first-value")["data"])
        await_equal_digests([a, b])

        self.assertIn(f"logship site remove {b.address}:6443", b.run("reset", "--yes", *b.dirs).stdout)
        self.assertFalse(b.data.exists() and list(b.data.iterdir()))

    def test_switches_and_a_promotion(self):
        east, west, node = self.site("a", 3), self.site("b", 3), self.machines.add("node")
        create_leading_site(east)
        node.set_up("join", east[0].token())
        add_site(east[0], west, "west", "--leading-site", "east")
        self.assert_refused(west[0].admin("switch", "--to", "north", check=False), "no site north")
        writers = SiteWriters(east + west)
        self.addCleanup(writers.stop)
        for asked, leading, name in [(west[1], west, "west"), (west[0], east, "east")]:
            writers.await_writes()
            self.assertIn(f"Site {name} leads after", asked.admin("switch").stdout)
            run_pod(leading[0], f"at-{name}")
        writers.await_writes()
        writers.stop()
        self.assertEqual(writers.lost_at(east[1]), set())
        await_equal_digests(east + west)
        self.assertEqual([m["name"] for m in east[0].get("/logship/status")["masters"]], ["m7", "m8", "m9"])

        # The last changes reach no follower, and one of the old masters misses the very last.
        for machine in west:
            machine.kill()
        self.create(east[0], "lost-1")
        east[0].kill()
        seen = eventually(lambda: self.create(east[1], "lost-2"))
        for machine in east:
            machine.kill()
        for machine in west[:2]:
            machine.start("master")
        eventually(lambda: west[0].get(CONFIG_MAPS))
        declined = west[0].admin("promote", stdin="n\n", check=False)
        self.assert_refused(declined, "nothing was changed")
        self.assertRegex(declined.stdout, r"Site west has the changes up to revision \d+")
        self.assertIn("Site west leads after", west[0].admin("promote", stdin="y\n").stdout)
        self.assertEqual(writers.lost_at(west[1]), set())
        expired = json.loads(response_of(west[0], f"{CONFIG_MAPS}?watch=true&resourceVersion={seen}").readline())
        self.assertEqual(expired["object"]["code"], 410)
        run_pod(west[0], "after-promotion")

        both = {("kubernetes-admin", "lost-1"), ("kubernetes-admin", "lost-2")}
        self.assert_refused(west[0].admin("log", "--lost", check=False), "is not back")
        self.assertEqual(lost_names(west[0], "--dir", east[2].data / "m3"), both)
        for machine in east + west[2:]:
            machine.start("master")
        await_equal_digests(east + west)
        self.assertEqual(eventually(lambda: lost_names(west[0])), both)
        self.assertEqual(west[2].get("/logship/status")["self"], "m12")
        self.assertIn("Site east leads after", east[0].admin("switch").stdout)
        self.assertIn("keeps changes that were lost", until_well(east[0]))
        self.assertNotIn("lost-1", names_at(east[0]))
        self.assertTrue(node_is_ready(east[0], "node"))
        east[0].call("DELETE", f"{CONFIG_MAPS}/w0-1")
        self.assertIn("may still have the values in lost-", east[0].admin("past", "erase", "cm/w0-1").stderr)

        # A retirement that was interrupted after one voter can be repeated, whichever keys the followers have.
        east[0].admin("keys", "rotate", "account")
        eventually(lambda: east[0].call("POST", "/logship/keys?retire=account")[0], equals=200)
        east[0].admin("keys", "retire", "account")

        # The masters have new IDs by now, and can still be replaced.
        east[2].lose_disk()
        eventually(lambda: east[0].get("/logship/status")["masters"][2]["up"], equals=False)
        self.assertIn("takes the place of m15", east[2].set_up("join", east[0].token("--master"), "--no-node").stdout)
        await_equal_digests(east + west)


class Mishaps(SitesTest):
    def test_followers_that_are_down_removed_and_cut_off(self):
        (a,), (b, c) = self.site("a", 1), self.site("b", 2)
        create_leading_site([a], "--master-arg=--max-lag-ms=3000")
        add_site(a, [b, c], "west")
        self.assert_refused(b.admin("promote", "--yes", check=False), "'logship site switch' can take over")
        tls = tls_of(b.kubeconfig.read_text(), b.scratch)
        connection = http.client.HTTPSConnection(b.address, 6443, context=tls, timeout=30)
        connection.connect()
        for machine in (a, b, c):
            os.kill(machine.pid("master"), signal.SIGSTOP)
        connection.request("POST", "/logship/sites?promote=true")
        time.sleep(3)  # The follower must not take its own pause for the silence of the others.
        os.kill(b.pid("master"), signal.SIGCONT)
        self.assertIn(b"this master was paused", connection.getresponse().read())
        c.kill()
        a.kill()
        eventually(lambda: response_of(b, "/readyz").status, equals=500)
        self.assertEqual(response_of(b, "/logship/join").status, 503)
        advised(b, "PROMOTE", "may lack the changes of the last")
        eventually(lambda: "may lack the changes" in run(b, ["kubectl", "get", "namespaces"]).stderr)
        a.start("master")
        eventually(lambda: response_of(b, "/readyz").status, equals=200)
        # The standby master is ready once it hears from the leader, which gets its next report only later.
        eventually(lambda: self.assertIn("only 1 of the 2 masters",
                                         a.call("POST", "/logship/sites?switch=west")[1]["message"]), equals=None)
        advised(b, "START_STANDBY", c.address).follow("logship site remove")
        c.start("master")
        advised(c, "FOLLOW_AGAIN", "was removed")
        self.assert_refused(c.admin("promote", "--yes", check=False), "was removed")
        follow(c, follower_tokens(a)[0], "west")
        await_equal_digests([a, b, c])
        until_well(a)

    def test_two_sites_are_promoted(self):
        (a,), (b,), (c,) = self.site("a", 1), self.site("b", 1), self.site("c", 1)
        create_leading_site([a])
        add_site(a, [b], "west")
        add_site(a, [c], "north")
        await_equal_digests([a, b, c])
        eventually(lambda: "north" in b.admin("site", "list").stdout)
        self.assertIn("north", [m["site"] for m in json.loads(b.admin("site", "-o", "json").stdout)["masters"]])
        a.lose_disk()
        c.kill()
        b.admin("promote", "--yes")
        self.create(b, "kept")
        b.kill()
        c.start("master")
        eventually(lambda: c.get(CONFIG_MAPS))
        c.admin("promote", "--yes")
        self.create(c, "given-up")
        b.start("master")
        c.admin(*advised(c, "YIELD", "north and site west").command("logship site yield")[1:], "--yes")
        await_equal_digests([b, c])
        self.assertEqual({"kept", "given-up"} & set(names_at(c)), {"kept"})
        self.assertEqual(lost_names(b, "--dir", c.data / "m1"), {("kubernetes-admin", "given-up")})
        eventually(lambda: "both site" not in b.admin("status", check=False).stdout)

    def test_a_promotion_starts_a_new_backup_and_cannot_be_undone(self):
        (a,), (b,) = self.site("a", 1), self.site("b", 1)
        create_leading_site([a])
        add_site(a, [b], "west")
        location, passphrase = self.machines.dir / "backups", self.machines.dir / "passphrase"
        location.mkdir()
        passphrase.write_text("a long enough passphrase")
        a.admin("backup", "schedule", "--to", location, "--passphrase-file", passphrase, "--log-interval", "100ms")

        def revisions(machine):
            listed = json.loads(machine.admin("backup", "list", "-o", "json").stdout)["backups"]
            return [int(backup["name"].split("_")[2]) for backup in listed]
        first, = eventually(lambda: revisions(a))
        await_equal_digests([a, b])
        a.kill()
        b.admin("promote", "--yes")
        promoted = self.create(b, "after") - 1000
        eventually(lambda: [revision > promoted > first for revision in sorted(revisions(b))], equals=[False, True])

        undo = "past", "undo", "--since", "1h", "-n", "kube-system", "--dry-run"
        eventually(lambda: "it lists the cluster's sites" in b.admin(*undo, check=False).stdout)

    def test_a_node_accepts_a_restore_in_the_place_of_its_leader(self):
        (a,), (b,), node = self.site("a", 1), self.site("b", 1), self.machines.add("node")
        create_leading_site([a])
        add_site(a, [b], "west")
        node.set_up("join", a.token())
        a.admin("backup", "--to", self.machines.dir / "backup")
        b.kill()
        # The paused node notices the end of its leader well after the restore has begun, as with a large backup.
        os.kill(node.pid("node"), signal.SIGSTOP)
        a.set_up("init", "--no-node", "--restore", self.machines.dir / "backup")
        time.sleep(1)
        os.kill(node.pid("node"), signal.SIGCONT)
        run_pod(a, "restored")
        self.assertNotIn("not at the last known leading site", node.log("node"))

    def test_a_restored_cluster_leaves_the_followers_alone(self):
        (a,), (b,), (copy,) = self.site("a", 1), self.site("b", 1), self.site("copy", 1)
        create_leading_site([a])
        add_site(a, [b], "west")
        b.admin("switch")
        b.admin("backup", "--to", self.machines.dir / "backup")
        shutil.copytree(b.config, copy.config, ignore=shutil.ignore_patterns("master", "admin.conf*"))
        for machine in (a, b):
            machine.kill()
        copy.set_up("init", "--no-node", "--restore", self.machines.dir / "backup")
        self.assertEqual(copy.call("GET", SITES_SECRET)[0], 404)
        for machine in (a, b):
            machine.start("master")
        self.create(copy, "rehearsal")
        eventually(lambda: self.create(b, "real"))
        await_equal_digests([a, b])
        self.assertNotIn("sites", copy.get("/logship/status"))
        self.assertNotIn("rehearsal", names_at(a))
