/* Implements the built-in Kubernetes signers for CertificateSigningRequests, using the key of the cluster's CA:
 *
 *   kubernetes.io/kube-apiserver-client           Client certificates for the API, except for system:masters.
 *   kubernetes.io/kube-apiserver-client-kubelet   Client certificates with which nodes call the API.
 *   kubernetes.io/kubelet-serving                 Serving certificates for nodes. */
#pragma once

#include "actors/admission/issuers/certificates.h"

struct csr_ca;

struct master_certificate_issuer {
    struct certificate_issuer base;
    struct csr_ca *ca;
};

/* If `ca_key_file` is NULL, the issuer only approves requests. */
int master_certificate_issuer_open(struct master_certificate_issuer *m, const char *ca_file,
                                   const char *ca_key_file, struct error *err);
