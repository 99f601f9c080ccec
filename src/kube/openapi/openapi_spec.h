/* Writer for a part of an OpenAPI document: appends msgpack and counts the entries of each open map
 * and list. Internal to src/kube/openapi.
 *
 * A writer starts inside a map whose head the caller writes: `entries` is the number of pairs put
 * at this outermost level. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_SPEC_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_SPEC_H

#include "proto/codec/mp.h"

/* A schema from a client is at most MP_DEPTH_MAX deep; some levels are put around it. */
enum { SPEC_DEPTH_MAX = MP_DEPTH_MAX + 16 };

struct spec {
    bool v3; /* OpenAPI 3, else 2 */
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
/* Each puts a value: the one of the last spec_key, or an element of the open list. */
void spec_map(struct spec *s);
void spec_list(struct spec *s);
void spec_end(struct spec *s); /* ends the map or list opened last */
void spec_text(struct spec *s, const char *text);
void spec_bool(struct spec *s, bool value);
void spec_value(struct spec *s, struct mp value);

/* Put a key and its value. */
void spec_put(struct spec *s, const char *key, const char *text);
void spec_put_bool(struct spec *s, const char *key, bool value);
void spec_put_texts(struct spec *s, const char *key, const char *const *texts); /* NULL ends */
void spec_put_ref(struct spec *s, const char *name); /* "$ref" to a definition */

/* Appends the public name of a type of the schema tables: io.k8s.api.apps.v1.ReplicaSet for
 * "apps.v1.ReplicaSet". */
void openapi_type_name(const char *type, struct buf *out);
/* Appends the name of a custom kind: com.example.stable.v1.CronTab for stable.example.com, v1,
 * CronTab. */
void openapi_custom_name(const char *group, const char *version, const char *kind, struct buf *out);

#endif
