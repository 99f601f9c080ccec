/* The annotations of a Service that both validation and the nodes' network records read. */
#pragma once

#define SOURCE_RANGES_ANNOTATION "service.beta.kubernetes.io/load-balancer-source-ranges"
