/* Encryption of Secrets for callers that do not have the previous version. */
#pragma once

#include "api/encoding/seal.h"

/* Works like seal_encrypt on a Secret in its Kubernetes form. The same UID and content give the same ciphertext. */
struct doc *seal_encrypt_repeatably(const struct seal_keys *key, struct doc *secret);
