/* Turns the settings from a kubeconfig into what a connection needs: a TLS configuration and request headers. It reads
 * the files that the kubeconfig names, and runs its exec credential plugin. */
#pragma once

#include "client/kubeconfig.h"
#include "net/tls/tls.h"

/* The credentials as texts, wherever the kubeconfig keeps them. They may point into the struct kubeconfig. */
struct credential_texts {
    struct tls_client_texts tls;
    struct str bearer;
    struct buf ca, cert, key, token, packed; /* What the files and the plugin have supplied. */
};
/* The caller must free *out even after a failure. */
MUST_CHECK int credential_texts_read(const struct kube_access *a, struct credential_texts *out,
                                     struct error *err);
void credential_texts_free(struct credential_texts *t);

struct credentials {
    struct tls_config *tls; /* The TLS configuration, or NULL for plain HTTP. */
    /* Header lines to send with every request, such as "Authorization: ...\r\n". */
    struct buf headers;
};

MUST_CHECK int credentials_load(const struct kube_access *access, bool secure,
                                struct credentials *out, struct error *err);
void credentials_free(struct credentials *c);
/* Returns whether Logship generated the CA, which then belongs to exactly one cluster. */
bool credentials_have_logship_ca(const struct kube_access *access);

/* The credentials in the ExecCredential that an exec plugin has printed. exec_answer_parse stores the parsed document
 * in `packed`, into which these strings point. It does no I/O. */
struct exec_answer {
    struct str token, cert, key;
};
MUST_CHECK int exec_answer_parse(struct str json, struct buf *packed, struct exec_answer *out,
                                 struct error *err);
