/* A compiled AuthenticationConfiguration of Kubernetes, which says whose JSON Web Tokens identify users, and how their
 * claims become a user name and groups. It is immutable and reference-counted, so threads can share it. This code does
 * no I/O. */
#pragma once

#include "api/auth/oidc/claim_expression.h"

#include <stdatomic.h>

enum { JWT_AUTHENTICATORS_MAX = 64 };

/* Describes how one attribute of the user is derived from a token (an entry of claimMappings): either from the claim
 * named `claim`, or from `expression`. Neither is set if the attribute is not mapped. */
struct claim_mapping {
    struct str claim, prefix;
    struct claim_expression expression;
    struct str key; /* The key of an entry of claimMappings.extra. */
};

/* One validation rule, which has either a `claim` and its `required_value`, or an `expression` and its `message`. */
struct claim_rule {
    struct str claim, required_value, message;
    struct claim_expression expression;
};

struct claim_rules {
    struct claim_rule *items;
    size_t count;
};

struct jwt_authenticator {
    /* The strings are NUL-terminated. `discovery_url` is always complete, and `ca` is empty for the system's CAs. */
    const char *issuer, *discovery_url, *ca;
    struct mp audiences;
    struct claim_mapping username, groups, uid, *extra;
    size_t extra_count;
    struct claim_rules claim_rules, user_rules;
};

struct authentication_config {
    atomic_uint refs;
    struct arena *arena;
    struct jwt_authenticator *jwt;
    size_t jwt_count;
    /* If this is set, anonymous clients may use only the paths in `anonymous_conditions`, a list of {path} maps. */
    bool limits_anonymous;
    struct mp anonymous_conditions;
    /* The file enables anonymous clients without conditions, so they may do what their roles allow. */
    bool grants_anonymous;
    /* The secret of the web UI's client, or NULL. It is not part of the file, but is set before the configuration is
     * shared. Settings that change both the issuers and the secret thus take effect together. */
    const char *web_ui_client_secret;
};

/* Parses, validates and compiles the YAML or JSON text. Returns E_INVALID with a message that names the first wrong
 * field. The result has one reference. */
MUST_CHECK int authentication_config_parse(struct str text, struct authentication_config **out,
                                           struct error *err);
/* Both functions accept NULL. */
struct authentication_config *authentication_config_ref(struct authentication_config *c);
void authentication_config_unref(struct authentication_config *c);

/* Returns whether a request for this path may be served without credentials. `c` may be NULL. */
bool authentication_config_allows_anonymous(const struct authentication_config *c, struct str path);
/* Returns the reason why the text cannot be the URL of an issuer, or NULL if it can. */
const char *issuer_url_mistake(struct str url);

/* Returns why the key of a user's extra lacks the form example.com/name, or NULL if it has that form. */
const char *extra_key_form_mistake(struct str key);
