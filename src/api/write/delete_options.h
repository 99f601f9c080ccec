/* Parses DeleteOptions from the request body or the query parameters. */
#pragma once

#include "api/write/write.h"

struct delete_options {
    struct write_options write;
    int32_t grace_s; /* The grace period, or -1 for the object's default. */
    enum propagation propagation;
    bool names_orphans; /* The client set orphanDependents instead of propagationPolicy. */
    bool cascades;      /* The client set orphanDependents to false. */
    bool has_uid;
    struct uid uid;
    uint64_t revision; /* The resourceVersion precondition, or 0 if there is none. */
};
/* Parses the request's DeleteOptions. If they are invalid, it sends an error response and returns false. */
MUST_CHECK bool delete_options_parse(struct request *r, struct delete_options *out);
/* Like delete_options_parse, but reads the options from `doc`. The caller must have set out->write. */
MUST_CHECK bool delete_options_read(struct request *r, struct mp doc, struct delete_options *out);
struct command *delete_command(struct request *r, const struct delete_options *o, istr ns,
                               struct str name);
