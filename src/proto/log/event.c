/* The table of event types and their payloads. */
#include "proto/log/event_internal.h"

#include "base/mem.h"

enum {
    BODY = PAYLOAD_BODY,
    STATUS = PAYLOAD_STATUS,
    NODE = PAYLOAD_NODE,
    OPTIONAL = PAYLOAD_OPTIONAL,
    SOURCE = PAYLOAD_OPTIONAL | PAYLOAD_SOURCE,
};

/* The items are listed in the order in which they are encoded. New items must be optional and go at the end. */
static const struct event_form event_forms[] = {
    [EVENT_CREATED] = {.version = 5,
                       .items = {BODY, OPTIONAL | STATUS, OPTIONAL | NODE,
                                 OPTIONAL | PAYLOAD_CREATED_S, OPTIONAL | PAYLOAD_EMBEDS_UID,
                                 OPTIONAL | PAYLOAD_EMBEDS_PREFIXED, OPTIONAL | PAYLOAD_PLACED_BY,
                                 SOURCE}},
    [EVENT_UPDATED] = {.version = 2, .items = {BODY, PAYLOAD_BUMPS_GENERATION, SOURCE}},
    [EVENT_STATUS] = {.version = 3, .items = {STATUS, OPTIONAL | BODY, SOURCE}},
    [EVENT_BOUND] = {.version = 2, .items = {NODE, SOURCE}},
    [EVENT_DELETING] = {.version = 2,
                        .items = {PAYLOAD_DELETED_S, PAYLOAD_GRACE_S, OPTIONAL | BODY, SOURCE}},
    [EVENT_REMOVED] = {.version = 2, .items = {SOURCE}},
    [EVENT_UNSCHEDULABLE] = {.version = 2, .items = {PAYLOAD_CONDITION_MESSAGE, OPTIONAL | NODE}},
    [EVENT_CONDITION] = {.version = 1,
                         .items = {PAYLOAD_CONDITION_TYPE, PAYLOAD_CONDITION_STATUS,
                                   OPTIONAL | PAYLOAD_CONDITION_REASON,
                                   OPTIONAL | PAYLOAD_CONDITION_MESSAGE}},
    [EVENT_REPLICAS_OBSERVED] = {.version = 1, .items = {STATUS}},
    [EVENT_ERASED] = {.version = 1, .items = {BODY}},
    [EVENT_PAST_DROPPED] = {.version = 1, .items = {BODY}},
    [EVENT_ATTRIBUTED] = {.version = 1, .items = {BODY}},
};

const struct event event_blank;
const struct txn txn_blank;

const struct event_form *event_form(unsigned type)
{
    bool known = type < COUNT_OF(event_forms) && event_forms[type].version;
    return known ? &event_forms[type] : NULL;
}

void event_binding_of(const struct event *created, struct event *binding, struct txn *txn)
{
    *binding = (struct event){.type = EVENT_BOUND,
                              .kind = created->kind,
                              .ns = created->ns,
                              .name = created->name,
                              .node = created->node};
    *txn = (struct txn){.user = created->placed_by};
}

const char *event_type_name(enum event_type type)
{
    switch (type) {
#define X(name, number, text)                                                                      \
    case name:                                                                                     \
        return text;
        EVENT_TYPES(X)
#undef X
    }
    return "Unknown";
}
