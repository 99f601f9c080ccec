/* A writer for a part of an OpenAPI document. It appends msgpack and counts the entries of each open map and list. This
 * header is internal to src/kube/openapi.
 *
 * A writer starts inside a map whose header the caller writes. `entries` is the number of pairs that have been written
 * at this outermost level. */
#pragma once

#include "proto/codec/mp.h"

/* A schema from a client is at most MP_DEPTH_MAX levels deep, and the document adds a few levels around it. */
enum { SPEC_DEPTH_MAX = MP_DEPTH_MAX + 16 };

struct spec {
    bool v3;        /* This is set for OpenAPI 3, and clear for OpenAPI 2. */
    bool has_enums; /* Built-in types list the values of their enumerations. */
    struct buf *out;
    uint32_t entries;
    unsigned depth;
    struct spec_open {
        size_t mark;
        uint32_t count;
        bool map;
    } open[SPEC_DEPTH_MAX];
};

void spec_key(struct spec *s, const char *key);
void spec_key_str(struct spec *s, struct str key);
/* Each function in this group, except spec_end, writes or opens a value. The value belongs to the last spec_key, or is
 * the next element of the open list. */
void spec_map(struct spec *s);
void spec_list(struct spec *s);
void spec_end(struct spec *s); /* Closes the innermost open map or list. */
void spec_text(struct spec *s, const char *text);
void spec_bool(struct spec *s, bool value);
void spec_value(struct spec *s, struct mp value);

/* Each spec_put function writes a key together with its value. */
void spec_put(struct spec *s, const char *key, const char *text);
void spec_put_bool(struct spec *s, const char *key, bool value);
/* Writes a key with a list of the strings in the NULL-terminated array `texts`. */
void spec_put_texts(struct spec *s, const char *key, const char *const *texts);
/* Writes a "$ref" to the definition `name`. */
void spec_put_ref(struct spec *s, const char *name);

/* Appends the OpenAPI definition name of a type from the schema tables. For example, "apps.v1.ReplicaSet" becomes
 * io.k8s.api.apps.v1.ReplicaSet. */
void openapi_type_name(const char *type, struct buf *out);
/* Appends the OpenAPI definition name of a custom resource. For example, CronTab in stable.example.com/v1 becomes
 * com.example.stable.v1.CronTab. */
void openapi_custom_name(const char *group, const char *version, const char *kind, struct buf *out);
