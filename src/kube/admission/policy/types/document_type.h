/* Converts the schema types of API kinds (proto/schema) into the CEL types that expressions see. */
#pragma once

#include "base/map.h"
#include "kube/cel/type.h"
#include "proto/schema/schema.h"

/* A cache of converted types, which is needed because types can be recursive. */
struct document_types {
    struct arena *memory;
    struct map made; /* Maps schema types to their CEL types. The caller frees this map. */
};

/* Returns the CEL type for a schema type. The result is valid as long as both all->memory and `type` exist. */
const struct cel_type *document_type(struct document_types *all, const struct type *type);
