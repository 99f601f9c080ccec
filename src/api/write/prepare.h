/* The changes that the API server itself makes to objects before they are stored. This module does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Appends `doc` with this namespace and name, and without managedFields, selfLink and clusterName. If name.p is NULL,
 * the name is unchanged. A Secret's stringData is merged into its data, and repeated owner references are dropped. */
void prepare_metadata(const struct kind *kind, struct mp doc, struct str name, struct str ns,
                      struct buf *out);
/* Like prepare_metadata, but leaves stringData and owners alone. It is meant for an apply configuration, whose manager
 * owns stringData and not data. */
void prepare_names(struct mp doc, struct str name, struct str ns, struct buf *out);
/* Appends a new object without the metadata that only the server sets. */
void prepare_without_system_fields(struct mp doc, struct buf *out);
/* Appends the new object `doc` with the initial status of its kind, to which the kind's actor may add. The spec of a
 * CertificateSigningRequest gets the requester from the UserInfo `user`. */
void prepare_new(const struct kind *kind, struct mp doc, struct mp user, int64_t now_s,
                 struct buf *out);
/* Returns whether the kind is CertificateSigningRequest. */
bool prepare_is_signing_request(const struct kind *kind);
/* Appends the document of a status write with the times that the client has omitted, or returns false if the kind has
 * none. They are those of a CertificateSigningRequest's conditions and of a PersistentVolume's phase. A transition time
 * is taken from `old` if there was no transition. */
bool prepare_status_times(const struct kind *kind, struct mp doc, struct mp old, int64_t now_s,
                          struct buf *out);
