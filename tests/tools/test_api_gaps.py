"""tools/api_gaps.py, on a made-up future version of the coordination API."""
import pathlib
import subprocess
import tempfile
import unittest

TOOL = pathlib.Path(__file__).resolve().parents[2] / "tools/api_gaps.py"
KIND = '''
// +genclient

// NAME is a kind.
type NAME struct {
\tmetav1.TypeMeta `json:",inline"`
\tSpec NAMESpec `json:"spec,omitempty" protobuf:"bytes,2,opt,name=spec"`
}

type NAMESpec struct {
FIELDS}
'''
HOLDER = '\tHolder *string `json:"holderIdentity,omitempty" protobuf:"bytes,1,opt,name=holderIdentity"`\n'
WAITERS = '''\t// +featureGate=Queues
\t// +listType=set
\t// +optional
\tWaiters []Name `json:"waiters,omitempty" protobuf:"bytes,9,rep,name=waiters"`
\t// Old string `json:"old" protobuf:"bytes,10,opt,name=old"`
'''


def gaps(*options, **kinds):
    with tempfile.TemporaryDirectory() as folder:
        package = pathlib.Path(folder, "coordination/v1")
        package.mkdir(parents=True)
        (package / "register.go").write_text('const GroupName = "coordination.k8s.io"\n')
        (package / "types.go").write_text(
            'import (\n\tmetav1 "k8s.io/apimachinery/pkg/apis/meta/v1"\n)\n\ntype Name string\n'
            + "".join(KIND.replace("NAME", name).replace("FIELDS", fields) for name, fields in kinds.items()))
        done = subprocess.run([TOOL, folder, *options], capture_output=True, text=True)
    return done.returncode, [line.split("\t") for line in done.stdout.splitlines()]


class Gaps(unittest.TestCase):
    def test_known_and_omitted_fields_are_no_gaps(self):
        self.assertEqual(gaps(Lease=HOLDER + WAITERS.replace("Queues", "CoordinatedLeaderElection"))[0], 0)

    def test_kinds_fields_and_numbers_are_listed(self):
        self.assertEqual(gaps(Lease=HOLDER.replace("bytes,1", "bytes,7") + WAITERS, Lock=HOLDER), (1, [
            ["kind", "coordination.v1.Lock"], ["field", "coordination.v1.LeaseSpec.waiters", "Queues"],
            ["number", "coordination.v1.LeaseSpec.holderIdentity", "1 here, 7 there"]]))

    def test_rows_have_the_columns_of_the_tables(self):
        self.assertEqual(gaps("--rows", "types", Lease=WAITERS)[1],
                         [["coordination.v1.LeaseSpec", "waiters", "[]string", "", "", "", "set", "", ""]])
        self.assertEqual(gaps("--rows", "protobuf", Lease=WAITERS)[1],
                         [["coordination.v1", "LeaseSpec", "waiters", "9", "repeated", "string", ""]])

    def test_sources_without_a_kind_are_not_good_news(self):
        self.assertEqual(gaps(), (2, []))
