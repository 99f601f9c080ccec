/* The versions of Kubernetes that Logship has and reports. */
#pragma once

/* The minor version whose API the schema tables describe. */
enum { KUBERNETES_API_MINOR = 37 };

/* The version that nodes report, and masters by default. It stays when the API grows, because charts and programs may
 * refuse a version that they do not know. */
#define KUBERNETES_MINOR   "36"
#define KUBERNETES_VERSION "1." KUBERNETES_MINOR ".0"
