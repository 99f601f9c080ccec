"""Services."""
from robots import helm
from stage import Stage, incident

from ..common import all_nodes, bookkeeping, install
from ..programs import GITHUB, NODE_CLIENT, cart, fails_with, redis, settle, touch, web


@incident("deploy/cart", source=GITHUB + "DandyDeveloper/charts/issues/167")
def second_redis_joins_the_service(s: Stage) -> None:
    """A second installation of a chart has the label that the first one's Service selects, and demands a password."""
    first, second = redis(s), redis(s, "sts/queue", args=["--requirepass", "m3lon-77"], replicas=2)
    for front, workload in first, second:
        front["spec"]["selector"] = {"app.kubernetes.io/name": "redis"}
        workload["spec"]["template"]["metadata"]["labels"]["app.kubernetes.io/name"] = "redis"
    helm(s, s.owner, "cache", "4.15.0", *first)
    s.healthy("deploy/cache")
    install(s, *cart(s))
    settle(s, "deploy/cart", "svc/cache")
    helm(s, s.culprit, "queue", "4.15.0", *second)
    s.blame(s.culprit, "queue", "sts/queue")
    touch(s, "svc/cart")
    s.healthy("sts/queue")
    fails_with(s, "deploy/cart", "Authentication required", "while writing to socket")  # Redis drops large writes.


@incident("deploy/shipping", source=GITHUB + "container-registry/harbor-next/pull/813")
def renamed_chart_renames_its_service(s: Stage) -> None:
    """A chart upgrade shortens the name of a Service, which a Java client outside the chart calls by the old one."""
    front, workload = web(s, "deploy/rates")
    front["metadata"]["name"] = "tariffs-next-rates"
    helm(s, s.owner, "tariffs", "1.8.0", front, workload)
    s.healthy("deploy/rates")
    install(s, *web(s, "deploy/shipping", "java", env={"UPSTREAM_URL": "http://tariffs-next-rates/zones"}))
    touch(s, "svc/shipping", "deploy/shipping")
    s.healthy("deploy/shipping")
    front["metadata"]["name"] = "tariffs-rates"
    helm(s, s.culprit, "tariffs", "2.0.0", front, workload)
    s.blame(s.culprit, "tariffs", "svc/tariffs-next-rates")
    bookkeeping(s, "deploy/rates")
    fails_with(s, "deploy/shipping", "UnknownHostException")


@incident("deploy/frontend", source=GITHUB + "SREGym/SREGym/issues/803", options="--nodes 2")
def service_serves_only_its_own_node(s: Stage) -> None:
    """A Service is restricted to endpoints on the caller's node, although its client runs on another one."""
    nodes = all_nodes(s)
    for node, pool in zip(nodes, ("web", "compute")):
        s.owner.label(node, "pool", pool)
    install(s, *web(s, "deploy/recommendations", pod={"nodeSelector": {"pool": "compute"}}))
    install(s, *web(s, "deploy/frontend", "node", NODE_CLIENT, env={"UPSTREAM_URL": "http://recommendations/top"},
                    pod={"nodeSelector": {"pool": "web"}}))
    settle(s, "deploy/frontend")
    s.culprit.patch("svc/recommendations", spec={"internalTrafficPolicy": "Local"})
    s.blame(s.culprit, "svc/recommendations")
    touch(s, "deploy/recommendations", nodes[1])
    fails_with(s, "deploy/frontend", "timeout of 3000ms")
