/* Content negotiation: the Accept header, as far as Kubernetes' clients use it. */
#ifndef LOGSHIP_API_ENCODING_ACCEPT_H
#define LOGSHIP_API_ENCODING_ACCEPT_H

#include "base/str.h"

enum form_kind { FORM_OBJECT, FORM_TABLE, FORM_PARTIAL };
enum form_include { INCLUDE_METADATA, INCLUDE_NONE, INCLUDE_OBJECT }; /* in the rows of a table */

/* How an object or a list is written. */
struct form {
    unsigned char kind, include;
    bool beta;           /* meta.k8s.io/v1beta1 rather than v1 */
    bool yaml;           /* not in watches */
    bool pretty;         /* indented JSON */
    bool protobuf;       /* only for clients that accept nothing else */
    bool without_legacy; /* a table has no columns that Kubernetes has removed */
};
enum { FORMS = 36 };
unsigned form_id(struct form f); /* < FORMS; the same for all forms with the same compact JSON */

/* One media range of an Accept (or Content-Type) header. */
struct media {
    struct str type;   /* "application/json" */
    struct str params; /* ";as=Table;v=v1" */
};
bool media_next(struct str *rest, struct media *out);
struct str media_param(const struct media *m, const char *name); /* p == NULL: absent */

/* False: the client accepts nothing that can be served (406). An absent header accepts
 * everything. */
bool accept_form(struct str accept, struct str include_object, struct form *out);
/* The same for a watch, which has no form in YAML. */
bool accept_stream(struct str accept, struct str include_object, struct form *out);

/* Does the client accept a plain object, whatever it prefers? */
bool accept_plain(struct str accept);

/* Does this Accept-Encoding header allow gzip? */
bool accept_gzip(struct str accept_encoding);

/* The version of aggregated discovery that the client asks for ("v2", "v2beta1"), or NULL. */
const char *accept_aggregated(struct str accept);

#endif
