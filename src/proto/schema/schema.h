/* The kinds and their types, as data.
 *
 * tools/schemagen.py compiles the tables from the tsv files beside this header; the README there
 * says what each of them holds. Generic code interprets them: validation, defaults, conversion,
 * patches, protobuf, OpenAPI and table output. So a new kind is some lines in these files and no
 * code. */
#ifndef LOGSHIP_PROTO_SCHEMA_SCHEMA_H
#define LOGSHIP_PROTO_SCHEMA_SCHEMA_H

#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct type;
struct type_default; /* these three: see schema_tables.h */
struct type_rule;
struct type_conversion;

enum field_shape { SHAPE_SCALAR, SHAPE_OBJECT, SHAPE_LIST, SHAPE_MAP };
/* The type of a scalar field, of a list's elements, or of a map's values. */
enum scalar {
    SCALAR_NONE, /* an object of `type` */
    SCALAR_STRING,
    SCALAR_INT32,
    SCALAR_INT64,
    SCALAR_BOOL,
    SCALAR_DOUBLE,
    SCALAR_BYTES, /* base64 text in JSON */
    SCALAR_TIME,  /* RFC 3339 seconds */
    SCALAR_MICROTIME,
    SCALAR_QUANTITY,
    SCALAR_INT_OR_STRING,
    SCALAR_ANY, /* raw JSON, kept as it is */
};

struct field {
    const char *name;
    const struct type *type; /* of the object, list element or map value; NULL when scalar */
    uint8_t shape, scalar;
    bool required;
    bool required_once;  /* `required` too, so that a zero stays; but 1.36 does not ask for it */
    bool always_present; /* the object always has it, if only as null, zero or {} */
    bool patch_merge;    /* strategic merge: merge lists, by merge_key or as sets */
    bool patch_replace_keys; /* strategic merge: retainKeys */
    bool patch_replace;      /* strategic merge: an object that is replaced as a whole */
    const char *merge_key;   /* or NULL */
    const char *list_type;   /* server-side apply: atomic, set, map or NULL; of maps and objects
                                atomic or NULL */
    bool atomic, granular;   /* for field owners, and unlike its type (atomic.tsv) */
    const char *list_keys;   /* comma-separated, or NULL */
    const char *scalar_type; /* the name of a scalar type, such as "apis.meta.v1.Time", or NULL */
    const char *description; /* one sentence, or NULL */
    uint16_t proto_number;   /* 0: none */
    uint16_t proto_outer; /* numbers of messages that only protobuf has around it; low byte first */
    bool proto_presence;  /* a zero in protobuf is a given value, not a missing one */
    bool unchecked;       /* its value is not checked by the rules of its type */
    /* The name, without indices, that causes of errors below this field give it; "": they leave it
     * out; NULL: the field's own name with indices. */
    const char *cause_name;
};

struct type {
    const char *name;           /* "core.v1.PodSpec" */
    const struct field *fields; /* sorted by name */
    const struct type_default *defaults;
    const struct type_rule *rules;
    const struct type_conversion *conversions; /* differences to the stored form */
    uint16_t field_count, default_count, rule_count, conversion_count;
    bool defaults_below, rules_below, conversions_below; /* in this type or a type below it */
    bool unsupported_below;  /* likewise: a rule about what nodes can do */
    bool atomic;             /* a value of this type is owned as a whole (atomic.tsv) */
    const char *description; /* one sentence, or NULL */
};

enum kind_verb {
    VERB_GET = 1 << 0,
    VERB_LIST = 1 << 1,
    VERB_WATCH = 1 << 2,
    VERB_CREATE = 1 << 3,
    VERB_UPDATE = 1 << 4,
    VERB_PATCH = 1 << 5,
    VERB_DELETE = 1 << 6,
    VERB_DELETECOLLECTION = 1 << 7,
};

/* What PUT and PATCH change. */
enum write_target {
    TARGET_OBJECT,
    TARGET_STATUS,
    TARGET_SCALE,
    TARGET_FINALIZERS,
    TARGET_EPHEMERAL_CONTAINERS,
    TARGET_RESIZE,
};

struct subresource {
    const char *name; /* "status", "scale", "binding", "log" */
    /* Of its body, for discovery; group and version "" are those of the kind. */
    const char *group, *version, *kind;
    uint32_t verbs;
    const struct type *type;  /* of the body */
    enum write_target target; /* TARGET_OBJECT where nothing can be updated */
    bool streams;             /* GET answers with plain text for as long as more comes */
};

struct kind_version {
    const struct kind *kind;
    const char *group;       /* the kind's, or another group that serves the same objects */
    const char *version;     /* "v1" */
    const char *api_version; /* "apps/v1", "v1" */
    const struct type *type;
};

struct column {
    const char *name, *type, *format, *description;
    uint8_t priority;
};

struct kind {
    uint16_t index;       /* for kind_at(); differs between builds, so the log has the key */
    const char *key;      /* "pods", "replicasets.apps"; in the log and in keyframes */
    const char *kind;     /* "ReplicaSet" */
    const char *group;    /* "" or "apps" */
    const char *resource; /* "replicasets" */
    const char *singular;
    const char *const *short_names; /* NULL-terminated */
    const char *const *categories;  /* NULL-terminated */
    bool namespaced;                /* for the identity of a custom kind always true */
    bool custom;                    /* defined by a CustomResourceDefinition */
    bool has_generation;            /* changes of the spec bump metadata.generation */
    bool counts_changes; /* the same, but objects are stored with the number of changes, from 0 */
    bool annotations_bump_generation;      /* and so do annotations */
    bool has_status;                       /* status is written through the subresource only */
    bool put_creates;                      /* PUT creates a missing object */
    bool put_versioned;                    /* PUT must name the version that it replaces */
    bool delete_returns_object;            /* DELETE answers with the object, not with a Status */
    const char *(*name_check)(struct str); /* of metadata.name; as in names.h */
    uint32_t verbs;
    const struct subresource *subresources;
    uint8_t subresource_count;
    const struct kind_version *versions; /* the preferred (and storage) version first */
    uint8_t version_count;
    const struct column *columns;
    uint8_t column_count;
};

/* The built-in kinds come first, then the identities of custom kinds. kind_by_key makes an identity
 * when it first sees the key. An identity is never freed, and holds only what cannot change: key,
 * group, resource and index. Any thread; only making an identity takes a lock. */
enum { CUSTOM_KINDS_MAX = 32768 };
unsigned kind_count(void);
unsigned kind_builtin_count(void);
const struct kind *kind_at(unsigned index);
/* The kind as the core knows it: of a kind in a definition the identity, else the kind itself. */
static inline const struct kind *kind_identity(const struct kind *k)
{
    return k->custom ? kind_at(k->index) : k;
}
/* NULL: the key is neither that of a built-in kind nor of the form "plural.group" with a dot in the
 * group, or there are too many custom kinds. */
const struct kind *kind_by_key(struct str key);
bool kind_known(struct str key);         /* never makes an identity */
bool kind_key_is_custom(struct str key); /* has the form of a custom kind's key */
/* By the names in a path: ("apps", "v1", "replicasets"). *out_version may be NULL. */
const struct kind *kind_by_path(struct str group, struct str version, struct str resource,
                                const struct kind_version **out_version);
/* By the names in a body: ("apps/v1", "ReplicaSet"). */
const struct kind *kind_by_gvk(struct str api_version, struct str kind,
                               const struct kind_version **out_version);
const struct type *type_by_name(const char *name); /* "core.v1.Pod"; NULL if unknown */
const struct field *type_field(const struct type *type, struct str name);

/* The rules of the default roles: default_roles.tsv. Lists are comma-separated. */
struct schema_role_rule {
    const char *role;   /* "name" or "namespace/name"; the rules of a role are neighbours */
    const char *verbs;  /* empty: the role aggregates others */
    const char *groups; /* "-": the resources are URL paths */
    const char *resources, *names;
};
extern const struct schema_role_rule schema_role_rules[];
extern const unsigned schema_role_rule_count;

/* Other objects that every cluster has from the start: bootstrap_objects.tsv. */
struct schema_bootstrap_object {
    const struct kind *kind;
    const char *name;
    const char *restored_part; /* this part of the body is restored after changes; NULL: none */
    bool new_cluster_only;     /* not made again after it was deleted */
    const char *bytes;
    uint32_t len;
};
extern const struct schema_bootstrap_object schema_bootstrap_objects[];
extern const unsigned schema_bootstrap_object_count;

/* The kinds that code refers to; schema_init sets them. */
extern const struct kind *kind_pod, *kind_node, *kind_namespace, *kind_replicaset, *kind_rc,
    *kind_secret, *kind_configmap, *kind_serviceaccount, *kind_service, *kind_endpoints,
    *kind_event, *kind_lease, *kind_crd, *kind_limitrange, *kind_quota, *kind_pvc, *kind_pv,
    *kind_priorityclass, *kind_storageclass, *kind_runtimeclass, *kind_job, *kind_endpointslice,
    *kind_component, *kind_apiservice, *kind_ingress, *kind_ingressclass, *kind_role,
    *kind_clusterrole, *kind_binding, *kind_clusterbinding, *kind_flowschema, *kind_flowlevel,
    *kind_daemonset, *kind_deployment, *kind_statefulset, *kind_cronjob, *kind_controllerrevision,
    *kind_nodemetrics, *kind_podmetrics, *kind_csr, *kind_networkpolicy;
void schema_init(void); /* at the start of the process; idempotent */

#endif
