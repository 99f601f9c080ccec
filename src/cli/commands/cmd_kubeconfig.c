/* `logship kubeconfig` makes a kubeconfig for another person, and can give that person a role. */
#include "cli/commands/commands.h"

#include "api/auth/oidc/authentication_config.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "client/kubeconfig_text.h"
#include "master/keys/renewal.h"
#include "net/tls/pki.h"
#include "proto/node/join_token.h"
#include "proto/scalar/address.h"
#include "proto/scalar/duration.h"
#include "proto/scalar/names.h"
#include "proto/scalar/timefmt.h"
#include "setup/users/new_user.h"
#include "terminal/print.h"

#include <stdio.h>
#include <unistd.h>

static const char about_kubeconfig[] =
    "Make a kubeconfig for another person: logship kubeconfig USER\n\n"
    "  logship kubeconfig alice --role edit -n shop --out alice.conf\n"
    "  logship kubeconfig bob --group developers --ttl 168h --out bob.conf\n"
    "  logship kubeconfig staff --oidc-issuer-url https://id.example.com --oidc-client-id "
    "cluster\n\n"
    "The file holds a new key and a certificate that the cluster signs. A certificate cannot be\n"
    "revoked, so remove its roles instead. With --oidc-issuer-url, the file holds no key, and\n"
    "its user logs in at that provider with the kubectl plugin kubelogin.";

enum {
    KUBECONFIG_SERVERS_MAX = 16,
    TTL_MIN_S = 600,
    TTL_DEFAULT_S = 30 * 86400,
    TTL_MAX_S = 365 * 86400
};

struct kubeconfig_args {
    struct access_options access;
    const char *user, *role, *ns, *ttl, *address, *out, *issuer, *client_id, *client_secret;
    struct option_list groups, scopes;
    int64_t seconds;
};

static int check_certificate_args(struct kubeconfig_args *w, struct error *err)
{
    int64_t ns = 0;
    if (w->client_id || w->client_secret || w->scopes.count)
        return error_set(err, E_INVALID, "the --oidc options need --oidc-issuer-url");
    w->seconds = !w->ttl                                     ? TTL_DEFAULT_S
                 : duration_parse(str_of(w->ttl), &ns, NULL) ? 0
                                                             : ns / 1000000000;
    if (w->seconds < TTL_MIN_S || w->seconds > TTL_MAX_S)
        return error_set(err, E_INVALID, "--ttl must be a time from 10m to 8760h");
    for (size_t i = 0; i < w->groups.count; i++)
        if (strcmp(w->groups.items[i], "system:masters") == 0)
            return error_set(err, E_INVALID,
                             "the permissions of system:masters could never be taken back; use "
                             "--role cluster-admin");
    return 0;
}

static int check_kubeconfig_args(struct kubeconfig_args *w, struct error *err)
{
    struct server_url url;
    if (w->ns && name_check_dns_label(str_of(w->ns)))
        return error_set(err, E_INVALID, "--namespace: %s", name_check_dns_label(str_of(w->ns)));
    if (w->address && (server_url_parse(w->address, &url, NULL) || !url.secure))
        return error_set(err, E_INVALID,
                         "--address must be a URL such as https://cluster.example.com:6443");
    if (w->out && files_exists(w->out))
        return error_set(err, E_EXISTS, "%s exists, and nothing is overwritten", w->out);
    if (!w->issuer) return check_certificate_args(w, err);
    const char *mistake = issuer_url_mistake(str_of(w->issuer));
    if (mistake) return error_set(err, E_INVALID, "--oidc-issuer-url %s", mistake);
    if (!w->client_id) return error_set(err, E_INVALID, "--oidc-issuer-url needs --oidc-client-id");
    if (w->role)
        return error_set(err, E_INVALID,
                         "with --oidc-issuer-url, the provider decides the user name; give roles "
                         "with 'kubectl create rolebinding'");
    if (!w->ttl && !w->groups.count) return 0;
    return error_set(err, E_INVALID,
                     "with --oidc-issuer-url, the provider decides the groups and the lifetime");
}

/* Returns the URL of the cluster's address, or NULL if it has none. */
static const char *cluster_url(struct session *s)
{
    struct session_answer session_answer_auto a = {0};
    struct error ignored; /* The next request reports the failure. */
    session_request(s, &(struct session_call){.method = "GET", .path = JOIN_PATH}, &a, &ignored);
    struct str address = mp_str(mp_get(mp_read_buf(&a.packed), "address"));
    mem_auto char *url = mem_printf("https://%.*s", STR_ARGS(address));
    return address.n ? istr_of(url) : NULL;
}

/* Lists the cluster's address and the masters that the caller's kubeconfig knows, unless --address replaces them. */
static size_t list_servers(const struct kubeconfig_args *w, struct session *s,
                           struct kubeconfig *files, const struct kube_access *own,
                           struct kubeconfig_server out[KUBECONFIG_SERVERS_MAX])
{
    const char *shared = w->address ? w->address : w->access.server ? NULL : cluster_url(s);
    size_t count = 0, at = 0;
    if (shared) out[count++] = (struct kubeconfig_server){.name = SHARED_CONTEXT, .url = shared};
    if (w->address) return count;
    const char *own_name = own->context ? own->context : SHARED_CONTEXT;
    if (!shared || strcmp(own_name, SHARED_CONTEXT) != 0)
        out[count++] = (struct kubeconfig_server){
            .name = own_name, .url = own->server, .tls_name = own->tls_server_name};
    if (w->access.server) return count;
    for (const char *name;
         count < KUBECONFIG_SERVERS_MAX && (name = access_other_master(files, own, &at));) {
        struct kube_access other;
        if ((shared && strcmp(name, SHARED_CONTEXT) == 0) ||
            kubeconfig_choose(files, &(struct kube_choice){.context = name}, &other, NULL))
            continue;
        out[count++] = (struct kubeconfig_server){
            .name = name, .url = other.server, .tls_name = other.tls_server_name};
    }
    return count;
}

static void print_summary(const struct kubeconfig_args *w, const struct kubeconfig_contents *c,
                          const struct buf *binding)
{
    char until[TIME_TEXT];
    struct server_url url;
    struct ip ip;
    if (c->certificate.n) {
        time_format_s(pki_expires(c->certificate), until);
        print_line(stderr, "The certificate of %s is valid until %s.", w->user, until);
    }
    if (binding->len)
        print_line(stderr, "%s has the role %s. To take it back: kubectl delete %s", w->user,
                   w->role, binding->data);
    else if (!w->issuer)
        print_line(
            stderr,
            "No role was given. Add --role, unless the user or one of its groups has one already.");
    if (!server_url_parse(c->servers->url, &url, NULL) &&
        ip_parse(address_host(url.address), &ip) && ip_is_loopback(ip))
        print_line(stderr, "%s is reachable only from this machine; --address names another.",
                   c->servers->url);
}

static int write_kubeconfig(const char *path, const struct kubeconfig_contents *c,
                            struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    kubeconfig_text_put(c, &text);
    if (path) return files_replace(path, text.data, text.len, 0600, true, err);
    return fputs(text.data, stdout) < 0 || fflush(stdout) ? files_errno(err, "write", "the output")
                                                          : 0;
}

/* The role comes last, so that a failure leaves no permissions behind that nobody knows of. */
static int make_kubeconfig(const struct kubeconfig_args *w, struct session *s,
                           struct kubeconfig_contents *c, struct error *err)
{
    buf_auto struct buf certificate = BUF_INIT, key = BUF_INIT, binding = BUF_INIT;
    int rc = w->role ? new_user_check_role(s, w->role, w->ns, err) : 0;
    if (!rc && !w->issuer)
        rc = new_user_certificate(s, w->user, w->groups.items, w->seconds, &certificate, &key, err);
    c->certificate = buf_str(&certificate);
    c->key = buf_str(&key);
    if (!rc) rc = write_kubeconfig(w->out, c, err);
    if (!rc && w->role && (rc = new_user_bind(s, w->user, w->role, w->ns, &binding, err)))
        error_wrap(err, rc, "the kubeconfig was written, but the role was not given");
    if (!rc) print_summary(w, c, &binding);
    return rc;
}

static int run_kubeconfig(const struct kubeconfig_args *w, struct kubeconfig *files,
                          struct error *err)
{
    struct kubeconfig_server servers[KUBECONFIG_SERVERS_MAX];
    struct kube_access own = {0};
    struct session *s = NULL;
    buf_auto struct buf ca = BUF_INIT;
    int rc = access_find(&w->access, files, &own, err);
    if (!rc && own.insecure)
        rc = error_set(
            err, E_INVALID,
            "the new kubeconfig needs the cluster's CA, but yours skips the verification");
    if (!rc && !own.ca.text.p && own.ca.file) rc = text_file_read(own.ca.file, &ca, err);
    if (!rc) rc = session_open(&w->access, "logship-kubeconfig", &s, err);
    if (rc) return rc;
    struct kubeconfig_contents c = {.servers = servers,
                                    .server_count = list_servers(w, s, files, &own, servers),
                                    .ca = own.ca.text.p ? own.ca.text : buf_str(&ca),
                                    .user = w->user,
                                    .ns = w->ns,
                                    .issuer = w->issuer,
                                    .client_id = w->client_id,
                                    .client_secret = w->client_secret,
                                    .scopes = w->scopes.items};
    rc = make_kubeconfig(w, s, &c, err);
    session_close(s);
    return rc;
}

static int cmd_kubeconfig(int argc, char **argv)
{
    struct kubeconfig_args w = {0};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "out",
         OPTION_IN(w.out),
         .help = "FILE  new file that only its owner can read (default: standard output)"},
        {.name = "role",
         OPTION_IN(w.role),
         .help = "NAME  ClusterRole for the user, such as view, edit, admin or cluster-admin"},
        {.name = "namespace",
         OPTION_IN(w.ns),
         .help =
             "NAME  default namespace of the kubeconfig, and the only one in which --role applies"},
        {.name = "n", OPTION_IN(w.ns), .help = "NAME  same as --namespace"},
        {.name = "group",
         OPTION_IN(w.groups),
         .help = "NAME  group in the certificate; may be repeated"},
        {.name = "ttl",
         OPTION_IN(w.ttl),
         .help = "TIME  lifetime of the certificate (default: 720h; at most 8760h)"},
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
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("kubeconfig", about_kubeconfig, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    if (words != 1 || !*argv[1]) {
        fputs("logship kubeconfig: name one user\nTry 'logship kubeconfig --help'.\n", stderr);
        return 2;
    }
    struct error err = {0};
    struct kubeconfig *files = kubeconfig_new();
    w.user = argv[1];
    rc = check_kubeconfig_args(&w, &err);
    if (!rc) rc = run_kubeconfig(&w, files, &err);
    kubeconfig_free(files);
    mem_free(w.groups.items);
    mem_free(w.scopes.items);
    return rc ? cli_fail("kubeconfig", &err) : 0;
}

const struct verb verb_kubeconfig = {
    .name = "kubeconfig", .summary = "Make a kubeconfig for another person", .run = cmd_kubeconfig};
