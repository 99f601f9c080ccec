#include "api/auth/oidc/authentication_config.h"

#include "api/auth/credentials/account_issuer.h"
#include "base/mem.h"
#include "net/http_client/server_url.h"
#include "net/tls/tls.h"
#include "proto/codec/config_fields.h"
#include "proto/codec/yaml.h"
#include "proto/scalar/names.h"

#include <stdio.h>

enum { CONFIG_PATH_MAX = 96, CONFIG_LIST_MAX = 256 };

static const struct config_field top_fields[] = {{.name = "apiVersion", .type = CONFIG_TEXT},
                                                 {.name = "kind", .type = CONFIG_TEXT},
                                                 {.name = "jwt", .type = CONFIG_ITEMS},
                                                 {.name = "anonymous", .type = CONFIG_ANY},
                                                 {0}};
static const struct config_field anonymous_fields[] = {
    {.name = "enabled", .type = CONFIG_FLAG}, {.name = "conditions", .type = CONFIG_ITEMS}, {0}};
static const struct config_field condition_fields[] = {{.name = "path", .type = CONFIG_TEXT}, {0}};
static const struct config_field jwt_fields[] = {
    {.name = "issuer", .type = CONFIG_ANY},
    {.name = "claimValidationRules", .type = CONFIG_ITEMS},
    {.name = "claimMappings", .type = CONFIG_ANY},
    {.name = "userValidationRules", .type = CONFIG_ITEMS},
    {0}};
static const struct config_field issuer_fields[] = {
    {.name = "url", .type = CONFIG_TEXT},
    {.name = "discoveryURL", .type = CONFIG_TEXT},
    {.name = "certificateAuthority", .type = CONFIG_TEXT},
    {.name = "audiences", .type = CONFIG_TEXTS},
    {.name = "audienceMatchPolicy", .type = CONFIG_TEXT},
    {.name = "egressSelectorType", .type = CONFIG_TEXT},
    {0}};
static const struct config_field mappings_fields[] = {{.name = "username", .type = CONFIG_ANY},
                                                      {.name = "groups", .type = CONFIG_ANY},
                                                      {.name = "uid", .type = CONFIG_ANY},
                                                      {.name = "extra", .type = CONFIG_ITEMS},
                                                      {0}};
static const struct config_field prefixed_fields[] = {{.name = "claim", .type = CONFIG_TEXT},
                                                      {.name = "prefix", .type = CONFIG_TEXT},
                                                      {.name = "expression", .type = CONFIG_TEXT},
                                                      {0}};
static const struct config_field uid_fields[] = {
    {.name = "claim", .type = CONFIG_TEXT}, {.name = "expression", .type = CONFIG_TEXT}, {0}};
static const struct config_field extra_fields[] = {
    {.name = "key", .type = CONFIG_TEXT}, {.name = "valueExpression", .type = CONFIG_TEXT}, {0}};
static const struct config_field claim_rule_fields[] = {
    {.name = "claim", .type = CONFIG_TEXT},
    {.name = "requiredValue", .type = CONFIG_TEXT},
    {.name = "expression", .type = CONFIG_TEXT},
    {.name = "message", .type = CONFIG_TEXT},
    {0}};
static const struct config_field user_rule_fields[] = {
    {.name = "expression", .type = CONFIG_TEXT}, {.name = "message", .type = CONFIG_TEXT}, {0}};

/* A map in the file, with its path for error messages. The path ends with a dot. */
struct section {
    struct mp map;
    char path[CONFIG_PATH_MAX];
    struct arena *arena;
    struct error *err;
};

static struct str section_text(const struct section *s, const char *field)
{
    return mp_str(mp_get(s->map, field));
}

static int section_refuse(const struct section *s, const char *field, const char *why)
{
    return error_set(s->err, E_INVALID, "%s%s: %s", s->path, field, why);
}

/* Makes a section of a nested map, and checks its field names and types. A missing map is treated as empty. */
static int section_open(const struct section *parent, const char *name, struct mp map,
                        const struct config_field *fields, struct section *out)
{
    mem_auto char *path = mem_printf("%s%s.", parent->path, name);
    *out = (struct section){.map = map, .arena = parent->arena, .err = parent->err};
    snprintf(out->path, sizeof out->path, "%s", path);
    return map.type == MP_END || map.type == MP_NIL
               ? 0
               : config_check_fields(map, fields, out->path, out->err);
}

static int section_field(const struct section *parent, const char *name,
                         const struct config_field *fields, struct section *out)
{
    return section_open(parent, name, mp_get(parent->map, name), fields, out);
}

static int section_item(const struct section *parent, const char *list, size_t index,
                        const struct config_field *fields, struct section *out)
{
    mem_auto char *name = mem_printf("%s[%zu]", list, index);
    return section_open(parent, name, mp_at(mp_get(parent->map, list), (uint32_t)index), fields,
                        out);
}

static int section_count(const struct section *s, const char *list, size_t most, size_t *out)
{
    *out = mp_items(mp_get(s->map, list)).left;
    if (*out <= most) return 0;
    *out = 0;
    return error_set(s->err, E_INVALID, "%s%s: may have at most %zu items", s->path, list, most);
}

static int section_compile(const struct section *s, const char *field, enum claim_variable variable,
                           enum claim_result result, struct claim_expression *out)
{
    struct str text = section_text(s, field);
    if (!text.n) return section_refuse(s, field, "is required");
    int rc = claim_expression_compile(s->arena, text, variable, result, out, s->err);
    return rc ? error_wrap(s->err, E_INVALID, "%s%s", s->path, field) : 0;
}

/* --- issuers --- */

const char *issuer_url_mistake(struct str url)
{
    struct server_url parts;
    if (!str_starts(url, "https://")) return "must be a URL that begins with https://";
    mem_auto char *text = mem_strndup(url.p, url.n);
    if (strcspn(text, "?#") != url.n) return "must not have a query or a fragment";
    if (!server_url_is_plain(text) || server_url_parse(text, &parts, NULL))
        return "must name a host, without a user name or spaces";
    return NULL;
}

static int read_urls(const struct section *s, struct jwt_authenticator *out)
{
    struct str url = section_text(s, "url"), discovery = section_text(s, "discoveryURL");
    const char *mistake = issuer_url_mistake(url);
    if (mistake) return section_refuse(s, "url", mistake);
    if (account_issuer_is_ours(url))
        return section_refuse(s, "url", "is the issuer of service account tokens");
    if (discovery.n && (mistake = issuer_url_mistake(discovery)))
        return section_refuse(s, "discoveryURL", mistake);
    if (str_eq(url, discovery))
        return section_refuse(s, "discoveryURL",
                              "must be the whole URL of the discovery document, or be left out");
    mem_auto char *usual =
        mem_printf("%.*s/.well-known/openid-configuration", (int)url.n - str_ends(url, "/"), url.p);
    out->issuer = arena_text(s->arena, url);
    out->discovery_url = arena_text(s->arena, discovery.n ? discovery : str_of(usual));
    return 0;
}

static int read_audiences(const struct section *s, struct jwt_authenticator *out)
{
    struct str policy = section_text(s, "audienceMatchPolicy");
    out->audiences = mp_get(s->map, "audiences");
    if (!mp_items(out->audiences).left || mp_list_has(out->audiences, STR("")))
        return section_refuse(s, "audiences",
                              "must list the client IDs for which tokens are issued");
    if ((policy.n || out->audiences.count > 1) && !str_is(policy, "MatchAny"))
        return section_refuse(s, "audienceMatchPolicy",
                              "must be MatchAny; it may be omitted only with a single audience");
    return 0;
}

static int read_issuer(const struct section *jwt, struct jwt_authenticator *out)
{
    struct section s;
    struct tls_config *tls = NULL;
    int rc = section_field(jwt, "issuer", issuer_fields, &s);
    if (!rc) rc = read_urls(&s, out);
    if (!rc) rc = read_audiences(&s, out);
    if (rc) return rc;
    if (section_text(&s, "egressSelectorType").n)
        return section_refuse(&s, "egressSelectorType",
                              "is not supported; masters connect to issuers directly");
    out->ca = arena_text(s.arena, section_text(&s, "certificateAuthority"));
    if (*out->ca &&
        tls_config_from_texts(&tls, &(struct tls_client_texts){.ca = str_of(out->ca)}, NULL))
        return section_refuse(&s, "certificateAuthority",
                              "must be the text of PEM certificates, not a file name");
    tls_config_free(tls);
    return 0;
}

/* --- mappings --- */

static int read_mapping(const struct section *mappings, const char *name,
                        const struct config_field *fields, enum claim_result result,
                        struct claim_mapping *out)
{
    struct section s;
    int rc = section_field(mappings, name, fields, &s);
    if (rc) return rc;
    bool has_prefix = mp_get(s.map, "prefix").type == MP_STR;
    out->claim = section_text(&s, "claim");
    out->prefix = section_text(&s, "prefix");
    if (!section_text(&s, "expression").n) {
        if (fields != prefixed_fields || has_prefix == (out->claim.n > 0)) return 0;
        return section_refuse(&s, "prefix",
                              has_prefix ? "needs a claim"
                                         : "is required with a claim, but may be \"\"");
    }
    if (out->claim.n || has_prefix)
        return section_refuse(&s, "expression", "cannot be combined with claim or prefix");
    return section_compile(&s, "expression", VARIABLE_CLAIMS, result, &out->expression);
}

const char *extra_key_form_mistake(struct str key)
{
    static const char punctuation[] = "/-._~%!$&'()*+,;=:";
    struct str path = key, domain = {0};
    if (key.n) str_split(&path, '/', &domain);
    if (!path.n || name_check_dns_subdomain(domain)) return "must have the form example.com/name";
    for (size_t i = 0; i < path.n; i++) {
        char c = path.p[i];
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && !(c && strchr(punctuation, c)))
            return "must be a path in lowercase";
    }
    return NULL;
}

static const char *extra_key_mistake(struct str key)
{
    const char *mistake = extra_key_form_mistake(key);
    struct str domain = {0};
    if (mistake) return mistake;
    str_split(&key, '/', &domain);
    bool reserved = str_is(domain, "k8s.io") || str_ends(domain, ".k8s.io") ||
                    str_is(domain, "kubernetes.io") || str_ends(domain, ".kubernetes.io");
    return reserved ? "must not be in a domain reserved for Kubernetes" : NULL;
}

static int read_extra(const struct section *mappings, struct jwt_authenticator *out)
{
    int rc = section_count(mappings, "extra", CONFIG_LIST_MAX, &out->extra_count);
    out->extra = arena_array(mappings->arena, struct claim_mapping, out->extra_count);
    for (size_t i = 0; !rc && i < out->extra_count; i++) {
        struct section s;
        if ((rc = section_item(mappings, "extra", i, extra_fields, &s))) break;
        const char *mistake = extra_key_mistake(out->extra[i].key = section_text(&s, "key"));
        for (size_t k = 0; k < i; k++)
            if (str_eq(out->extra[k].key, out->extra[i].key)) mistake = "occurs twice";
        rc = mistake ? section_refuse(&s, "key", mistake)
                     : section_compile(&s, "valueExpression", VARIABLE_CLAIMS, RESULT_STRINGS,
                                       &out->extra[i].expression);
    }
    return rc;
}

static bool checks_email_verified(const struct jwt_authenticator *a)
{
    static const char claim[] = "email_verified";
    bool checks = claim_expression_uses(&a->username.expression, claim);
    for (size_t i = 0; i < a->extra_count; i++)
        checks |= claim_expression_uses(&a->extra[i].expression, claim);
    for (size_t i = 0; i < a->claim_rules.count; i++)
        checks |= claim_expression_uses(&a->claim_rules.items[i].expression, claim);
    return checks;
}

static int read_mappings(const struct section *jwt, struct jwt_authenticator *out)
{
    struct section s;
    int rc = section_field(jwt, "claimMappings", mappings_fields, &s);
    if (!rc) rc = read_mapping(&s, "username", prefixed_fields, RESULT_STRING, &out->username);
    if (!rc) rc = read_mapping(&s, "groups", prefixed_fields, RESULT_STRINGS, &out->groups);
    if (!rc) rc = read_mapping(&s, "uid", uid_fields, RESULT_STRING, &out->uid);
    if (!rc) rc = read_extra(&s, out);
    if (rc) return rc;
    if (!out->username.claim.n && !out->username.expression.program)
        return section_refuse(&s, "username", "needs a claim or an expression");
    /* With some providers, users can enter any address without proving that it is theirs. */
    if (claim_expression_uses(&out->username.expression, "email") && !checks_email_verified(out))
        return section_refuse(
            &s, "username.expression",
            "uses claims.email, so a claim validation rule must check claims.email_verified");
    return 0;
}

/* --- rules --- */

static int read_rule(const struct section *s, enum claim_variable variable, struct claim_rule *out)
{
    *out = (struct claim_rule){.claim = section_text(s, "claim"),
                               .required_value = section_text(s, "requiredValue"),
                               .message = section_text(s, "message")};
    if (out->claim.n && (out->message.n || section_text(s, "expression").n))
        return section_refuse(s, "claim", "cannot be combined with expression or message");
    if (out->claim.n) return 0;
    if (out->required_value.n) return section_refuse(s, "requiredValue", "needs a claim");
    return section_compile(s, "expression", variable, RESULT_BOOL, &out->expression);
}

static int read_rules(const struct section *jwt, const char *list, enum claim_variable variable,
                      struct claim_rules *out)
{
    int rc = section_count(jwt, list, CONFIG_LIST_MAX, &out->count);
    out->items = arena_array(jwt->arena, struct claim_rule, out->count);
    for (size_t i = 0; !rc && i < out->count; i++) {
        struct section s;
        rc = section_item(jwt, list, i,
                          variable == VARIABLE_USER ? user_rule_fields : claim_rule_fields, &s);
        if (!rc) rc = read_rule(&s, variable, &out->items[i]);
    }
    return rc;
}

/* --- the file --- */

static int read_authenticator(const struct section *top, size_t index,
                              struct authentication_config *c)
{
    struct section s;
    struct jwt_authenticator *a = &c->jwt[index];
    int rc = section_item(top, "jwt", index, jwt_fields, &s);
    if (!rc) rc = read_issuer(&s, a);
    if (!rc) rc = read_rules(&s, "claimValidationRules", VARIABLE_CLAIMS, &a->claim_rules);
    if (!rc) rc = read_mappings(&s, a);
    if (!rc) rc = read_rules(&s, "userValidationRules", VARIABLE_USER, &a->user_rules);
    for (size_t i = 0; !rc && i < index; i++)
        if (str_eq(str_of(c->jwt[i].issuer), str_of(a->issuer)))
            rc = section_refuse(&s, "issuer.url",
                                "occurs twice; list several audiences in one entry instead");
    return rc;
}

/* A condition can only keep one of the public paths open. */
static bool may_be_anonymous(struct str path)
{
    static const char *const paths[] = {
        "/version",       "/healthz", "/livez", "/readyz", "/.well-known/openid-configuration",
        "/openid/v1/jwks"};
    for (size_t i = 0; i < COUNT_OF(paths); i++)
        if (str_is(path, paths[i])) return true;
    return str_starts(path, "/healthz/") || str_starts(path, "/livez/") ||
           str_starts(path, "/readyz/");
}

static int read_anonymous(const struct section *top, struct authentication_config *c)
{
    struct section s, condition;
    size_t count = 0;
    int rc = section_field(top, "anonymous", anonymous_fields, &s);
    if (!rc) rc = section_count(&s, "conditions", CONFIG_LIST_MAX, &count);
    if (rc || s.map.type != MP_MAP) return rc;
    bool enabled = mp_bool(mp_get(s.map, "enabled"), false);
    if (count && !enabled) return section_refuse(&s, "conditions", "needs enabled: true");
    for (size_t i = 0; !rc && i < count; i++) {
        rc = section_item(&s, "conditions", i, condition_fields, &condition);
        if (!rc && !may_be_anonymous(section_text(&condition, "path")))
            rc = section_refuse(&condition, "path",
                                "only health checks, /version and OpenID discovery can be "
                                "conditions; for other paths, "
                                "remove the conditions and bind a role to system:unauthenticated");
    }
    c->limits_anonymous = !enabled || count;
    c->grants_anonymous = !c->limits_anonymous;
    c->anonymous_conditions = mp_get(s.map, "conditions");
    return rc;
}

static bool is_known_version(struct str version)
{
    return str_is(version, "apiserver.config.k8s.io/v1") ||
           str_is(version, "apiserver.config.k8s.io/v1beta1") ||
           str_is(version, "apiserver.config.k8s.io/v1alpha1");
}

static int read_config(struct str text, struct authentication_config *c, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    int rc = yaml_parse(str_not_null(text.p), text.n, &packed, err);
    if (rc) return rc;
    const struct section top = {.map = mp_read(arena_text(c->arena, buf_str(&packed)), packed.len),
                                .arena = c->arena,
                                .err = err};
    if (!str_is(section_text(&top, "kind"), "AuthenticationConfiguration"))
        return section_refuse(&top, "kind", "must be AuthenticationConfiguration");
    if (!is_known_version(section_text(&top, "apiVersion")))
        return section_refuse(&top, "apiVersion", "must be apiserver.config.k8s.io/v1");
    rc = config_check_fields(top.map, top_fields, "", err);
    if (!rc) rc = section_count(&top, "jwt", JWT_AUTHENTICATORS_MAX, &c->jwt_count);
    c->jwt = arena_array(c->arena, struct jwt_authenticator, c->jwt_count);
    for (size_t i = 0; !rc && i < c->jwt_count; i++) rc = read_authenticator(&top, i, c);
    return rc ? rc : read_anonymous(&top, c);
}

int authentication_config_parse(struct str text, struct authentication_config **out,
                                struct error *err)
{
    struct authentication_config *c = mem_new(struct authentication_config);
    atomic_init(&c->refs, 1);
    c->arena = arena_new();
    int rc = read_config(text, c, err);
    if (rc)
        authentication_config_unref(c);
    else
        *out = c;
    return rc;
}

struct authentication_config *authentication_config_ref(struct authentication_config *c)
{
    if (c) atomic_fetch_add(&c->refs, 1);
    return c;
}

void authentication_config_unref(struct authentication_config *c)
{
    if (!c || atomic_fetch_sub(&c->refs, 1) > 1) return;
    arena_free(c->arena);
    mem_free(c);
}

bool authentication_config_allows_anonymous(const struct authentication_config *c, struct str path)
{
    if (!c || !c->limits_anonymous) return true;
    mp_each(it, c->anonymous_conditions)
        if (str_eq(mp_str(mp_get(it.value, "path")), path)) return true;
    return false;
}
