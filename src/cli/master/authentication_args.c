#include "cli/master/authentication_args.h"

#include "api/auth/credentials/account_issuer.h"
#include "api/auth/oidc/authentication_config.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "net/tls/jwks.h"
#include "proto/record/record.h"

#include <limits.h>

static struct {
    const char *file, *issuer, *client_id, *ca_file, *username_claim, *username_prefix,
        *groups_claim, *groups_prefix, *jwks_uri, *web_ui_client_id;
    struct option_list algorithms, required_claims, account_issuers, audiences, web_ui_scopes;
} given;

static const struct option_row authentication_table[] = {
    {.name = "authentication-config",
     OPTION_IN(given.file),
     .help = "FILE  AuthenticationConfiguration (apiserver.config.k8s.io/v1) with the OpenID "
             "Connect providers whose "
             "users may log in; reloaded when the file changes"},
    {.name = "oidc-issuer-url",
     OPTION_IN(given.issuer),
     .help =
         "URL  OpenID Connect provider whose users may log in, instead of --authentication-config"},
    {.name = "oidc-client-id",
     OPTION_IN(given.client_id),
     .help = "ID  client ID for which tokens must be issued"},
    {.name = "oidc-ca-file",
     OPTION_IN(given.ca_file),
     .help = "FILE  CA certificates for verifying the provider (default: those of the system)"},
    {.name = "oidc-username-claim",
     OPTION_IN(given.username_claim),
     .help = "CLAIM  claim with the user name (default: sub)"},
    {.name = "oidc-username-prefix",
     OPTION_IN(given.username_prefix),
     .help = "TEXT  prefix for user names, or - for none (default: the issuer and #, but none for "
             "the claim email)"},
    {.name = "oidc-groups-claim",
     OPTION_IN(given.groups_claim),
     .help = "CLAIM  claim with the user's groups"},
    {.name = "oidc-groups-prefix",
     OPTION_IN(given.groups_prefix),
     .help = "TEXT  prefix for group names"},
    {.name = "oidc-required-claim",
     OPTION_IN(given.required_claims),
     .help = "CLAIM=VALUE  claim that tokens must have; may be repeated"},
    {.name = "oidc-signing-algs",
     OPTION_IN(given.algorithms),
     .help = "LIST  accepted signature algorithms (default: RS256)"},
    {.name = "web-ui-client-id",
     OPTION_IN(given.web_ui_client_id),
     .help = "ID  public client at the provider with which the web UI logs people in; it must be "
             "among the provider's audiences"},
    {.name = "web-ui-scopes",
     OPTION_IN(given.web_ui_scopes),
     .help = "LIST  scopes that the web UI asks for besides openid (default: email,profile)"},
    {.name = "service-account-issuer",
     OPTION_IN(given.account_issuers),
     .help = "URL  issuer of service account tokens; if it is repeated, the later ones are only "
             "accepted (default: " ACCOUNT_ISSUER_DEFAULT ")"},
    {.name = "service-account-jwks-uri",
     OPTION_IN(given.jwks_uri),
     .help = "URL  location of the public keys in the discovery document (default: the host that "
             "the client contacted)"},
    {.name = "api-audiences",
     OPTION_IN(given.audiences),
     .help = "LIST  audiences of the service account tokens that the API accepts, besides the "
             "default issuer (default: the issuers)"},
};
struct option_rows authentication_rows = {authentication_table, COUNT_OF(authentication_table)};

/* Splits each value of a repeated option at its commas. */
static struct mp comma_list(const struct option_list *option, struct record_list *out)
{
    for (size_t i = 0; i < option->count; i++)
        for (struct str rest = str_of(option->items[i]), item; str_split(&rest, ',', &item);)
            if (item.n) record_list_add(out, FIELD_TEXT(NULL, text_trim(item)));
    return record_list_end(out);
}

static bool is_set(const char *text)
{
    return text && *text;
}

/* --- service account tokens --- */

static int read_account_issuer(struct error *err)
{
    static struct record_list issuers,
        audiences; /* The process uses these lists for as long as it runs. */
    record_list_free(&issuers);
    record_list_free(&audiences);
    issuers = audiences = (struct record_list){0};
    const struct account_issuer_settings settings = {
        .issuers = comma_list(&given.account_issuers, &issuers),
        .audiences = comma_list(&given.audiences, &audiences),
        .jwks_uri = is_set(given.jwks_uri) ? given.jwks_uri : NULL};
    const char *mistake;
    for (struct mp_iter it = mp_items(settings.issuers); mp_iter_next(&it);)
        if ((mistake = issuer_url_mistake(it.value.s)))
            return error_set(err, E_INVALID, "--service-account-issuer %s", mistake);
    if (settings.jwks_uri && !str_starts(str_of(settings.jwks_uri), "https://"))
        return error_set(err, E_INVALID,
                         "--service-account-jwks-uri must be a URL that begins with https://");
    account_issuer_configure(&settings);
    return 0;
}

/* --- the --oidc options --- */

static int read_algorithms(unsigned *out, struct error *err)
{
    record_list_auto struct record_list list = {0};
    struct mp names = comma_list(&given.algorithms, &list);
    *out = names.count ? 0 : jws_algorithm_bit(STR("RS256"));
    for (struct mp_iter it = mp_items(names); mp_iter_next(&it);) {
        if (!jws_algorithm_bit(it.value.s))
            return error_set(err, E_INVALID,
                             "--oidc-signing-algs: '%.*s' is none of " JWS_ALGORITHM_NAMES,
                             STR_ARGS(it.value.s));
        *out |= jws_algorithm_bit(it.value.s);
    }
    return 0;
}

static int list_required_claims(struct record_list *out, struct error *err)
{
    for (size_t i = 0; i < given.required_claims.count; i++) {
        struct str value = str_of(given.required_claims.items[i]), claim;
        if (!str_split(&value, '=', &claim) || !claim.n || !value.p)
            return error_set(err, E_INVALID,
                             "--oidc-required-claim must have the form CLAIM=VALUE");
        record_list_add(out, RECORD(FIELD_TEXT("claim", text_trim(claim)),
                                    FIELD_TEXT("requiredValue", text_trim(value))));
    }
    return 0;
}

/* An email address is unique by itself, but any other name could collide with that of a user from elsewhere. */
static char *username_prefix(const char *claim)
{
    if (is_set(given.username_prefix))
        return mem_strdup(strcmp(given.username_prefix, "-") == 0 ? "" : given.username_prefix);
    return strcmp(claim, "email") == 0 ? mem_strdup("") : mem_printf("%s#", given.issuer);
}

/* Writes the AuthenticationConfiguration that the --oidc options stand for. */
static int put_config(struct buf *out, struct error *err)
{
    record_list_auto struct record_list rules = {0};
    buf_auto struct buf ca = BUF_INIT;
    const char *mistake = issuer_url_mistake(str_of(given.issuer));
    if (mistake) return error_set(err, E_INVALID, "--oidc-issuer-url %s", mistake);
    if (!is_set(given.client_id))
        return error_set(err, E_INVALID, "--oidc-issuer-url needs --oidc-client-id");
    if (is_set(given.groups_prefix) && !is_set(given.groups_claim))
        return error_set(err, E_INVALID, "--oidc-groups-prefix needs --oidc-groups-claim");
    int rc = list_required_claims(&rules, err);
    if (!rc && is_set(given.ca_file)) rc = text_file_read(given.ca_file, &ca, err);
    if (rc) return rc;
    if (is_set(given.ca_file) && !strstr(ca.data, "BEGIN CERTIFICATE"))
        return error_set(err, E_INVALID, "--oidc-ca-file: %s has no PEM certificate",
                         given.ca_file);
    const char *claim = is_set(given.username_claim) ? given.username_claim : "sub";
    mem_auto char *prefix = username_prefix(claim);
    struct record_field issuer =
        FIELD_MAP("issuer", FIELD_TEXT("url", given.issuer),
                  FIELD_ARRAY("audiences", FIELD_TEXT(NULL, given.client_id)),
                  FIELD_TEXT("certificateAuthority", &ca));
    struct record_field mappings =
        FIELD_MAP("claimMappings",
                  FIELD_MAP("username", FIELD_TEXT("claim", claim), FIELD_TEXT("prefix", prefix)),
                  FIELD_IF(is_set(given.groups_claim),
                           FIELD_MAP("groups", FIELD_TEXT("claim", given.groups_claim),
                                     FIELD_TEXT("prefix", given.groups_prefix))));
    record_write_json(
        out, RECORD(FIELD_TEXT("apiVersion", "apiserver.config.k8s.io/v1"),
                    FIELD_TEXT("kind", "AuthenticationConfiguration"),
                    FIELD_ARRAY("jwt", RECORD(issuer, mappings,
                                              FIELD_LIST("claimValidationRules", &rules)))));
    return 0;
}

/* Returns the name of an --oidc option that was given, or NULL if there is none. */
static const char *any_oidc_option(void)
{
    for (size_t i = 0; i < COUNT_OF(authentication_table); i++) {
        const struct option_row *row = &authentication_table[i];
        if (str_starts(str_of(row->name), "oidc-") && is_set(option_text(row))) return row->name;
    }
    return NULL;
}

/* --- all options --- */

static int check_config(struct str text, const char *source, struct error *err)
{
    struct authentication_config *config = NULL;
    int rc = authentication_config_parse(text, &config, err);
    authentication_config_unref(config);
    return rc ? error_wrap(err, rc, "%s", source) : 0;
}

static int read_providers(struct authentication_options *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const char *option = any_oidc_option();
    if (is_set(given.file)) {
        if (option)
            return error_set(err, E_INVALID, "--authentication-config excludes --%s", option);
        *out = (struct authentication_options){.file = given.file, .algorithms = UINT_MAX};
        int rc = text_file_read(given.file, &text, err);
        return rc ? rc : check_config(buf_str(&text), given.file, err);
    }
    if (!option) return 0;
    if (!is_set(given.issuer))
        return error_set(err, E_INVALID, "--%s needs --oidc-issuer-url", option);
    int rc = read_algorithms(&out->algorithms, err);
    if (!rc) rc = put_config(&text, err);
    if (!rc) rc = check_config(buf_str(&text), "the --oidc options", err);
    if (!rc) out->text = buf_detach(&text);
    return rc;
}

static int read_web_ui(struct authentication_options *out, struct error *err)
{
    record_list_auto struct record_list scopes = {0};
    buf_auto struct buf scope = BUF_INIT;
    struct mp list = comma_list(&given.web_ui_scopes, &scopes);
    if (!is_set(given.web_ui_client_id))
        return list.count ? error_set(err, E_INVALID, "--web-ui-scopes needs --web-ui-client-id")
                          : 0;
    if (!out->file && !out->text)
        return error_set(err, E_INVALID,
                         "--web-ui-client-id needs --authentication-config or --oidc-issuer-url");
    buf_puts(&scope, list.count ? "openid" : "openid email profile");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
        if (!mp_is(it.value, "openid")) buf_printf(&scope, " %.*s", STR_ARGS(mp_str(it.value)));
    out->web_ui_client_id = given.web_ui_client_id;
    out->web_ui_scope = istr_of(scope.data);
    return 0;
}

bool authentication_args_read(const char *verb, struct authentication_options *out)
{
    struct error err = {0};
    if (!read_account_issuer(&err) && !read_providers(out, &err) && !read_web_ui(out, &err))
        return true;
    cli_fail(verb, &err);
    return false;
}

bool authentication_args_check(const char *verb,
                               const char *(*value)(const void *ctx, const char *name),
                               const void *ctx)
{
    struct authentication_options options = {0};
    for (size_t i = 0; i < COUNT_OF(authentication_table); i++) {
        const struct option_row *row = &authentication_table[i];
        const char *text = value(ctx, row->name);
        struct option_list *list = row->value;
        if (row->type == OPTION_TEXT) *(const char **)row->value = text;
        if (row->type == OPTION_LIST) list->count = 0;
        if (row->type == OPTION_LIST && text) option_list_add(list, text);
    }
    bool valid = authentication_args_read(verb, &options);
    mem_free((char *)options.text);
    return valid;
}

void authentication_args_put_shared(struct arg_list *out)
{
    for (size_t i = 0; i < COUNT_OF(authentication_table); i++) {
        const struct option_row *row = &authentication_table[i];
        bool names_file = row->value == &given.file || row->value == &given.ca_file;
        if (names_file || !is_set(option_text(row))) continue;
        const char *name = mem_printf("--%s", row->name);
        const struct option_list *list = row->type == OPTION_LIST ? row->value : NULL;
        if (!list) arg_list_add(out, name, option_text(row));
        for (size_t k = 0; list && k < list->count; k++) arg_list_add(out, name, list->items[k]);
    }
}
