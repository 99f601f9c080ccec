/* The Kubernetes version whose API the schema tables describe. */
#pragma once

#define KUBERNETES_MINOR "36"
/* The oldest minor version that an API server of this version is compatible with (minCompatibilityMinor in
 * /version). */
#define KUBERNETES_MINOR_BEFORE "35"
#define KUBERNETES_VERSION      "1." KUBERNETES_MINOR ".0"
