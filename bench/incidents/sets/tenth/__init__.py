"""The tenth set. Each of its incidents is modelled on a public report, and was staged on Kubernetes."""
from . import releases, settings, capacity, access, traffic, storage, unlogged  # noqa: F401
