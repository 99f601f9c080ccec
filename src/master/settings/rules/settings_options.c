#include "master/settings/rules/settings_options.h"

#include "api/auth/oidc/authentication_config.h"
#include "base/arena.h"
#include "base/mem.h"
#include "net/tls/jwks.h"
#include "proto/record/record.h"

#include <limits.h>

/* An email address is unique by itself, but any other name could collide with that of a user from elsewhere. */
static char *username_prefix(const struct settings *s)
{
    const char *given = settings_get(s, SETTING_OIDC_USERNAME_PREFIX);
    if (*given) return mem_strdup(strcmp(given, "-") == 0 ? "" : given);
    if (strcmp(settings_get(s, SETTING_OIDC_USERNAME_CLAIM), "email") == 0) return mem_strdup("");
    return mem_printf("%s#", settings_get(s, SETTING_OIDC_ISSUER_URL));
}

static void put_oidc_config(const struct settings *s, struct buf *out)
{
    record_list_auto struct record_list rules = {0};
    struct str rest = str_of(s->of[SETTING_OIDC_REQUIRED_CLAIM]), value, claim;
    while (rest.n && str_split(&rest, '\n', &value) && str_split(&value, '=', &claim))
        record_list_add(&rules,
                        RECORD(FIELD_TEXT("claim", claim), FIELD_TEXT("requiredValue", value)));
    mem_auto char *prefix = username_prefix(s);
    const char *groups = settings_get(s, SETTING_OIDC_GROUPS_CLAIM);
    struct record_field issuer =
        FIELD_MAP("issuer", FIELD_TEXT("url", s->of[SETTING_OIDC_ISSUER_URL]),
                  FIELD_ARRAY("audiences", FIELD_TEXT(NULL, s->of[SETTING_OIDC_CLIENT_ID])),
                  FIELD_TEXT("certificateAuthority", s->of[SETTING_OIDC_CA]));
    struct record_field mappings = FIELD_MAP(
        "claimMappings",
        FIELD_MAP("username", FIELD_TEXT("claim", settings_get(s, SETTING_OIDC_USERNAME_CLAIM)),
                  FIELD_TEXT("prefix", prefix)),
        FIELD_IF(*groups, FIELD_MAP("groups", FIELD_TEXT("claim", groups),
                                    FIELD_TEXT("prefix", s->of[SETTING_OIDC_GROUPS_PREFIX]))));
    record_write_json(
        out, RECORD(FIELD_TEXT("apiVersion", "apiserver.config.k8s.io/v1"),
                    FIELD_TEXT("kind", "AuthenticationConfiguration"),
                    FIELD_ARRAY("jwt", RECORD(issuer, mappings,
                                              FIELD_LIST("claimValidationRules", &rules)))));
}

int settings_authentication(const struct settings *s, struct authentication_config **out,
                            struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    *out = NULL;
    buf_puts(&text, settings_get(s, SETTING_AUTHENTICATION_CONFIG));
    if (!text.len && !settings_is_default(s, SETTING_OIDC_ISSUER_URL)) put_oidc_config(s, &text);
    if (!text.len) return 0;
    int rc = authentication_config_parse(buf_str(&text), out, err);
    if (!rc && !settings_is_default(s, SETTING_WEB_UI_CLIENT_SECRET))
        (*out)->web_ui_client_secret =
            arena_text((*out)->arena, str_of(s->of[SETTING_WEB_UI_CLIENT_SECRET]));
    return rc;
}

unsigned settings_algorithms(const struct settings *s)
{
    struct str rest = str_of(settings_get(s, SETTING_OIDC_SIGNING_ALGS)), name;
    unsigned set = 0;
    if (!settings_is_default(s, SETTING_AUTHENTICATION_CONFIG)) return UINT_MAX;
    while (str_split(&rest, ',', &name)) set |= jws_algorithm_bit(name);
    return set;
}

istr settings_web_ui_scope(const struct settings *s)
{
    buf_auto struct buf scope = BUF_INIT;
    struct str rest = str_of(settings_get(s, SETTING_WEB_UI_SCOPES)), name;
    buf_puts(&scope, "openid");
    while (str_split(&rest, ',', &name))
        if (!str_is(name, "openid")) buf_printf(&scope, " %.*s", STR_ARGS(name));
    return istr_of(scope.data);
}

unsigned settings_ranges(const struct settings *s, enum setting which, struct ip_range out[2])
{
    unsigned count;
    return ip_ranges_parse(str_of(settings_get(s, which)), out, &count) ? count : 0;
}

bool settings_log_fits_data_dir(const char *relative)
{
    return !strchr(relative, '/') || str_starts(str_of(relative), "audit/") ||
           str_starts(str_of(relative), "logs/");
}
