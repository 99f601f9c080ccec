"""`logship node revoke` and `logship reset` make the credentials of a node useless, wherever they are shown."""
import http.client
import socket
import ssl
import subprocess
import time
import unittest

from cluster import ClusterTest, eventually
from fake_node import FakeNode, Refused
from kubelet_stand_in import REQUESTS, Kubelet
from machines import Machines

DEFAULT = "/api/v1/namespaces/default"
SERVICES = "/api/v1/services"
# This makes a certificate for alice from an intermediate CA that expires at the time $1.
INTERMEDIATE = r"""
    touch index; echo 01 >serial
    printf '[ca]\ndefault_ca=c\n[c]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\n' >ca.conf
    printf 'policy=p\n[p]\ncommonName=supplied\n[e]\nbasicConstraints=CA:true\n' >>ca.conf
    for name in team alice; do
      openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $name.key -subj /CN=$name >$name.csr
    done
    openssl ca -batch -notext -config ca.conf -extensions e -cert pki/ca.crt -keyfile pki/ca.key -in team.csr \
      -enddate $1 >team.crt
    openssl x509 -req -in alice.csr -CA team.crt -CAkey team.key -days 1 | cat - team.crt >alice.crt"""


def get(connection, path=SERVICES, token=None):
    connection.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
    return connection.getresponse()


def status_of(connection, **options):
    answer = get(connection, **options)
    answer.read()
    return answer.status


class Revocation(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim", "--node-grace-ms", "600000"]
    nodes = 0

    def revoke(self, *args, **options):
        return self.cluster.logship("node", "revoke", *args, "--kubeconfig", self.cluster.kubeconfig, **options)

    def connect(self, master, tls):
        connection = self.cluster.connect(master, tls=tls)
        self.addCleanup(connection.close)
        return connection

    def assert_ends(self, watch):
        with self.assertRaises((ConnectionError, http.client.IncompleteRead, ssl.SSLError)):
            watch.read()

    def kubelet(self, name):
        """Returns a kubelet with a new certificate, which an administrator has approved."""
        kubelet = Kubelet(self.cluster, name, None)
        self.addCleanup(kubelet.server.stop)
        kubelet.tls = self.cluster.tls()
        request = kubelet.ask_for_certificate()
        self.approve(request)
        kubelet.take_certificate(request)
        return kubelet

    def approve(self, request):
        status, answer = self.cluster.call(
            "PATCH", f"{REQUESTS}/{request}/approval",
            {"status": {"conditions": [{"type": "Approved", "status": "True"}]}},
            headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)

    def resumed_status(self, tls, session):
        """Returns the session of a request to m1, whether it was resumed, and the status of the response."""
        with tls.wrap_socket(socket.create_connection(("127.0.0.1", self.cluster.port), 20),
                             server_hostname="127.0.0.1", session=session) as link:
            link.sendall(f"GET {SERVICES} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
            status = int(link.recv(4096).split()[1])
            return link.session, link.session_reused, status

    def test_a_certificate_stops_working_on_every_master_and_connection(self):
        kubelet = self.kubelet("k1")
        kubelet.register()
        old = kubelet.tls
        idle = [self.connect(master, old) for master in (1, 2, 3)]
        self.assertEqual([status_of(connection) for connection in idle], [200] * 3)
        watches = [get(self.connect(master, old), f"{SERVICES}?watch=1") for master in (1, 2, 3)]
        session, _, status = self.resumed_status(old, None)
        self.assertEqual(status, 200)
        pending = kubelet.ask_for_certificate()

        self.assertIn("Node k1 is deleted", self.revoke("k1").stdout)
        for watch in watches:
            self.assert_ends(watch)
        self.assertEqual([status_of(connection) for connection in idle], [401] * 3)
        self.assertEqual(self.resumed_status(old, session)[1:], (True, 401))
        self.approve(pending)
        eventually(lambda: [c["type"] for c in self.cluster.get(f"{REQUESTS}/{pending}")["status"]["conditions"]],
                   equals=["Approved", "Failed"])

        successor = self.kubelet("k1")
        successor.register()
        self.assertEqual(status_of(self.connect(2, old)), 401)
        self.revoke("k1")
        self.assertEqual(status_of(self.connect(None, successor.tls)), 401)

    def test_the_link_and_the_tokens_of_a_node_and_its_pods_stop_working(self):
        node, neighbor = FakeNode(self.cluster, "n1"), FakeNode(self.cluster, "n2")
        self.addCleanup(node.close)
        self.addCleanup(neighbor.close)
        # The finalizer keeps the pod, whose removal would also make its token invalid.
        pod = self.cluster.create({"apiVersion": "v1", "kind": "Pod",
                                   "metadata": {"name": "p", "finalizers": ["example.com/keep"]},
                                   "spec": {"nodeName": "n1", "containers": [{"name": "main", "image": "busybox"}]}})
        bound = {"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": pod["metadata"]["uid"]}
        of_pod = eventually(lambda: node.call("POST", f"{DEFAULT}/serviceaccounts/default/token",
                                              {"spec": {"boundObjectRef": bound}})[1]["status"]["token"])
        connection = self.connect(None, self.cluster.anonymous())
        self.assertEqual(status_of(connection, path="/api", token=of_pod), 200)
        watch = get(self.connect(None, self.cluster.anonymous()), f"{SERVICES}?watch=1", node.token)
        self.assertEqual(neighbor.call("POST", "/logship/revoke-node?name=n1")[0], 403)

        self.assertEqual(node.call("POST", "/logship/revoke-node?name=n1")[0], 200)
        self.assertIn("have been revoked", node.refusal())
        self.assert_ends(watch)
        self.assertEqual(status_of(connection, token=node.token), 401)
        self.assertEqual(status_of(connection, path="/api", token=of_pod), 401)
        with self.assertRaisesRegex(Refused, "have been revoked"):
            FakeNode(self.cluster, "n1")
        self.assertEqual(neighbor.call("GET", SERVICES)[0], 200)

        self.cluster.call("DELETE", "/api/v1/namespaces/kube-system/secrets/revoked-node-n1")
        FakeNode(self.cluster, "n1").close()

    def test_a_resumed_session_does_not_outlive_an_intermediate_ca(self):
        end = int(time.time()) + 8
        subprocess.run(["bash", "-ec", INTERMEDIATE, "bash", time.strftime("%y%m%d%H%M%SZ", time.gmtime(end))],
                       cwd=self.cluster.dir, check=True, capture_output=True)
        tls = self.cluster.anonymous()
        tls.load_cert_chain(self.cluster.dir / "alice.crt", self.cluster.dir / "alice.key")
        session, _, status = self.resumed_status(tls, None)
        self.assertEqual(status, 403)  # She is authenticated, and has no role.
        eventually(lambda: self.resumed_status(tls, session)[1:], equals=(True, 401))
        self.assertGreaterEqual(time.time(), end)

    def test_an_unknown_name_is_no_success(self):
        done = self.revoke("misspelled", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the cluster knows no node misspelled", done.stderr)
        self.assertIn("are revoked", self.revoke("misspelled", "--force").stdout)


class JoinedMachines(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machines = Machines()
        cls.addClassCleanup(cls.machines.close)
        cls.master = cls.machines.add("first")
        cls.master.set_up("init", "--no-node", "--master-arg=--node-grace-ms=20000")
        cls.token = cls.master.token()

    def join(self, machine):
        """Returns a TLS context with the credentials that the machine has now."""
        machine.set_up("join", self.token)
        tls = self.master.anonymous()
        tls.load_cert_chain(machine.config / "node.pem")
        self.assertEqual(self.status(tls), 200)
        return tls

    def status(self, tls):
        return self.master.call("GET", SERVICES, tls=tls)[0]

    def test_a_revoked_machine_returns_only_with_a_token_and_a_new_key(self):
        machine = self.machines.add("stolen")
        old = self.join(machine)
        self.master.admin("node", "revoke", "stolen")
        self.assertEqual(self.status(old), 401)
        eventually(lambda: "have been revoked" in machine.log("node"))
        self.assertIn("have been revoked", machine.set_up("join", self.token, check=False).stderr)
        self.assertEqual(self.master.call("GET", "/api/v1/nodes/stolen")[0], 404)
        machine.run("reset", "--yes", *machine.dirs)
        self.join(machine)
        self.assertEqual(self.status(old), 401)
        self.master.get("/api/v1/nodes/stolen")

    def test_a_reset_revokes_its_own_node_and_a_deletion_does_not(self):
        machine = self.machines.add("leaving")
        old = self.join(machine)
        self.assertEqual(self.master.call("DELETE", "/api/v1/nodes/leaving")[0], 200)
        self.assertEqual(self.status(old), 200)
        self.assertIn("credentials are revoked", machine.run("reset", "--yes", *machine.dirs).stdout)
        self.assertEqual(self.status(old), 401)
        self.join(machine)

    def test_a_machine_that_gives_itself_a_role_joins_without_it_and_says_so(self):
        done = self.machines.add("worker").set_up("join", self.token, "--node-arg=--label=zone=a",
                                                  "--node-arg=--label=node-role.kubernetes.io/worker=true")
        self.assertIn("a node may not give itself this label. Run: kubectl label node worker", done.stderr)
        labels = self.master.get("/api/v1/nodes/worker")["metadata"]["labels"]
        self.assertEqual((labels["zone"], "node-role.kubernetes.io/worker" in labels), ("a", False))

    def test_the_reset_of_a_copy_leaves_the_original_its_credentials(self):
        original, node = self.machines.add("original"), "/api/v1/nodes/original"
        tls = self.join(original)
        copy = self.machines.clone(original)
        refused = copy.run("move", *copy.dirs, "--address", copy.address, check=False)
        self.assertIn("so this one is a clone", refused.stderr)
        self.assertIn("the node runs on another one", self.master.admin("reset", "--yes", *copy.dirs).stdout)
        self.master.get(node)

        original.kill()
        self.master.call("PATCH", f"{node}/status", {"status": {"nodeInfo": {"bootID": "another"}}})
        copy = self.machines.clone(original)
        self.assertIn("may run on another machine", copy.run("reset", "--yes", *copy.dirs).stdout)
        self.master.get(node)
        self.assertEqual(self.status(tls), 200)
