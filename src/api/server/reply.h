/* Sends responses. Each function ends the HTTP exchange, except for reply_warn and those declared after it. */
#pragma once

#include "api/encoding/status.h"
#include "api/server/request.h"

/* Responds with the JSON value, converted to the format that the client requested. It may modify `json`. */
void reply_json(struct request *r, int code, struct buf *json);
void reply_doc(struct request *r, int code, struct mp doc);
/* Responds with the object. It may have to call a conversion webhook first. */
void reply_object(struct request *r, int code, struct object *o);
/* Responds with the object's Scale. It may have to call a conversion webhook first. */
void reply_scale(struct request *r, struct object *o);
void reply_bytes(struct request *r, int code, const char *content_type, struct str body);
void reply_text(struct request *r, int code, const char *text);
void reply_status(struct request *r, const struct status *s);

/* Responds with a Status that has the formatted message. If `reason` is NULL, the usual reason for `code` is used. The
 * details name the route's resource for the codes where Kubernetes does so. */
void reply_error(struct request *r, int code, const char *reason, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Responds with 404 for the object that the route names. */
void reply_not_found(struct request *r);
/* Responds with 404 for another object that the request depends on. `resource` is a name such as "namespaces". */
void reply_missing(struct request *r, const char *resource, struct str name);
/* Responds with 504, because the client named a resourceVersion that is higher than the current one. */
void reply_version_too_large(struct request *r, uint64_t wanted, uint64_t current);
void reply_no_such_path(struct request *r);
void reply_no_such_method(struct request *r);

/* These three functions respond with 422 Invalid. reply_invalid names the route's kind, and the other two the given
 * kind. */
void reply_invalid(struct request *r, struct str name, const struct causes *causes);
void reply_invalid_as(struct request *r, const char *group, const char *kind, struct str name,
                      const struct causes *causes);
void reply_invalid_field(struct request *r, const char *group, const char *kind, struct str name,
                         const char *reason, const char *field, const char *message);
/* Responds with 422 for an invalid query parameter. As in Kubernetes, the error names the options kind of the HTTP
 * method, such as CreateOptions. */
void reply_invalid_param(struct request *r, const char *reason, const char *param,
                         const char *message);

/* Responds with the object that a command produced, or with a Status if that object has already been removed. */
void reply_result(struct request *r, int code, const struct result *result);
/* Responds with the reason why a command was rejected. `name` is the object name for the details; if name.p is NULL,
 * the route's name is used. */
void reply_refusal(struct request *r, struct str name, const struct result *result);

/* Adds a Warning header to the response. Long texts are truncated, and further warnings are dropped once the headers
 * are large. */
void reply_warn(struct request *r, struct str text);
/* Returns the header lines for a response that the caller writes itself. Call it only once per request. */
const char *reply_headers(struct request *r);

/* The following functions are for a large response that the caller writes in pieces. Call reply_compress before the
 * response starts; it returns NULL if the client does not accept gzip. reply_piece returns the number of bytes that are
 * queued for the client. */
struct gzip;
bool reply_may_compress(const struct request *r);
struct gzip *reply_compress(struct request *r);
size_t reply_piece(struct request *r, struct gzip *g, struct str piece, bool last);

/* Like reply_json with status 200, but a large body is converted and compressed on a bulk thread and sent later. The
 * call may take the memory of `json`. */
void reply_large_json(struct request *r, struct buf *json);
