/* Signs requests to S3 with AWS Signature Version 4. This code does no I/O. */
#pragma once

#include "base/buf.h"

struct s3_credentials {
    const char *access_key, *secret_key;
    const char *session_token; /* The token of temporary credentials, or "". */
};

struct s3_request {
    const char *method, *host, *region;
    /* The path and the query are percent-encoded already, and the query's parameters are sorted by name. */
    const char *path, *query;
    struct str body;
    int64_t time_s;
};

/* Appends the header lines that authenticate the request. The caller sends the Host header itself. */
void s3_sign(const struct s3_request *r, const struct s3_credentials *c, struct buf *headers);
