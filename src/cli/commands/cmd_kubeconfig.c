/* `logship kubeconfig` makes a kubeconfig for another person, and can give that person a role. */
#include "cli/commands/commands.h"

#include "api/auth/oidc/authentication_config.h"
#include "base/mem.h"
#include "proto/scalar/names.h"
#include "setup/users/user_kubeconfig.h"

static const char about_kubeconfig[] =
    "Create a kubeconfig for another person.\n\n"
    "  logship kubeconfig alice --role edit -n shop --out alice.conf\n"
    "  logship kubeconfig bob --group developers --ttl 168h --out bob.conf\n"
    "  logship kubeconfig staff --oidc-issuer-url https://id.example.com --oidc-client-id "
    "cluster\n\n"
    "The file holds a new key and a certificate that the cluster signs. A certificate cannot be\n"
    "revoked, so remove its roles instead. With --oidc-issuer-url, the file holds no key, and\n"
    "its user logs in at that provider with the kubectl plugin kubelogin.";

enum {

    TTL_MIN_S = 600,
    TTL_DEFAULT_S = 30 * 86400,
    TTL_MAX_S = 365 * 86400
};

static int check_certificate_args(const struct user_kubeconfig *w, struct error *err)
{
    if (w->client_id || w->client_secret || w->scopes.count)
        return error_set(err, E_INVALID, "the --oidc options need --oidc-issuer-url");
    if (w->ttl.ms / 1000 < TTL_MIN_S || w->ttl.ms / 1000 > TTL_MAX_S)
        return error_set(err, E_INVALID, "--ttl must be a duration from 10m to 8760h");
    for (size_t i = 0; i < w->groups.count; i++)
        if (strcmp(w->groups.items[i], "system:masters") == 0)
            return error_set(err, E_INVALID,
                             "the permissions of system:masters could never be revoked; use --role "
                             "cluster-admin");
    return 0;
}

static int check_kubeconfig_args(const struct user_kubeconfig *w, struct error *err)
{
    struct server_url url;
    if (w->ns && name_check_dns_label(str_of(w->ns)))
        return error_set(err, E_INVALID, "--namespace: %s", name_check_dns_label(str_of(w->ns)));
    if (w->address && (server_url_parse(w->address, &url, NULL) || !url.secure))
        return error_set(err, E_INVALID,
                         "--address must be a URL such as https://cluster.example.com:6443");
    if (!*w->user) return error_set(err, E_INVALID, "the user name must not be empty");
    if (!w->issuer) return check_certificate_args(w, err);
    const char *mistake = issuer_url_mistake(str_of(w->issuer));
    if (mistake) return error_set(err, E_INVALID, "--oidc-issuer-url %s", mistake);
    if (!w->client_id) return error_set(err, E_INVALID, "--oidc-issuer-url needs --oidc-client-id");
    if (w->role)
        return error_set(err, E_INVALID,
                         "with --oidc-issuer-url, the provider decides the user name; give roles "
                         "with 'kubectl create rolebinding'");
    if (!w->ttl.text && !w->groups.count) return 0;
    return error_set(err, E_INVALID,
                     "with --oidc-issuer-url, the provider decides the groups and the lifetime");
}

int cmd_kubeconfig(struct invocation *c, struct error *err)
{
    struct user_kubeconfig w = {.access = &c->access, .ttl.ms = TTL_DEFAULT_S * 1000ull};
    const struct option_row rows[] = {
        {.name = "out",
         OPTION_IN(w.out),
         .help = "FILE  new file that only its owner can read (default: standard output)"},
        {.name = "role",
         OPTION_IN(w.role),
         .help = "NAME  ClusterRole for the user, such as view, edit, admin or cluster-admin"},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(w.ns),
         .help =
             "NAME  default namespace of the kubeconfig, and the only one in which --role applies"},
        {.name = "group",
         OPTION_IN(w.groups),
         .help = "NAME  group in the certificate; may be repeated"},
        {.name = "ttl",
         OPTION_IN(w.ttl),
         .help = "DURATION  lifetime of the certificate (default: 720h; at most 8760h)"},
        {.name = "address",
         OPTION_IN(w.address),
         .help = "URL  address at which the user reaches the API (default: the cluster's "
                 "address, and the masters in your kubeconfig)"},
        {.name = "oidc-issuer-url",
         OPTION_IN(w.issuer),
         .help = "URL  provider to log in at, instead of a certificate"},
        {.name = "oidc-client-id",
         OPTION_IN(w.client_id),
         .help = "ID  client ID at that provider"},
        {.name = "oidc-client-secret",
         OPTION_IN(w.client_secret),
         .help = "TEXT  client secret, for providers that require one even of public clients"},
        {.name = "oidc-extra-scope",
         OPTION_IN(w.scopes),
         .help = "SCOPE  scope to ask the provider for, such as email or groups; may be repeated"},
    };
    int rc = CLI_PARSE(c, about_kubeconfig, rows);
    if (!rc) w.user = c->operands[0];
    if (!rc && check_kubeconfig_args(&w, err)) rc = cli_usage(c, "%s", err->text);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = user_kubeconfig_create(&w, c->session, err);
    mem_free(w.groups.items);
    mem_free(w.scopes.items);
    return rc;
}
