"""What the API fills in for Services and Jobs: addresses, node ports, selectors by uid."""
import ipaddress
import json
import threading

from cluster import ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current

# Tests request numbers from the beginning of a range, which is not used for automatic allocation.
RANGE = ipaddress.ip_network("10.96.0.0/12")


def service(name, **spec):
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"ports": [{"port": 80}], **spec}}


def job(name, labels=None, **spec):
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name},
            "spec": {"template": {"metadata": {"labels": labels or {}},
                                  "spec": {"restartPolicy": "Never",
                                           "containers": [{"name": "c", "image": "busybox:1"}]}}, **spec}}


class ServicesApi(KubectlMixin):
    def run_kubectl(self, *args, **kwargs):
        return self.cluster.kubectl("-n", self.ns, *args, kubectl=self.binary, **kwargs)

    def k(self, *args, **kwargs):
        return self.run_kubectl(*args, **kwargs).stdout

    def run_with(self, verb, manifest, *args, **kwargs):
        return self.k(*verb.split(), "-f", "-", *args, stdin=json.dumps(manifest), **kwargs)

    def refused(self, verb, manifest, *args):
        return self.run_kubectl(*verb.split(), "-f", "-", *args, stdin=json.dumps(manifest),
                                check=False).stderr

    def path(self, what, name=""):
        return {"service": f"/api/v1/namespaces/{self.ns}/services/{name}",
                "job": f"/apis/batch/v1/namespaces/{self.ns}/jobs/{name}"}[what].rstrip("/")

    def read(self, what, name):
        return self.cluster.get(self.path(what, name))

    def create(self, manifest):
        return self.cluster.create(manifest, self.ns)

    def error(self, manifest):
        """Why an object cannot be created."""
        status, answer = self.cluster.call("POST", self.path(manifest["kind"].lower()), manifest)
        self.assertEqual(status, 422, answer)
        return answer["message"]

    def patch(self, what, name, spec):
        status, answer = self.cluster.call("PATCH", self.path(what, name), {"spec": spec},
                                           headers={"Content-Type": "application/strategic-merge-patch+json"})
        self.assertEqual(status, 200, answer)

    def delete(self, name):
        self.assertEqual(self.cluster.call("DELETE", self.path("service", name))[0], 200)

    def spec(self, name):
        return self.read("service", name)["spec"]

    def node_ports(self, name):
        return [p.get("nodePort") for p in self.spec(name)["ports"]]

    # ---- services

    def test_kubernetes_service_has_the_first_address(self):
        path = "/api/v1/namespaces/default/services/kubernetes"
        found = eventually(lambda: self.cluster.call("GET", path)[1].get("spec"))
        self.assertEqual((found["clusterIP"], found["clusterIPs"]), ("10.96.0.1", ["10.96.0.1"]))

    def test_addresses_are_allocated_and_kept(self):
        self.run_with("create", service("web"))
        spec = self.spec("web")
        self.assertIn(ipaddress.ip_address(spec["clusterIP"]), RANGE)
        self.assertEqual(spec["clusterIPs"], [spec["clusterIP"]])
        self.assertEqual((spec["ipFamilies"], spec["ipFamilyPolicy"]), (["IPv4"], "SingleStack"))
        for verb in ("replace", "apply", "apply --server-side --force-conflicts"):
            self.run_with(verb, service("web", selector={"by": verb.split()[0]}))
            now = self.spec("web")
            self.assertEqual((now["clusterIP"], now["selector"]), (spec["clusterIP"], {"by": verb.split()[0]}))
        self.k("patch", "service", "web", "--type=merge", "-p", '{"spec":{"clusterIP":null}}')
        self.assertEqual(self.spec("web")["clusterIP"], spec["clusterIP"])
        self.assertIn("may not change once set",
                      self.refused("replace", service("web", clusterIP="10.96.0.99")))
        self.assertIn(spec["clusterIP"], self.k("get", "service", "web"))
        self.assertIn(spec["clusterIP"], self.k("describe", "service", "web"))

    def test_requested_addresses(self):
        self.create(service("a", clusterIP="10.96.0.77"))
        error = self.refused("create", service("b", clusterIP="10.96.0.77"))
        self.assertIn('The Service "b" is invalid: spec.clusterIPs: Invalid value', error)
        self.assertIn("provided IP is already allocated", error)
        self.assertIn("provided IP is not in the valid range. The range of valid IPs is 10.96.0.0/12",
                      self.error(service("b", clusterIP="192.168.0.1")))
        self.delete("a")
        self.create(service("b", clusterIP="10.96.0.77"))
        self.delete("b")

    def test_changes_between_all_types(self):
        self.create(service("web"))
        address = self.spec("web")["clusterIP"]
        change = lambda spec: self.patch("service", "web", spec)
        self.k("patch", "service", "web", "-p", '{"spec":{"type":"NodePort"}}')
        port, = self.node_ports("web")
        self.assertIn(port, range(30000, 32768))
        change({"type": "LoadBalancer", "externalTrafficPolicy": "Local"})
        self.assertEqual(self.node_ports("web"), [port])
        self.assertIn(self.spec("web")["healthCheckNodePort"], range(30000, 32768))
        change({"type": "ClusterIP"})
        spec = self.spec("web")
        self.assertEqual((spec["clusterIP"], self.node_ports("web")), (address, [None]))
        self.assertFalse({"healthCheckNodePort", "externalTrafficPolicy"} & set(spec))
        change({"type": "ExternalName", "externalName": "a.example.com"})
        self.assertFalse({"clusterIP", "clusterIPs"} & set(self.spec("web")))
        change({"type": "NodePort", "externalName": None})
        spec = self.spec("web")
        self.assertIn(ipaddress.ip_address(spec["clusterIP"]), RANGE)
        self.assertIn(spec["ports"][0]["nodePort"], range(30000, 32768))

    def test_released_node_ports_can_be_reused(self):
        ports = [{"port": 80, "nodePort": 30010}]
        self.create(service("a", type="NodePort", ports=ports))
        self.assertIn("spec.ports[0].nodePort: Invalid value: 30010: provided port is already allocated",
                      self.error(service("b", type="NodePort", ports=ports)))
        self.patch("service", "a", {"type": "ClusterIP"})
        self.create(service("b", type="NodePort", ports=ports))
        self.assertIn("already allocated", self.refused("replace", service("a", type="NodePort", ports=ports)))
        self.delete("b")
        self.run_with("replace", service("a", type="NodePort", ports=ports))
        self.delete("a")

    def test_omitted_node_ports_are_kept(self):
        dns = [{"name": "udp", "port": 53, "protocol": "UDP"}, {"name": "tcp", "port": 53}]
        self.create(service("dns", type="NodePort", ports=dns))
        both, same = self.node_ports("dns")
        self.assertEqual(both, same)
        dns.append({"name": "metrics", "port": 9153})
        self.run_with("replace", service("dns", type="NodePort", ports=dns))
        self.assertEqual(self.node_ports("dns")[:2], [both, both])
        self.assertNotIn(self.node_ports("dns")[2], (None, both))

    def test_dry_run_allocates_nothing(self):
        wanted = service("dry", clusterIP="10.96.0.88")
        self.run_with("create", wanted, "--dry-run=server")
        status, answer = self.cluster.call("POST", self.path("service") + "?dryRun=All", wanted)
        self.assertEqual(status, 201, answer)
        self.create(wanted)
        self.delete("dry")

    def test_headless_and_exposed_services(self):
        self.create(service("head", clusterIP="None"))
        self.assertEqual(self.spec("head")["clusterIPs"], ["None"])
        self.k("expose", "service", "head", "--name=front", "--port=8080", "--selector=a=b")
        self.assertIn(ipaddress.ip_address(self.spec("front")["clusterIP"]), RANGE)
        self.k("create", "service", "nodeport", "out", "--tcp=80:8080")
        self.assertIn(self.node_ports("out")[0], range(30000, 32768))

    # ---- jobs

    def test_jobs_select_pods_by_uid(self):
        self.run_with("apply", job("one", {"app": "x"}))
        found = self.read("job", "one")
        uid = found["metadata"]["uid"]
        self.assertEqual(found["spec"]["selector"], {"matchLabels": {"batch.kubernetes.io/controller-uid": uid}})
        self.assertEqual(found["spec"]["template"]["metadata"]["labels"],
                         {"app": "x", "controller-uid": uid, "job-name": "one",
                          "batch.kubernetes.io/controller-uid": uid, "batch.kubernetes.io/job-name": "one"})
        self.assertEqual(found["metadata"]["generation"], 1)
        self.assertEqual([found["spec"][f] for f in ("completionMode", "suspend", "podReplacementPolicy")],
                         ["NonIndexed", False, "TerminatingOrFailed"])
        # Applying it again, or replacing it with what was read, changes nothing.
        self.assertIn("unchanged", self.run_with("apply", job("one", {"app": "x"})))
        del found["metadata"]["resourceVersion"]  # its status may have changed meanwhile
        self.run_with("replace", found)
        self.assertEqual(self.read("job", "one")["spec"], found["spec"])
        self.assertIn("field is immutable",
                      self.refused("replace", job("one", {"app": "y"})))
        self.assertIn(uid, self.k("describe", "job", "one"))

    def test_job_by_server_side_apply(self):
        for _ in range(2):
            self.run_with("apply --server-side", job("one", {"app": "x"}))
        found = self.read("job", "one")
        self.assertEqual(found["spec"]["template"]["metadata"]["labels"]["job-name"], "one")
        self.patch("job", "one", {"parallelism": 3})
        self.assertEqual(self.read("job", "one")["spec"]["parallelism"], 3)

    def test_manual_selectors_of_jobs(self):
        error = self.refused("create", job("own", {"a": "1"}, selector={"matchLabels": {"a": "1"}}))
        self.assertIn("`selector` not auto-generated", error)
        self.create(job("own", {"a": "1"}, selector={"matchLabels": {"a": "1"}}, manualSelector=True))
        spec = self.read("job", "own")["spec"]
        self.assertEqual(spec["selector"], {"matchLabels": {"a": "1"}})
        self.assertEqual(spec["template"]["metadata"]["labels"], {"a": "1"})
        # A copy of another job must not select the pods of the original.
        self.create(job("two"))
        copy = self.read("job", "two")
        copy["metadata"] = {"name": "three"}
        self.assertIn("`selector` not auto-generated", self.error(copy))


class ServicesApi120(ServicesApi, ClusterTest):
    find = staticmethod(kubectl_120)

    def test_concurrent_services_get_unique_numbers(self):
        """Creates many services at the same time, through all masters."""
        path = f"/api/v1/namespaces/{self.ns}/services"
        refused = []

        def answer(body, master):
            status, got = self.cluster.call("POST", path, body, master=master)
            return (status, got) if status < 500 and status != 429 else None

        def make(worker):
            for i in range(20):
                body = service(f"s{worker}-{i}", type="NodePort")
                if i % 4 == 0:  # all workers request the same address
                    body["spec"]["clusterIP"] = f"10.96.0.{i + 100}"
                status, got = eventually(lambda: answer(body, worker % 3 + 1))
                if status not in (201, 409):  # 409: created by an attempt whose answer was lost
                    refused.append((status, got["message"]))
        workers = [threading.Thread(target=make, args=(w,)) for w in range(6)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
        made = [s["spec"] for s in self.cluster.get(path)["items"]]
        self.assertEqual(len(made), 6 * 15 + 5)
        self.assertEqual(len({s["clusterIP"] for s in made}), len(made))
        self.assertEqual(len({s["ports"][0]["nodePort"] for s in made}), len(made))
        self.assertEqual(len(refused), 25)
        self.assertTrue(all(status == 422 and "already allocated" in message for status, message in refused), refused)
        self.cluster.wait_for_agreement()


class ServicesApiCurrent(ServicesApi, ClusterTest):
    find = staticmethod(kubectl_current)
