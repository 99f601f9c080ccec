/* The payloads of events, as one table that the writer and the reader share. */
#ifndef LOGSHIP_PROTO_LOG_EVENT_INTERNAL_H
#define LOGSHIP_PROTO_LOG_EVENT_INTERNAL_H

#include "proto/log/event.h"

enum { ENTRY_FIELDS = 5, ENTRY_DOCS = 3, TXN_FIELDS = 4, EVENT_FIELDS = 5, PAYLOAD_MAX = 7 };
enum { CALLER_FIELDS = 2 }; /* optional ones at the end of an entry */

/* An element of a payload. */
enum payload_item {
    PAYLOAD_END,
    PAYLOAD_BODY,
    PAYLOAD_STATUS,
    PAYLOAD_NODE,
    PAYLOAD_CREATED_S, /* 0 is written as nil */
    PAYLOAD_DELETED_S,
    PAYLOAD_GRACE_S,
    PAYLOAD_BUMPS_GENERATION,
    PAYLOAD_EMBEDS_UID, /* true or nil */
    PAYLOAD_EMBEDS_PREFIXED,
    PAYLOAD_PLACED_BY,
    PAYLOAD_CONDITION_TYPE,
    PAYLOAD_CONDITION_STATUS,
    PAYLOAD_CONDITION_REASON,
    PAYLOAD_CONDITION_MESSAGE,
};

/* A flag beside the item: the element may be nil, or missing at the end of an older event. */
enum { PAYLOAD_OPTIONAL = 0x80 };

/* The current encoding of one type of event. */
struct event_form {
    uint8_t version;
    uint8_t items[PAYLOAD_MAX]; /* enum payload_item, up to PAYLOAD_END */
};
const struct event_form *event_form(unsigned type); /* NULL: no such type */

/* All zero. To copy them takes a third of the time of the instruction with which gcc clears so many bytes. */
extern const struct event event_blank;
extern const struct txn txn_blank;

#endif
