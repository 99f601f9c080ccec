/* DeleteOptions, from the body or from query parameters. */
#ifndef LOGSHIP_API_WRITE_DELETE_OPTIONS_H
#define LOGSHIP_API_WRITE_DELETE_OPTIONS_H

#include "api/write/write.h"

struct delete_options {
    struct write_options write;
    int32_t grace_s; /* -1: the object's default */
    enum propagation propagation;
    bool names_orphans; /* orphanDependents was given instead of propagationPolicy */
    bool cascades;      /* It was false. */
    bool has_uid;
    struct uid uid;
    uint64_t revision; /* 0: any */
};
/* False: answered. */
bool delete_options_parse(struct request *r, struct delete_options *out);
/* The same from a document. out->write must be set before. */
bool delete_options_read(struct request *r, struct mp doc, struct delete_options *out);
struct command *delete_command(struct request *r, const struct delete_options *o, istr ns,
                               struct str name);

#endif
