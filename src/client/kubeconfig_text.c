#include "client/kubeconfig_text.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

/* Appends a line unless `value` is NULL. A JSON string is valid YAML, whatever characters it has. */
static void put_quoted_line(const char *start, const char *value, struct buf *out)
{
    if (!value) return;
    buf_puts(out, start);
    json_write_str(str_of(value), out);
    buf_putc(out, '\n');
}

static void put_data_line(const char *field, struct str pem, struct buf *out)
{
    if (!pem.n) return;
    buf_printf(out, "    %s-data: ", field);
    base64_encode(pem, out);
    buf_putc(out, '\n');
}

static void put_login_option(const char *name, const char *value, struct buf *out)
{
    mem_auto char *word = mem_printf("--oidc-%s=%s", name, value);
    put_quoted_line("      - ", word, out);
}

static void put_login_plugin(const struct kubeconfig_contents *c, struct buf *out)
{
    buf_puts(
        out,
        "    exec:\n"
        "      apiVersion: client.authentication.k8s.io/v1\n"
        "      interactiveMode: IfAvailable\n"
        "      installHint: install kubelogin, for example with 'kubectl krew install oidc-login'\n"
        "      command: kubectl-oidc_login\n"
        "      args:\n"
        "      - get-token\n");
    put_login_option("issuer-url", c->issuer, out);
    put_login_option("client-id", c->client_id, out);
    if (c->client_secret) put_login_option("client-secret", c->client_secret, out);
    for (const char *const *scope = c->scopes; scope && *scope; scope++)
        put_login_option("extra-scope", *scope, out);
}

void kubeconfig_text_put(const struct kubeconfig_contents *c, struct buf *out)
{
    const struct kubeconfig_server *end = c->servers + c->server_count;
    put_quoted_line("apiVersion: v1\nkind: Config\ncurrent-context: ", c->servers->name, out);
    buf_puts(out, "clusters:\n");
    for (const struct kubeconfig_server *s = c->servers; s < end; s++) {
        put_quoted_line("- name: ", s->name, out);
        put_quoted_line("  cluster:\n    server: ", s->url, out);
        put_quoted_line("    tls-server-name: ", s->tls_name, out);
        put_data_line("certificate-authority", c->ca, out);
    }
    buf_puts(out, "contexts:\n");
    for (const struct kubeconfig_server *s = c->servers; s < end; s++) {
        put_quoted_line("- name: ", s->name, out);
        put_quoted_line("  context:\n    cluster: ", s->name, out);
        put_quoted_line("    user: ", c->user, out);
        put_quoted_line("    namespace: ", c->ns, out);
    }
    put_quoted_line("users:\n- name: ", c->user, out);
    buf_puts(out, "  user:\n");
    if (c->issuer) put_login_plugin(c, out);
    put_data_line("client-certificate", c->certificate, out);
    put_data_line("client-key", c->key, out);
}
