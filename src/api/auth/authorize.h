/* Decides whether a request may do what it asks for, and refuses it in Kubernetes' words. */
#ifndef LOGSHIP_API_AUTH_AUTHORIZE_H
#define LOGSHIP_API_AUTH_AUTHORIZE_H

#include "api/auth/authorizer.h"
#include "api/server/request.h"

/* What a request for this route does. `selected`: the one name that its field selector allows, or
 * p == NULL. Pure. */
struct rbac_access access_of_route(const struct route *route, uint32_t verb, struct str selected);

/* What the request does, whatever its path is. `verb`: of a request for a resource. `word`: memory for another verb. */
enum { METHOD_TEXT = 16 };
struct rbac_access access_of_request(struct request *r, uint32_t verb, char word[METHOD_TEXT]);

/* The field by which a request for a collection concerns only what is on one node, or NULL. */
const char *authorize_node_field(const struct kind *kind);

/* May the request's user do this? False: answered, with 403 or 503. */
bool authorize(struct request *r, const struct rbac_access *a);
bool authorize_route(struct request *r, uint32_t verb);
/* Would this node be refused only because its pod has not reached this master yet? The leader sends
 * pods to nodes as soon as they are bound, and nodes ask any master about them. */
bool authorize_is_early(struct request *r, uint32_t verb);
bool authorize_path(struct request *r); /* a path of no resource */
/* A path of a resource that is not served: only clients that could use it learn that. */
bool authorize_unknown(struct request *r);

/* Reading a Secret as it was: old passwords may still open something. p == NULL: all namespaces, all names. */
struct rbac_access access_to_old_secrets(struct str ns, struct str name);
/* May the request read its route's object as it was? Without an answer. */
bool authorize_past_quietly(struct request *r);

/* 403 with the route's object in the details: 'roles.rbac.authorization.k8s.io "x" is forbidden:
 * ...' */
void authorize_refuse(struct request *r, struct str name, const char *why);

/* The name of the node that the request's user is; n == 0: it is none, or may do everything. */
struct str authorize_node(struct request *r);

/* The request's user, also an impersonated one. */
struct request_user {
    struct rbac_user user;
    struct buf groups; /* what user.groups points into */
};
void request_user_init(struct request_user *u, struct request *r);
void request_user_free(struct request_user *u);

#endif
