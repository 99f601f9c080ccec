"""The memory of masters follows their live objects."""
import concurrent.futures
import itertools
import pathlib
import re

from cluster import ClusterTest, config_map, eventually
from watchers import watch_events
from workload import CONFIG_MAPS

UPDATES, SIZE = 240, 1_000_000
HEADERS = {"Content-Type": "application/merge-patch+json",
           "Accept": "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"}


class Memory(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim"]
    nodes = 1

    def anonymous_bytes(self, master: int) -> int:
        status = pathlib.Path(f"/proc/{self.cluster.pids()[f'm{master}']}/status").read_text()
        return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) * 1024

    def update_often(self, master: int) -> list[int]:
        revisions = []
        for turn in range(UPDATES // 3):
            labels = {"turn": str(turn)}
            status, body = self.cluster.call("PATCH", f"{CONFIG_MAPS}/large-{master}", {"metadata": {"labels": labels}},
                                             master=master, headers=HEADERS)
            self.assertEqual((status, body["metadata"].get("labels")), (200, labels))
            revisions.append(int(body["metadata"]["resourceVersion"]))
        return revisions

    def test_old_versions_of_large_objects_leave_memory_and_can_still_be_watched(self) -> None:
        masters = 1, 2, 3
        for master in masters:
            self.cluster.create(config_map(f"large-{master}", a=str(master) * SIZE))
        before = {master: self.anonymous_bytes(master) for master in masters}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            revisions = sorted(itertools.chain(*pool.map(self.update_often, masters)))
        eventually(lambda: all(self.anonymous_bytes(m) - before[m] < UPDATES * SIZE * 2 / 3 for m in masters))
        events = itertools.islice(watch_events(self.cluster, CONFIG_MAPS, revisions[0], 1), 5)
        self.assertEqual([int(e["object"]["metadata"]["resourceVersion"]) for e in events], revisions[1:6])
