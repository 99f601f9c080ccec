"""A recorder names the users of changes from an audit log, a webhook or standard input."""
import datetime
import gzip
import json
import pathlib
import ssl
import unittest
import urllib.request
import uuid
from typing import Any

from cluster import eventually
from damage import content, history_files
from recorder import RecordingTest

MAPS = "/api/v1/namespaces/default/configmaps"


def record_of(user: str, verb: str, resource: str, name: str, **more: object) -> dict[str, Any]:
    return {"auditID": str(uuid.uuid4()), "verb": verb, "user": {"username": user}, "responseStatus": {"code": 200},
            "objectRef": {"resource": resource, "namespace": "default", "name": name},
            "requestReceivedTimestamp": datetime.datetime.now(datetime.timezone.utc).isoformat(), **more}


class Audit(RecordingTest):
    source_options = ["--nodes", "0"]
    log: pathlib.Path

    @classmethod
    def prepare_source(cls) -> None:
        cls.log = cls.source.dir / "exported-audit.log"
        cls.log.touch()
        cls.recorder_options = ["--audit-log", cls.log, "--audit-webhook", "127.0.0.1:0", "--audit-log", "-"]

    def create(self, user: str) -> dict[str, Any]:
        """Creates a ConfigMap with the user's name, and returns an audit record that says that the user did it."""
        _, made = self.source.call("POST", MAPS, {"metadata": {"name": user}})
        return record_of(user, "create", "configmaps", user, responseObject={**made, "data": {"a": "only-audited"}})

    def users(self, name: str) -> list[str]:
        return [event["who"] for event in self.recorder.events("--kind", "configmaps", "--name", name)]

    def post(self, record: object, authenticates: bool) -> None:
        files = self.recorder.dir / "audit"
        url = "https://" + (files / "webhook.kubeconfig").read_text().split("https://")[1].split()[0].strip('"')
        context = ssl.create_default_context(cafile=files / "ca.crt")
        context.check_hostname = False
        if authenticates:
            context.load_cert_chain(files / "sender.crt", files / "sender.key")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=context))
        opener.open(url, json.dumps({"kind": "EventList", "items": [record]}).encode()).close()

    def test_every_input_names_users(self) -> None:
        ann, bob, eve = map(self.create, ["ann", "bob", "eve"])
        self.log.write_text(json.dumps(ann) + "\n" + json.dumps(record_of("ann", "get", "secrets", "db")) + "\n")
        with self.assertRaises(OSError):
            self.post(eve, authenticates=False)
        self.post(bob, authenticates=True)
        eventually(lambda: self.users("ann") + self.users("bob") == ["ann", "bob"])
        self.assertIn("/bob", self.recorder.past("changes", "-A", "--user", "bob").stdout)
        self.assertEqual(len(self.recorder.events("--request", ann["auditID"])), 1)
        eventually(lambda: "read the Secret default/db" in self.recorder.past("trail", "ann").stdout)
        self.assertNotIn("system:audit", self.recorder.past("trail", "ann").stdout)
        self.wait_for(MAPS + "/eve")
        self.assertNotEqual(self.users("eve"), ["eve"])

        self.recorder.stop()
        self.recorder.start("--offline")
        assert self.recorder.process and self.recorder.process.stdin
        export = json.dumps({"events": [{"message": json.dumps(eve)}]})
        self.recorder.process.stdin.write(gzip.compress(export.encode()))
        self.recorder.process.stdin.flush()
        eventually(lambda: self.users("eve") == ["eve"])
        from_files = self.recorder.logship("log", "--dir", self.recorder.dir).stdout
        self.assertIn(" eve Created configmaps default/eve", from_files)
        self.assertNotIn("Attributed", from_files)
        self.assertEqual(from_files.count("read the Secret default/db"), 1)
        for file in history_files(self.recorder.dir / "m1"):
            self.assertFalse(b"only-audited" in content(file))


if __name__ == "__main__":
    unittest.main()
