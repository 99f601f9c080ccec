"""The benchmark on real Kubernetes, which `logship record` observes."""
