"""Admission policies: what they refuse, warn of and change, with parameters and bindings."""
from cluster import ClusterTest, config_map, eventually

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
MAPS = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["configmaps"]}


def validating(name, *validations, rule=None, **spec):
    return {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy",
            "metadata": {"name": name},
            "spec": {"matchConstraints": {"resourceRules": [rule or MAPS]}, "validations": list(validations), **spec}}


def mutating(name, *mutations, rule=None, **spec):
    return {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingAdmissionPolicy",
            "metadata": {"name": name},
            "spec": {"matchConstraints": {"resourceRules": [rule or MAPS]}, "reinvocationPolicy": "Never",
                     "mutations": list(mutations), **spec}}


def binding(name, policy, kind="Validating", **spec):
    return {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{kind}AdmissionPolicyBinding",
            "metadata": {"name": name}, "spec": {"policyName": policy, **spec}}


class Policies(ClusterTest):
    def setUp(self):
        self.ns = self.id().split(".")[-1].replace("_", "-")[:40].strip("-")
        self.cluster.create_namespace(self.ns)
        self.addCleanup(self.cluster.call, "DELETE", f"/api/v1/namespaces/{self.ns}")

    def put_in_force(self, policy, bound):
        """Creates both, the binding only for the test's namespace."""
        bound["spec"].setdefault("matchResources", {"namespaceSelector": {
            "matchLabels": {"kubernetes.io/metadata.name": self.ns}}})
        kind = bound["kind"].removesuffix("AdmissionPolicyBinding").lower()
        for what, resource in (policy, "policies"), (bound, "policybindings"):
            path = f"{ADMISSION}/{kind}admission{resource}"
            code, answer = self.cluster.call("POST", path, what)
            self.assertEqual(code, 201, answer)
            self.addCleanup(self.cluster.call, "DELETE", f"{path}/{what['metadata']['name']}")

    def write(self, name, query="", **data):
        return self.cluster.call("POST", f"/api/v1/namespaces/{self.ns}/configmaps{query}", config_map(name, **data))

    def test_requests_that_break_a_policy_are_refused(self):
        self.put_in_force(
            validating("sizes", {"expression": "variables.size <= 3",
                                 "messageExpression": "'%d is too large'.format([variables.size])"},
                       variables=[{"name": "size", "expression": "size(object.data.text)"}],
                       matchConditions=[{"name": "has-text", "expression": "has(object.data.text)"}]),
            binding("sizes", "sizes", validationActions=["Deny"]))
        self.assertEqual(self.write("a", text="abc")[0], 201)
        self.assertEqual(self.write("other", number="12345")[0], 201)
        for query in "", "?dryRun=All":
            code, refusal = self.write("b", query, text="abcd")
            self.assertEqual((code, refusal["reason"]), (422, "Invalid"), refusal)
            self.assertEqual(refusal["message"],
                             'configmaps "b" is forbidden: ValidatingAdmissionPolicy \'sizes\' with binding \'sizes\' '
                             "denied request: 4 is too large")
        for text, message in ("abcd", "4 is too large"), ("abc", "resourceVersion should not be set"):
            copy = config_map("a", text=text)
            copy["metadata"]["resourceVersion"] = "1"
            refusal = self.cluster.call("POST", f"/api/v1/namespaces/{self.ns}/configmaps", copy)[1]
            self.assertIn(message, refusal["message"])
        patched = self.cluster.kubectl("-n", self.ns, "patch", "cm", "a", "-p", '{"data":{"text":"abcd"}}', check=False)
        self.assertIn("denied request: 4 is too large", patched.stderr)
        code, refusal = self.cluster.call("PATCH", f"/api/v1/namespaces/{self.ns}/configmaps/a",
                                          {"data": {"text": "abcde"}},
                                          headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(code, 422, refusal)
        self.assertEqual(self.cluster.get(f"/api/v1/namespaces/{self.ns}/configmaps/a")["data"], {"text": "abc"})
        # Elsewhere the binding does not hold, and without it nothing does.
        self.assertEqual(self.cluster.call("POST", "/api/v1/namespaces/default/configmaps",
                                           config_map("long", text="abcdef"))[0], 201)
        self.cluster.call("DELETE", f"{ADMISSION}/validatingadmissionpolicybindings/sizes")
        self.assertEqual(self.write("b", text="abcd")[0], 201)

    def past(self, *args):
        return self.cluster.logship("past", *args, "-n", self.ns, "--kubeconfig", self.cluster.kubeconfig,
                                    check=False).stdout

    def test_the_past_names_the_policy_that_changed_or_refused(self):
        self.put_in_force(mutating("team", {"patchType": "ApplyConfiguration", "applyConfiguration": {
            "expression": "Object{metadata: Object.metadata{labels: {'team': 'a'}}}"}}),
            binding("team", "team", "Mutating"))
        self.put_in_force(validating("no-debug", {"expression": "!has(object.data.debug)", "message": "hush"}),
                          binding("no-debug", "no-debug", validationActions=["Deny"]))
        self.assertEqual(self.write("m", a="1")[0], 201)
        path = f"/api/v1/namespaces/{self.ns}/configmaps/m"
        other = self.cluster.entry % 3 + 1
        self.assertEqual(self.cluster.call("PUT", path, config_map("m", debug="1"), master=other)[0], 422)
        eventually(lambda: "update configmaps" in self.past("why", "cm/m"))
        refusal, creation = self.past("why", "cm/m").splitlines()
        self.assertTrue(refusal.endswith("by kubernetes-admin was refused by policy no-debug"), refusal)
        self.assertTrue(creation.endswith("modified during admission by policy team"), creation)
        self.assertIn("(changed by policy team)", self.past("changes", "cm/m"))

    def test_warnings_reach_the_client(self):
        self.put_in_force(validating("polite", {"expression": "false", "message": "please do not"}),
                          binding("polite", "polite", validationActions=["Warn"]))
        done = self.cluster.kubectl("create", "configmap", "a", "-n", self.ns)
        self.assertIn("Warning: Validation failed for ValidatingAdmissionPolicy 'polite' with binding 'polite': "
                      "please do not", done.stderr)

    def test_parameters_are_objects(self):
        limits = {"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}}
        self.put_in_force(
            validating("limits", {"expression": "!has(object.data) || size(object.data) <= int(params.data.max)"},
                       matchConditions=[{"name": "no-limits", "expression": "object.metadata.name != 'limits'"}],
                       **limits),
            binding("limits", "limits", validationActions=["Deny"],
                    paramRef={"name": "limits", "parameterNotFoundAction": "Deny"}))
        code, refusal = self.write("a", x="1")
        self.assertEqual(code, 422, refusal)
        self.assertIn("failed to configure binding: no params found for policy binding with `Deny` "
                      "parameterNotFoundAction", refusal["message"])

    def test_each_selected_parameter_counts(self):
        group = "limits.example.com"
        self.cluster.create({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"limits.{group}"},
            "spec": {"group": group, "scope": "Namespaced", "names": {"plural": "limits", "kind": "Limit"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {
                         "type": "object", "properties": {"max": {"type": "integer"}}}}}]}}, namespace=None)
        path = f"/apis/{group}/v1/namespaces/{self.ns}/limits"
        for name, most in ("a", 5), ("b", 3):
            eventually(lambda: self.cluster.call("POST", path, {
                "apiVersion": f"{group}/v1", "kind": "Limit", "metadata": {"name": name, "labels": {"on": "yes"}},
                "max": most})[0] in (201, 409))
        self.put_in_force(
            validating("selected", {"expression": "size(object.data.text) <= params.max",
                                    "messageExpression": "'at most ' + string(params.max)"},
                       paramKind={"apiVersion": f"{group}/v1", "kind": "Limit"}),
            binding("selected", "selected", validationActions=["Deny"], paramRef={
                "selector": {"matchLabels": {"on": "yes"}}, "parameterNotFoundAction": "Allow"}))
        self.assertEqual(self.write("short", text="abc")[0], 201)
        code, refusal = self.write("long", text="abcd")
        self.assertEqual(code, 422, refusal)
        self.assertIn("denied request: at most 3", refusal["message"])
        found = self.cluster.logship("preflight", "--kubeconfig", self.cluster.kubeconfig, check=False)
        self.assertIn('validatingadmissionpolicybindings selected: the policy "selected" is evaluated', found.stdout)
        self.cluster.call("DELETE", path)
        eventually(lambda: self.write("long", text="abcd")[0] == 201)

    def test_policies_see_the_rights_of_the_user(self):
        self.put_in_force(
            validating("rights", {"expression": "authorizer.group('').resource('secrets').namespace('x')"
                                                ".check('delete').allowed()"},
                       {"expression": "!authorizer.serviceAccount('x', 'y').path('/metrics').check('get').allowed()"}),
            binding("rights", "rights", validationActions=["Deny"]))
        self.assertEqual(self.write("a")[0], 201)

    def test_mutations_change_what_is_stored(self):
        pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
        self.put_in_force(
            mutating("labels", {"patchType": "ApplyConfiguration", "applyConfiguration": {
                "expression": "Object{metadata: Object.metadata{labels: {'team': 'a'}}}"}},
                     {"patchType": "JSONPatch", "jsonPatch": {
                         "expression": "[JSONPatch{op: 'add', path: '/metadata/labels/' + "
                                       "jsonpatch.escapeKey('x.io/seen'), value: object.metadata.labels.team + 'b'}]"}},
                     rule=pods),
            binding("labels", "labels", "Mutating"))
        labels = {"app": "web"}
        self.cluster.call("POST", f"/apis/apps/v1/namespaces/{self.ns}/deployments", {
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
            "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": {
                "metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}})

        def changed():
            found = self.cluster.get(f"/api/v1/namespaces/{self.ns}/pods")["items"]
            return len(found) == 2 and all(
                pod["metadata"]["labels"].get("team") == "a" and pod["metadata"]["labels"].get("x.io/seen") == "ab"
                for pod in found)
        eventually(changed)

    def test_types_are_checked_in_the_status(self):
        deployments = {"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"],
                       "resources": ["deployments"]}
        path = f"{ADMISSION}/validatingadmissionpolicies"
        _, policy = self.cluster.call("POST", path, validating(
            "typed", {"expression": "object.spec.replicas > '1'"}, rule=deployments))
        self.addCleanup(self.cluster.call, "DELETE", f"{path}/typed")
        warning, = policy["status"]["typeChecking"]["expressionWarnings"]
        self.assertEqual(warning["fieldRef"], "spec.validations[0].expression")
        self.assertIn("apps/v1, Kind=Deployment: ERROR: <input>:1:22: found no matching overload for '_>_' applied to "
                      "'(int, string)'", warning["warning"])
        policy["spec"]["validations"][0]["expression"] = "object.spec.replicas > 1"
        _, policy = self.cluster.call("PUT", f"{path}/typed", policy)
        self.assertEqual(policy["status"], {"observedGeneration": policy["metadata"]["generation"], "typeChecking": {}})
        self.assertEqual(policy["metadata"]["generation"], 2)
