/* Turns the settings from a kubeconfig into what a connection needs: a TLS configuration and request headers. It reads
 * the files that the kubeconfig names, and runs its exec credential plugin. */
#pragma once

#include "base/digest.h"
#include "client/credential_plugin.h"
#include "net/tls/tls.h"

/* The advice for a kubeconfig that only kubectl can use. */
#define KUBECTL_PROXY_REMEDY "run 'kubectl proxy' and add --server http://127.0.0.1:8001"

/* The credentials as texts, wherever the kubeconfig keeps them. They may point into the struct kubeconfig. */
struct credential_texts {
    struct tls_client_texts tls;
    struct str bearer;
    struct buf ca, cert, key, token, packed; /* What the files and the plugin have supplied. */
    struct plugin_answer plugin;
};
/* Reads the credentials for a program that uses no proxy. The caller must free *out even after a failure. */
MUST_CHECK int credential_texts_read(const struct kube_access *a, struct credential_texts *out,
                                     struct error *err);
void credential_texts_free(struct credential_texts *t);

/* Connections hold references to their TLS configuration, because they may outlast a renewal of the credentials. */
struct client_tls {
    struct tls_config *config;
    struct digest texts;
    unsigned references;
};
/* Both functions accept NULL. */
struct client_tls *client_tls_ref(struct client_tls *tls);
void client_tls_unref(struct client_tls *tls);

struct credentials {
    struct client_tls *tls; /* It is NULL for plain HTTP. */
    /* Header lines to send with every request, such as "Authorization: ...\r\n". */
    struct buf headers;
    int64_t expires_ms;  /* The Unix time at which they must be loaded again, or 0 for never. */
    uint64_t plugin_run; /* The run of the plugin that has supplied them, or 0. */
    bool is_rejected;    /* The caller sets this to make the next load run the plugin again. */
};

/* Replaces *c, which is zeroed or holds earlier credentials, unless it fails. c->tls changes only if a certificate or
 * key has changed. */
MUST_CHECK int credentials_load(const struct kube_access *access, bool secure,
                                enum plugin_wait wait, struct credentials *c, struct error *err);
void credentials_free(struct credentials *c);
/* Returns whether Logship generated the CA, which then belongs to exactly one cluster. */
bool credentials_have_logship_ca(const struct kube_access *access);
