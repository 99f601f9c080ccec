/* What the API server itself changes in objects before they are stored. Pure. */
#ifndef LOGSHIP_API_WRITE_PREPARE_H
#define LOGSHIP_API_WRITE_PREPARE_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Appends `doc` with this namespace and name (name.p == NULL: unchanged), and without
 * managedFields, selfLink and clusterName. The stringData of a Secret is merged into its data. */
void prepare_metadata(const struct kind *kind, struct mp doc, struct str name, struct str ns,
                      struct buf *out);
/* The same for the configuration of an apply, whose manager owns stringData and not data. */
void prepare_names(struct mp doc, struct str name, struct str ns, struct buf *out);
/* Appends a new object without the metadata that only the server sets. */
void prepare_without_system_fields(struct mp doc, struct buf *out);
/* Appends the new object `doc` with the status that its kind begins with; the kind's actor may add
 * to it. The spec of a CertificateSigningRequest gets the UserInfo `user`. */
void prepare_new(const struct kind *kind, struct mp doc, struct mp user, int64_t now_s,
                 struct buf *out);
/* Is it CertificateSigningRequest? */
bool prepare_is_signing_request(const struct kind *kind);
/* Appends a CertificateSigningRequest with the times that its conditions lack: of the last update,
 * and of the last transition, which is taken from `old` if the condition has not changed. */
void prepare_condition_times(struct mp doc, struct mp old, int64_t now_s, struct buf *out);

#endif
