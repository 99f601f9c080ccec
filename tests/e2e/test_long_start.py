"""Masters whose logs go far beyond their keyframes fold them before they start, and go on with that state."""
import shutil
import unittest

from cluster import Cluster, eventually

PODS = 30000  # each comes and goes: more events than CATCH_UP_EVENTS


class LongStart(unittest.TestCase):
    def test_all_masters_start_without_keyframes_and_their_controllers_go_on(self):
        c = Cluster("--nodes", "0", "--sim-nodes", "1")
        self.addCleanup(c.close)
        c.kubectl("create", "deployment", "web", "--image=app:1", f"--replicas={PODS}")
        web = "/apis/apps/v1/namespaces/default/deployments/web"
        eventually(lambda: c.get(web).get("status", {}).get("replicas") == PODS, seconds=120)
        c.kubectl("scale", "deployment", "web", "--replicas=3")
        eventually(lambda: len(c.get("/api/v1/namespaces/default/pods?limit=4")["items"]) == 3, seconds=120)
        c.wait_until_idle()
        before = c.wait_for_agreement()
        c.stop_processes()
        for k in (1, 2, 3):
            shutil.rmtree(c.dir / f"m{k}/keyframes")
        c.up()
        for k in (1, 2, 3):
            eventually(lambda: "at startup, by replaying the log after revision 0" in c.process_log(f"m{k}"))
        self.assertGreaterEqual(c.wait_for_agreement()["revision"], before["revision"])
        c.kubectl("delete", "deployment", "web")  # the garbage collector finds owners by their uids
        eventually(lambda: not c.get("/api/v1/namespaces/default/pods")["items"], seconds=60)
        digest = c.wait_for_agreement()
        c.stop_processes()
        shutil.copytree(c.dir / "m1", c.dir / "plain", ignore=shutil.ignore_patterns("keyframes", "ballast"))
        self.assertIn(digest["digest"], c.logship("replay", "--dir", c.dir / "plain", "--until", digest["revision"],
                                                  "--digest").stdout)
