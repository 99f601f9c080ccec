/* Answers. Each function here ends the exchange, except those from reply_warn on. */
#ifndef LOGSHIP_API_SERVER_REPLY_H
#define LOGSHIP_API_SERVER_REPLY_H

#include "api/encoding/status.h"
#include "api/server/request.h"

/* The value, in the form that the client asked for. Changes `json`. */
void reply_json(struct request *r, int code, struct buf *json);
void reply_doc(struct request *r, int code, struct mp doc);
/* These two may have to ask a conversion webhook first. */
void reply_object(struct request *r, int code, struct object *o);
void reply_scale(struct request *r, struct object *o); /* the object's Scale */
void reply_bytes(struct request *r, int code, const char *content_type, struct str body);
void reply_text(struct request *r, int code, const char *text);
void reply_status(struct request *r, const struct status *s);

/* A Status with this message. `reason` NULL: the usual one for the code. Where Kubernetes does so,
 * the details name the route's resource. */
void reply_error(struct request *r, int code, const char *reason, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void reply_not_found(struct request *r); /* the route's object */
/* Another object that the request needs: `resource` like "namespaces". */
void reply_missing(struct request *r, const char *resource, struct str name);
/* The client named a resourceVersion that is higher than the current one. */
void reply_version_too_large(struct request *r, uint64_t wanted, uint64_t current);
void reply_no_such_path(struct request *r);
void reply_no_such_method(struct request *r);

/* 422, of the route's kind or of another one. */
void reply_invalid(struct request *r, struct str name, const struct causes *causes);
void reply_invalid_as(struct request *r, const char *group, const char *kind, struct str name,
                      const struct causes *causes);
void reply_invalid_field(struct request *r, const char *group, const char *kind, struct str name,
                         const char *reason, const char *field, const char *message);
/* A query parameter is wrong. Kubernetes has a kind for the parameters of each method. */
void reply_invalid_param(struct request *r, const char *reason, const char *param,
                         const char *message);

/* The object that a command made; a Status when it has been removed since. */
void reply_result(struct request *r, int code, const struct result *result);
/* Why a command was refused. `name`: of the object in the details; p == NULL: the route's. */
void reply_refusal(struct request *r, struct str name, const struct result *result);

/* Adds a Warning header to the answer. Long texts are cut, and only the first warnings are sent. */
void reply_warn(struct request *r, struct str text);
/* The header lines for an answer that the caller writes itself. Call it once. */
const char *reply_headers(struct request *r);

/* For a large answer that the caller writes in pieces. reply_compress comes before the answer begins, and
 * returns NULL if the client takes no compressed one. reply_piece returns how many bytes are queued. */
struct gzip;
bool reply_may_compress(const struct request *r);
struct gzip *reply_compress(struct request *r);
size_t reply_piece(struct request *r, struct gzip *g, struct str piece, bool last);

#endif
