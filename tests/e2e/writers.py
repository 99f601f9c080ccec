"""Writers that record which writes were acknowledged, and check that the cluster still has them."""
import http.client
import threading
import time

from cluster import config_map, eventually

PAUSE_SECONDS = 0.02  # without it the writers would take all CPU time that they can get


class Writers:
    """Threads that create config maps until stopped. Each thread writes to one master, and to the next after an
    error."""

    def __init__(self, cluster, count=6):
        self.cluster = cluster
        self.acknowledged = {}  # name -> (revision, time)
        self.refused = []
        self.unknown = []
        self.lock = threading.Lock()
        self.stopping = False
        self.threads = [threading.Thread(target=self.write, args=(k,)) for k in range(count)]
        for thread in self.threads:
            thread.start()

    def write(self, k):
        number = 0
        master = k % self.cluster.masters + 1
        while not self.stopping:
            name = f"w{k}-{number:06}"  # No name is a part of another, so a test can search files for it.
            number += 1
            try:
                status, body = self.cluster.call("POST", "/api/v1/namespaces/default/configmaps",
                                                 config_map(name, k=str(k)), master=master,
                                                 timeout=5)
                with self.lock:
                    if status == 201:
                        revision = int(body["metadata"]["resourceVersion"])
                        self.acknowledged[name] = (revision, time.monotonic())
                    elif status in (503, 504):
                        self.unknown.append(name)
                    else:
                        self.refused.append((name, status, body))
                time.sleep(PAUSE_SECONDS)
            except (OSError, http.client.HTTPException):
                with self.lock:
                    self.unknown.append(name)
                master = master % self.cluster.masters + 1
                time.sleep(0.02)

    def stop(self):
        self.stopping = True
        for thread in self.threads:
            thread.join()
        return self

    def wait_for_writes(self, count=60):
        """Waits for this many more acknowledged writes."""
        wanted = len(self.acknowledged) + count
        eventually(lambda: len(self.acknowledged) >= wanted)

    def longest_gap(self, after=0.0):
        """The longest time without an acknowledged write from `after` on, in seconds."""
        times = sorted(t for _, t in self.acknowledged.values() if t >= after)
        return max((b - a for a, b in zip([after] + times, times)), default=float("inf"))

    def check(self, test, master):
        """Every acknowledged config map exists at its revision, and revisions are unique."""
        maps = eventually(lambda: self.cluster.get("/api/v1/namespaces/default/configmaps", master=master))
        items = maps["items"]
        found = {i["metadata"]["name"]: int(i["metadata"]["resourceVersion"]) for i in items}
        lost = [n for n in self.acknowledged if n not in found]
        test.assertEqual(lost, [], "acknowledged writes were lost")
        moved = [n for n, (r, _) in self.acknowledged.items() if found[n] != r]
        test.assertEqual(moved, [], "revisions differ from the acknowledged ones")
        revisions = [r for r, _ in self.acknowledged.values()]
        test.assertEqual(len(revisions), len(set(revisions)), "a revision was acknowledged twice")
