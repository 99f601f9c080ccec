#include "client.h"

#include "machine.h"

#include "base/mem.h"
#include "net/conn/conn_internal.h"
#include "net/tls/key_list.h"
#include "net/tls/pki.h"
#include "net/tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#define TEN_TIMES(text) text text text text text text text text text text
#define UID_OID         "1.3.6.1.4.1.57683.2"

enum { DAY_S = 24 * 3600, HANDSHAKE_FLIGHTS = 4, TWIN_OFFSET = 20000 };

static struct certificate {
    const char *name;
    const char *subject; /* Attributes of the form TYPE=VALUE, separated by commas. */
    bool is_valid;
    bool is_self_signed, is_for_servers;
    long age_s; /* How long ago its two days of validity began, if not one day ago. */
    SSL_CTX *context;
} certificates[] = {
    {.name = "", .is_valid = true},
    {.name = "user",
     .is_valid = true,
     .subject = "O=readers,O=others,CN=ignored,CN=alice," UID_OID "=7"},
    {.name = "node", .is_valid = true, .subject = "O=system:nodes,CN=system:node:n1"},
    {.name = "peer", .is_valid = true, .subject = "CN=logship-master-2"},
    {.name = "master", .is_valid = true, .subject = "O=system:masters,CN=logship-master-1"},
    {.name = "foreign", .subject = "O=system:masters,CN=logship-master-2", .is_self_signed = true},
    {.name = "expired", .subject = "O=system:masters,CN=logship-master-2", .age_s = 3L * DAY_S},
    {.name = "early", .subject = "O=system:masters,CN=logship-master-2", .age_s = -DAY_S},
    {.name = "server", .subject = "O=system:masters,CN=logship-master-2", .is_for_servers = true},
    {.name = "nameless", .subject = "O=system:masters"},
    {.name = "long-name", .subject = "O=system:masters,CN=" TEN_TIMES(TEN_TIMES("abc"))},
    {.name = "two-uids", .subject = "O=system:masters,CN=a," UID_OID "=1," UID_OID "=2"},
};

static struct key_list authority;

void client_make_authority(void)
{
    const struct pki_request server = {.common_name = "logship-master-1",
                                       .organizations = (const char *[]){"system:masters", NULL},
                                       .names = (const char *[]){"127.0.0.1", NULL},
                                       .days = 365};
    const char *ca = machine_path("ca"), *key = machine_path("ca.key");
    machine_must(pki_make_ca(ca, key, "fuzzer", &machine_error));
    machine_must(pki_issue(ca, key, &server, machine_path("server"), machine_path("server.key"),
                           &machine_error));
    machine_must(key_list_load(&authority, ca, &machine_error));
    machine_must(key_list_load(&authority, key, &machine_error));
}

/* pki.h would refuse to issue most of these certificates. */
static void certificate_issue(const struct certificate *c)
{
    key_list_auto struct key_list own = {0};
    X509 *x = X509_new();
    X509_NAME *subject = X509_get_subject_name(x);
    long age_s = c->age_s ? c->age_s : DAY_S;
    key_list_make_key(&own, KEY_EC);
    for (struct str rest = str_of(c->subject), value, type; str_split(&rest, ',', &value);) {
        str_split(&value, '=', &type);
        if (!X509_NAME_add_entry_by_txt(subject, istr_get(type), V_ASN1_UTF8STRING,
                                        (const unsigned char *)value.p, (int)value.n, -1, 0))
            machine_fail("the certificate '%s' has an invalid subject", c->name);
    }
    X509_EXTENSION *usage = X509V3_EXT_conf_nid(NULL, NULL, NID_ext_key_usage,
                                                c->is_for_servers ? "serverAuth" : "clientAuth");
    X509_add_ext(x, usage, -1);
    X509_EXTENSION_free(usage);
    X509_set_version(x, X509_VERSION_3);
    X509_set_issuer_name(x, c->is_self_signed ? subject
                                              : X509_get_subject_name(authority.certificates[0]));
    X509_gmtime_adj(X509_getm_notBefore(x), -age_s);
    X509_gmtime_adj(X509_getm_notAfter(x), 2L * DAY_S - age_s);
    X509_set_pubkey(x, own.keys[0]);
    if (!X509_sign(x, c->is_self_signed ? own.keys[0] : authority.keys[0], EVP_sha256()) ||
        !SSL_CTX_use_certificate(c->context, x) || !SSL_CTX_use_PrivateKey(c->context, own.keys[0]))
        machine_fail("the certificate '%s' cannot be issued", c->name);
    X509_free(x);
}

static const struct certificate *certificate_get(struct str name)
{
    for (struct certificate *c = certificates; c < certificates + COUNT_OF(certificates); c++) {
        if (!str_is(name, c->name)) continue;
        if (c->context) return c;
        c->context = SSL_CTX_new(TLS_client_method());
        if (c->subject) certificate_issue(c);
        return c;
    }
    return NULL;
}

/* --- Connections without a handshake --- */

/* Each port with TLS has a twin without it, which passes its connections to the same server. */
static struct arrival {
    const struct certificate *certificate;
    bool speaks_http2;
    const struct conn *conn;
} arrival;

static bool twin_accepted(void *arg, struct conn *c)
{
    const struct conn_listener_options *port = arg;
    /* An input may make the server connect to a twin itself. */
    if (!arrival.certificate) return false;
    arrival.conn = c;
    arrival.speaks_http2 &= port->http2;
    X509 *shown = SSL_CTX_get0_certificate(arrival.certificate->context);
    if (shown) {
        c->peer = mem_new(struct tls_peer);
        machine_must(tls_read_names(X509_get_subject_name(shown), c->peer, &machine_error));
    }
    return port->accepted(port->arg, c);
}

typeof(conn_listen) __real_conn_listen, __wrap_conn_listen;
int __wrap_conn_listen(struct conn_listener **out, const struct conn_listener_options *options,
                       struct error *err)
{
    int rc = __real_conn_listen(out, options, err);
    if (rc || !options->tls) return rc;
    struct conn_listener *twin;
    mem_auto char *address = mem_printf(
        "127.0.0.1:%lu", strtoul(strrchr(options->address, ':') + 1, NULL, 10) + TWIN_OFFSET);
    return __real_conn_listen(
        &twin,
        &(struct conn_listener_options){.loop = options->loop,
                                        .address = address,
                                        .accepted = twin_accepted,
                                        .arg = mem_copy(options, sizeof *options)},
        err);
}

typeof(conn_speaks_http2) __real_conn_speaks_http2, __wrap_conn_speaks_http2;
bool __wrap_conn_speaks_http2(const struct conn *c)
{
    return c == arrival.conn ? arrival.speaks_http2 : __real_conn_speaks_http2(c);
}

/* --- The connection --- */

/* The server shares OpenSSL's queue of errors with its client here, because both run on one thread. */
static bool client_must_wait(struct client *c, int result)
{
    if (!c->ssl) return result < 0 && errno == EAGAIN;
    int problem = SSL_get_error(c->ssl, result);
    ERR_clear_error();
    return problem == SSL_ERROR_WANT_READ || problem == SSL_ERROR_WANT_WRITE;
}

static void client_shake_hands(struct client *c, const struct certificate *own, bool asks_for_http2)
{
    c->ssl = SSL_new(own->context);
    SSL_set_fd(c->ssl, c->fd);
    if (asks_for_http2) SSL_set_alpn_protos(c->ssl, (const unsigned char *)"\2h2\10http/1.1", 12);
    for (int flights = 0, result; (result = SSL_connect(c->ssl)) != 1 && !c->has_ended; flights++) {
        if (flights == HANDSHAKE_FLIGHTS) machine_fail("the server does not finish the handshake");
        c->has_ended = !client_must_wait(c, result);
        machine_settle();
    }
    const unsigned char *protocol;
    unsigned size;
    SSL_get0_alpn_selected(c->ssl, &protocol, &size);
    c->speaks_http2 = size == strlen("h2");
    client_receive(c);
}

bool client_connect(struct client *c, unsigned port, enum client_way way, struct str certificate,
                    bool asks_for_http2)
{
    const struct certificate *own = certificate_get(certificate);
    if (!own || (way == CLIENT_PLAIN && !own->is_valid)) return false;
    if (way == CLIENT_PLAIN)
        arrival = (struct arrival){.certificate = own, .speaks_http2 = asks_for_http2};
    int fd = machine_connect(port + (way == CLIENT_PLAIN ? TWIN_OFFSET : 0));
    machine_settle();
    *c = (struct client){.fd = fd, .speaks_http2 = arrival.speaks_http2};
    arrival = (struct arrival){0};
    if (way == CLIENT_TLS) client_shake_hands(c, own, asks_for_http2);
    return true;
}

/* Returns whether anything was waiting. */
static bool client_read(struct client *c)
{
    static char piece[64 * 1024];
    size_t before = c->received.len;
    while (!c->has_ended) {
        int n = c->ssl ? SSL_read(c->ssl, piece, sizeof piece)
                       : (int)recv(c->fd, piece, sizeof piece, 0);
        if (n > 0)
            buf_append(&c->received, piece, (size_t)n);
        else if (client_must_wait(c, n))
            break;
        else
            c->has_ended = true;
    }
    return c->received.len > before;
}

void client_receive(struct client *c)
{
    do machine_settle();
    while (client_read(c));
}

/* What does not fit into the socket is dropped, because the server may have stopped reading for good. */
void client_send(struct client *c, struct str bytes)
{
    if (c->has_ended || !bytes.n) return;
    if (c->ssl && SSL_write(c->ssl, bytes.p, (int)bytes.n) <= 0) {
        ERR_clear_error();
        client_finish(c);
    }
    if (!c->ssl) (void)send(c->fd, bytes.p, bytes.n, MSG_NOSIGNAL);
}

void client_finish(struct client *c)
{
    if (c->ssl && !c->has_ended) SSL_shutdown(c->ssl);
    ERR_clear_error();
    if (c->fd >= 0) shutdown(c->fd, SHUT_WR);
    client_receive(c);
}

void client_close(struct client *c)
{
    SSL_free(c->ssl);
    if (c->fd >= 0) close(c->fd);
    c->ssl = NULL;
    c->fd = -1;
    c->has_ended = true;
    machine_settle();
}
