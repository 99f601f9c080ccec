/* A blocking client for one S3 bucket. It uses only the four operations that every S3-compatible server has:
 * PutObject, GetObject, DeleteObject and ListObjectsV2. Any thread may use a client, but only one at a time. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <stdatomic.h>
#include <stdint.h>

struct buf;

/* The client copies these settings. */
struct s3_settings {
    struct str endpoint; /* The server's URL, such as https://s3.eu-west-1.amazonaws.com. */
    struct str region, bucket, access_key, secret_key, session_token;
    struct str ca;     /* The trusted CAs in PEM. If it is empty, the system's CAs are used. */
    struct str proxy;  /* The URL of an HTTP proxy for an https endpoint, or empty. */
    bool virtual_host; /* The bucket is named in the host name instead of the path. */
};

struct s3_client;
/* Checks the settings, but does not contact the server yet. */
int s3_open(struct s3_client **out, const struct s3_settings *settings, struct error *err);
void s3_close(struct s3_client *s); /* `s` may be NULL. */

/* By default, a request gets three quick attempts, and none after a timeout, so that its failure is reported soon. */
struct s3_patience {
    unsigned ms; /* How long a request is repeated while its failure may be temporary. */
    /* Called on the request's thread before each pause. The key is "" for a list. It may be NULL. */
    void (*on_retry)(const char *key, const struct error *cause);
};
void s3_set_patience(struct s3_client *s, struct s3_patience patience);
/* Returns a client with its own connection for a parallel request, which must be closed before `s`. Parallel requests
 * provoke throttling, so it has at least ten seconds of patience. It repeats no request once *stopped is set. */
struct s3_client *s3_clone(const struct s3_client *s, const atomic_bool *stopped);

int s3_put(struct s3_client *s, const char *key, struct str bytes, struct error *err);
/* Returns whether the last response has announced that a lifecycle rule will delete its object. */
bool s3_last_object_expires(const struct s3_client *s);
/* Replaces the contents of `out` with the object. Returns E_NOTFOUND if the bucket exists but the object does not,
 * and E_DENIED if the server lists the object but refuses to return it. */
int s3_get(struct s3_client *s, const char *key, struct buf *out, struct error *err);
/* Deleting an object that does not exist is not an error. Returns E_DENIED if the server refuses. */
int s3_delete(struct s3_client *s, const char *key, struct error *err);
/* Calls `each` for the objects and folders directly below `prefix`, which is empty or ends with a slash. The names have
 * neither the prefix nor a trailing slash. `stamp` is a hash of the object's size, ETag and time. */
int s3_list(struct s3_client *s, const char *prefix,
            void (*each)(void *ctx, struct str name, uint64_t stamp), void *ctx, struct error *err);
