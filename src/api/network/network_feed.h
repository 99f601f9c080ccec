/* Streams the state of the cluster's network to nodes: GET /logship/network?since=REVISION&kinds=pods
 *
 * The response is an endless stream of records (kube/network/network_record.h). Pods have a separate stream,
 * `kinds=pods`, because nodes need them only while NetworkPolicies exist. The Logship-Network header says how the
 * stream starts: "whole" means with all existing records, and "changes" means with the changes since the requested
 * revision. The Logship-Revision header gives this master's current revision. Live changes follow. After a group of
 * changes, and also when only unrelated objects have changed, a REVISION record gives the revision that the stream has
 * reached. That record is repeated periodically, so a node can treat a silent connection as broken.
 *
 * Each edge thread keeps the records in an index (record_index.h) while nodes are connected to it. Any master can
 * therefore serve the streams, and a change of leader does not affect them. */
#pragma once

#include "api/network/record_index.h"
#include "api/server/core_access.h"
#include "api/watch/watch.h"

/* The records of either the pods or all other network kinds, together with the streams that send them to nodes. */
struct record_set {
    struct network_feed *feed;
    bool pods;
    enum { RECORD_SET_IDLE, RECORD_SET_LOADING, RECORD_SET_READY } phase;
    /* A keyframe replaced the state while the set was loading, so the result of that load must be discarded. */
    bool again;
    struct record_index index;
    struct list streams;
    uint64_t used_ms; /* The last time that the set had a stream. */
    struct history_query history;
    bool catching_up; /* The `history` query is in progress. */
};

struct network_feed {
    struct api *api;
    struct hub_listener listener;
    struct record_set record_sets[2]; /* Index 1 holds the pods, and index 0 all other kinds. */
    uv_timer_t timer; /* Fires when the pending changes are due to be sent to the streams. */
    uint64_t due_ms, told_ms;
    uint64_t told_bytes; /* The total number of bytes written to all streams. */
    /* The number of bytes that the last round of changes has sent. The delay until the next round grows with it. */
    uint64_t round_bytes;
};

struct network_feed *network_feed_new(struct api *a);
/* Ends every stream that has started, and closes the timer. */
void network_feed_close(struct network_feed *f, uv_close_cb timer_closed);
/* Ends every stream that has started, which makes the nodes reconnect. */
void network_feed_end_streams(struct network_feed *f);
void network_feed_free(struct network_feed *f);
/* Unloads unused record sets and keeps idle streams alive. Call it once per second. */
void network_feed_tick(struct network_feed *f, uint64_t now_ms);

/* Starts loading the set's objects from the core, unless they are already loaded or loading. */
void record_set_load(struct record_set *t);
/* Adds the deletions after the earlier revision `since` to the index, unless there are too many changes to scan.
 * Returns false if it has to wait for a read of the log; the waiting streams are served when that read is done. */
bool record_set_catch_up(struct record_set *t, uint64_t since);

/* --- network_stream.c --- */

struct node_stream {
    struct list link;
    struct request *request;
    struct record_set *records;
    struct record_reader reader;
    /* The permissions by which records are filtered for a client that is not a node, or NULL if the client gets all
     * records. */
    struct viewer *viewer;
    uint64_t since; /* The revision that the node passed in ?since=. */
    /* The stream starts with all records, not only with the changes after `since`. */
    bool whole;
    bool begun; /* The response headers have been sent. */
    /* The progress of the linearizable read that checks whether `since` exists, if it is ahead of this master. */
    enum { QUORUM_UNASKED, QUORUM_ASKED, QUORUM_CONFIRMED } quorum;
    /* Records are still waiting to be sent, because the node reads more slowly than they are produced. */
    bool behind;
    uint64_t revision;  /* The revision in the last REVISION record. */
    uint64_t spoken_ms; /* The time at which the last REVISION record was written. */
    uint64_t end_ms;    /* The time at which the stream ends and the node has to reconnect. */
};
/* Sends the pending records. A stream that has not started yet starts as soon as it can. The call may end the stream
 * and remove it from its list. */
void node_stream_serve(struct node_stream *s);
void node_stream_end(struct node_stream *s);
