"""A node shows what a real kubelet showed for the same pods: one test for each observer in tests/kubelet."""
import sys
import unittest

from cluster import HERE, eventually

sys.path.append(str(HERE.parent / "kubelet"))
import comparison  # noqa: E402
import testbed  # noqa: E402


@unittest.skipIf(testbed.missing("logship"), testbed.missing("logship"))
class Parity(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machine = cls.enterClassContext(testbed.running("logship"))

    def check(self, observer):
        """Waits for the observation to match, because a node measures and cleans up periodically."""
        def agrees():
            problems = comparison.check(observer, self.machine.observe(observer))
            assert not problems, "\n".join(["", *problems])
            return True
        eventually(agrees, every=1)


for each in comparison.observers():
    setattr(Parity, f"test_{comparison.stage(each)}_{each}", lambda self, observer=each: self.check(observer))
