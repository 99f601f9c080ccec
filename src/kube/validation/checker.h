/* What checks of a document share: their context, and functions that report a failed check. Private
 * to validation.
 *
 * validate.c walks a document along its types and applies the rules of each object's type. A rule
 * reports with a path relative to that object: "" (the object itself), "name", "ports[0].name" or
 * "[key]". The messages are Kubernetes' own, because users and tests read them in kubectl's
 * output. */
#ifndef LOGSHIP_KUBE_VALIDATION_CHECKER_H
#define LOGSHIP_KUBE_VALIDATION_CHECKER_H

#include "base/map.h"
#include "proto/scalar/names.h"
#include "proto/schema/causes.h"
#include "proto/schema/field_path.h"
#include "proto/schema/schema_tables.h"

#define CHECK_NO_IP   "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"
#define CHECK_NO_CIDR "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"

/* Which rules: about what is valid, what nodes can do, or both. */
enum checks { CHECK_VALID, CHECK_SUPPORTED, CHECK_BOTH };

struct checker {
    const struct kind *kind;
    const char *subresource; /* its name, or NULL */
    enum checks checks;
    bool beta;      /* the client used a version v1beta1; some rules are less strict there */
    bool is_legacy; /* the cluster has legacy behavior */
    struct causes *causes;
    struct causes *warnings;  /* of the rules of a custom kind; NULL: these are not checked */
    struct mp root, old_root; /* old_root.type == MP_END: the object is new */
    bool inherited;           /* the rules that rules.tsv marks as newer are left out */
    struct ratchet *ratchet;  /* NULL: all mistakes are reported */
    struct buf path;
    struct buf quoted; /* the result of check_quote and check_format_value */
    struct map labels; /* the keys of the object's labels, once a rule has needed them */
    struct map old_texts;
    bool old_texts_known;
};

/* One object of the document, while the rules of its type are applied. */
struct check_scope {
    const struct check_scope *outer;
    const struct type *type;
    struct mp object, old;   /* old: the same object before an update; MP_END in lists */
    struct mp value;         /* of the rule's field, or the object if the rule has none */
    const struct mp *values; /* of all fields, in the order of the type */
};

/* The value of a field of the object; faster than mp_get. The type must have the field. */
struct mp check_get(const struct check_scope *at, const char *field);
/* Whether the object is of this type, or lies inside one that is. */
bool check_is_in(const struct check_scope *at, const char *type);
/* metadata.name of the whole object, in constant time for each item of a list. */
struct str check_object_name(const struct check_scope *at);

/* Applies the rules of a type to a value that the walk does not reach in this form. */
void check_as_type(struct checker *c, const struct check_scope *at, const char *sub,
                   const char *type, struct mp value);

void check_add(struct checker *c, const char *reason, const char *sub, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void check_required(struct checker *c, const char *sub, const char *why); /* why may be NULL */
void check_invalid(struct checker *c, const char *sub, struct mp value,
                   const char *why); /* adds a cause for each line of `why` */
void check_invalid_str(struct checker *c, const char *sub, struct str value, const char *why);
void check_forbidden(struct checker *c, const char *sub, const char *why);
void check_duplicate(struct checker *c, const char *sub, struct str value);
void check_not_found(struct checker *c, const char *sub, struct str value);
void check_unsupported(struct checker *c, const char *sub, struct str value,
                       const char *const *choices);

/* A text in quotes, or any value as JSON. The result is valid until the next call of either function. */
const char *check_quote(struct checker *c, struct str text);
const char *check_format_value(struct checker *c, struct mp value);

/* Checks that several rules share. */
void check_max_items(struct checker *c, const char *sub, struct mp list, unsigned most);
void check_max_length(struct checker *c, const char *sub, size_t length, size_t most);
void check_labels(struct checker *c, const char *sub, struct mp labels);
void check_annotations(struct checker *c, struct mp annotations);
void check_unique(struct checker *c, const char *sub, struct mp list, const char *key);
void check_set(struct checker *c, const char *field, struct mp list); /* no item is repeated */
void check_metadata(struct checker *c); /* of the root: names, labels, owners, immutable fields */
void check_custom_scale(struct checker *c); /* of a custom object: custom_scale.c */
bool check_is_update(const struct checker *c);
bool check_writes_status(const struct checker *c); /* also the approval of a signing request */
/* All texts in the object before the update: an expression that was stored stays good. */
const struct map *check_old_texts(struct checker *c);
bool check_empty(struct mp v); /* missing, or the zero of its type */
bool check_among(struct str text, const char *const *choices); /* NULL-terminated */

name_fn name_check_kind;        /* a DNS label, in which upper-case letters are allowed */
name_fn name_check_api_version; /* "apps/v1" */
name_fn name_check_limit_type, name_check_three_segments, name_check_flow_url;
name_fn name_check_provisioner, name_check_finalizer, name_check_dns_prefix, name_check_file_path;
name_fn name_check_cidr, name_check_ip, name_check_canonical_ip, name_check_host_path,
    name_check_signer, name_check_sysctl;
name_fn name_check_port_name, name_check_env_name, name_check_endpoint_ip, name_check_inner_path;

#endif
