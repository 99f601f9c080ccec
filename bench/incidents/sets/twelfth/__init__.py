"""The twelfth set. Each of its incidents is modelled on a public report, and was staged on Kubernetes."""
from . import data, credentials, releases, settings, operators, capacity, traffic, access, unlogged  # noqa: F401
