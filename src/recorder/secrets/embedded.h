/* Finds manifests of Secrets within other objects. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* All searches within one object share this state, which bounds their work. */
struct embedded_search {
    unsigned encodings; /* The number of encodings around the current value. */
    size_t inflated;    /* The number of bytes that the whole search has decompressed. */
};

/* Returns the member that holds values of Secrets in this map, or NULL. It is "data" for a Secret, even if the
 * values are in stringData, "items" for a SecretList, and "patch" for a Kustomize patch of a Secret. */
const char *embedded_secret_member(struct mp map);
/* Returns whether the value contains such a map at any depth. Strings are searched too, as JSON, YAML, templates or
 * error messages, and through Base64 and gzip. What is too large or too deeply encoded to search counts as a match. */
bool embedded_secret_is_in(struct embedded_search *s, struct mp value);
