/* Describes the payload of each event type in one table, which the entry writer and the entry reader share. */
#pragma once

#include "proto/log/event.h"

enum { ENTRY_FIELDS = 5, ENTRY_DOCS = 3, TXN_FIELDS = 4, EVENT_FIELDS = 5, PAYLOAD_MAX = 8 };
/* The number of optional elements at the end of an entry that describe its callers. */
enum { CALLER_FIELDS = 2 };

/* The elements that an event's payload can contain. */
enum payload_item {
    PAYLOAD_END,
    PAYLOAD_BODY,
    PAYLOAD_STATUS,
    PAYLOAD_NODE,
    PAYLOAD_CREATED_S, /* A value of 0 is encoded as nil. */
    PAYLOAD_DELETED_S,
    PAYLOAD_GRACE_S,
    PAYLOAD_BUMPS_GENERATION,
    PAYLOAD_EMBEDS_UID, /* This flag is encoded as true or nil. */
    PAYLOAD_EMBEDS_PREFIXED,
    PAYLOAD_PLACED_BY,
    PAYLOAD_SOURCE,
    PAYLOAD_CONDITION_TYPE,
    PAYLOAD_CONDITION_STATUS,
    PAYLOAD_CONDITION_REASON,
    PAYLOAD_CONDITION_MESSAGE,
};

/* A flag that is ORed into a payload item. It means that the element may be nil, or may be missing from the end of an
 * older event. */
enum { PAYLOAD_OPTIONAL = 0x80 };

/* The current encoding of one type of event. */
struct event_form {
    uint8_t version;
    /* The payload elements as enum payload_item values. PAYLOAD_END ends a shorter list. */
    uint8_t items[PAYLOAD_MAX];
};
/* Returns the encoding of this event type, or NULL if the type is unknown. */
const struct event_form *event_form(unsigned type);

/* All-zero values for initializing events and transactions. Copying them takes a third of the time of the instruction
 * that gcc uses to clear this many bytes. */
extern const struct event event_blank;
extern const struct txn txn_blank;
