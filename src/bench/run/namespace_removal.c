#include "bench/run/namespace_removal.h"

void namespace_removal_next(struct api_task *t, struct str name, const char *label)
{
    /* Without controllers, a benchmark causes only these objects in addition to those that it deletes itself. */
    static const char *const collections[] = {"events", "serviceaccounts"};
    if (t->stage < COUNT_OF(collections))
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "/api/v1/namespaces/%.*s/%s",
                    STR_ARGS(name), collections[t->stage]);
    else if (t->stage == COUNT_OF(collections))
        api_request(t, "PUT", TOLERATE_MISSING | TOLERATE_CONFLICT,
                    RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", name),
                                     FIELD_MAP("labels", FIELD_TEXT(label, "true")))),
                    "/api/v1/namespaces/%.*s/finalize", STR_ARGS(name));
}
