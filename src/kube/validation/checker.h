/* The context that all validation checks of a document share, and the functions that report a failed check. This header
 * is private to validation.
 *
 * validate.c walks a document along its types and applies the rules of each object's type. A rule reports an error with
 * a path relative to that object, such as "" (the object itself), "name", "ports[0].name" or "[key]". The messages are
 * the same as in Kubernetes, because users and tests read them in kubectl's output. */
#pragma once

#include "base/map.h"
#include "proto/scalar/names.h"
#include "proto/schema/causes.h"
#include "proto/schema/field_path.h"
#include "proto/schema/schema_tables.h"

#define CHECK_NO_IP   "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"
#define CHECK_NO_CIDR "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"

/* Selects the rules to apply: those about validity, those about what the nodes support, or both. */
enum checks { CHECK_VALID, CHECK_SUPPORTED, CHECK_BOTH };

struct checker {
    bool is_report; /* See validate_pod_status. */
    const struct kind *kind;
    /* The name of the subresource that is written, or NULL for the main resource. */
    const char *subresource;
    enum checks checks;
    /* The client used a v1beta1 API version, for which some rules are less strict. */
    bool beta;
    bool is_legacy; /* Legacy behavior is enabled for the cluster (see validate_legacy). */
    struct causes *causes;
    /* Collects the warnings from a CRD's validation rules. If it is NULL, those rules are not checked. */
    struct causes *warnings;
    /* The whole document, and the stored document before the update. old_root is MP_END if the object is new. */
    struct mp root, old_root;
    /* The rules that rules.tsv marks as newer are skipped (see validate_inherited). */
    bool inherited;
    /* Suppresses the errors that the stored object already has. If it is NULL, all errors are reported. */
    struct ratchet *ratchet;
    /* A field of the root object whose value is known to be valid, so that the walk does not enter it, or NULL. */
    const struct field *known_valid;
    bool has_read_metadata; /* A rule has called check_root_metadata. */
    struct buf path;
    struct buf quoted; /* The buffer for the result of check_quote and check_format_value. */
    /* The label keys of the root object, which is a new pod. The affinity rules collect them on first use. */
    struct map labels;
    struct map old_texts;
    bool old_texts_known;
};

/* One object within the document, to which the rules of its type are being applied. */
struct check_scope {
    const struct check_scope *outer;
    const struct type *type;
    /* The object, and the same object before the update. `old` is MP_END if the object is new, and also for everything
     * inside a list or a map. */
    struct mp object, old;
    /* The value of the rule's field, or the whole object if the rule has no field. */
    struct mp value;
    const struct mp *values; /* The values of all fields, in the order of the type's fields. */
};

/* Returns the value of a field of the object, faster than mp_get. The object's type must have that field. */
struct mp check_get(const struct check_scope *at, const char *field);
/* Returns whether the object, or any object that encloses it, has this type. */
bool check_is_in(const struct check_scope *at, const char *type);
/* Returns metadata.name of the root object. It takes constant time, so it can be called for each item of a list. */
struct str check_object_name(const struct check_scope *at);

/* Returns the metadata of the root object. A rule within a pod's spec must read the metadata with this function and not
 * with check_object_name, or its verdict is reused for other pods with the same spec (validate_new_pod). */
struct mp check_root_metadata(struct checker *c);

/* Applies one rule of the object's type (table_rules.c). */
void check_rule(struct checker *c, const struct type_rule *r, struct check_scope *at);
/* Applies the rules of `type` to a value that the walk does not visit as that type. Errors are reported under `sub`. */
void check_as_type(struct checker *c, const struct check_scope *at, const char *sub,
                   const char *type, struct mp value);

void check_add(struct checker *c, const char *reason, const char *sub, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Reports that a required value is missing. `why` is an explanation, or NULL. */
void check_required(struct checker *c, const char *sub, const char *why);
/* Reports an invalid value, with one cause for each line of `why`. */
void check_invalid(struct checker *c, const char *sub, struct mp value, const char *why);
void check_invalid_str(struct checker *c, const char *sub, struct str value, const char *why);
void check_forbidden(struct checker *c, const char *sub, const char *why);
void check_duplicate(struct checker *c, const char *sub, struct str value);
void check_not_found(struct checker *c, const char *sub, struct str value);
void check_unsupported(struct checker *c, const char *sub, struct str value,
                       const char *const *choices);

/* check_quote formats a string in quotes, and check_format_value formats any value as JSON. The result is valid until
 * the next call of either function. */
const char *check_quote(struct checker *c, struct str text);
const char *check_format_value(struct checker *c, struct mp value);

/* The checks in this group are shared by several rules. */
void check_max_items(struct checker *c, const char *sub, struct mp list, unsigned most);
void check_max_length(struct checker *c, const char *sub, size_t length, size_t most);
void check_labels(struct checker *c, const char *sub, struct mp labels);
void check_annotations(struct checker *c, struct mp annotations);
void check_unique(struct checker *c, const char *sub, struct mp list, const char *key);
/* Works like check_unique, but the error names the item instead of its key. */
void check_unique_items(struct checker *c, const char *sub, struct mp list, const char *key);
/* Reports each list item that repeats an earlier one. */
void check_set(struct checker *c, const char *field, struct mp list);
/* Checks the metadata of the root object, including its names, labels, owners and immutable fields. */
void check_metadata(struct checker *c);
/* Checks the fields that a custom resource's scale subresource uses (custom_scale.c). */
void check_custom_scale(struct checker *c);
bool check_is_update(const struct checker *c);
/* Returns whether the request writes the status subresource, or the approval of a CertificateSigningRequest. */
bool check_writes_status(const struct checker *c);
/* Returns the set of all CEL expressions in the object before the update. Rules use it to keep accepting one that is
 * already stored. */
const struct map *check_old_texts(struct checker *c);
/* Returns whether `v` is missing, null, 0, or an empty string, list or map. */
bool check_empty(struct mp v);
/* Returns whether `text` is in the NULL-terminated array `choices`. */
bool check_among(struct str text, const char *const *choices);

/* Checks the beginning of a name, which may end with a dash. */
const char *check_name_prefix(name_fn *check, struct str prefix);
name_fn name_check_kind;        /* Checks for a DNS label in which uppercase letters are allowed. */
name_fn name_check_api_version; /* Checks an API version such as "apps/v1". */
name_fn name_check_limit_type, name_check_three_segments, name_check_flow_url;
name_fn name_check_provisioner, name_check_finalizer, name_check_dns_prefix, name_check_file_path;
name_fn name_check_cidr, name_check_ip, name_check_canonical_ip, name_check_host_path,
    name_check_signer, name_check_sysctl;
name_fn name_check_port_name, name_check_env_name, name_check_endpoint_ip, name_check_inner_path;
