"""The eleventh set. Each of its incidents is modelled on a public report, and was staged on Kubernetes."""
from . import releases, settings, credentials, access, capacity, delivery, data, unlogged  # noqa: F401
