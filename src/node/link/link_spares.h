/* A spare is an idle TLS connection from a node to a master that does not lead. When that master becomes the leader, it
 * calls the node, which then sends its hello on the spare. So a change of leader costs no handshakes, and nodes need
 * not search for the leader. Without a spare, a node connects as it did the first time. */
#pragma once

#include "base/list.h"
#include "node/link/master_dial.h"

struct master_link;

struct link_spares {
    /* One for each of the first addresses of the masters, or NULL until the first is opened. */
    struct spare *at;
    uint64_t from_ms;    /* No spare is opened before this loop time. */
    uint64_t patient_ms; /* After losing its leader, the node waits for a call until this time. */
    unsigned period_ms;  /* The interval between heartbeats, from which all delays are derived. */
    bool are_wanted;     /* The leader knows spares, and the node's route suits them. */
    void (*called)(struct master_link *l);
};

void link_spares_note_welcome(struct master_link *l, bool are_wanted, unsigned period_ms);
/* Returns how long the node, which has just lost its leader, should leave the masters alone. It is 0 if no call can be
 * expected. */
unsigned link_spares_note_loss(struct master_link *l);
/* Opens the spares that are missing, and replaces outdated ones. It is called at each heartbeat, which spreads the
 * handshakes of many nodes over the interval. */
void link_spares_refill(struct master_link *l);
/* Returns whether connecting to this address is pointless for now, because that master would call if it led. */
bool link_spares_await(const struct master_link *l, const char *address);
/* Returns the connection of a spare on which a master has called, or NULL. The caller must set its owner. */
struct conn *link_spares_take(struct master_link *l, struct master_path *path);
void link_spares_close(struct master_link *l);
