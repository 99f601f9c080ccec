/* Tells nodes of the cluster's network: GET /logship/network?since=REVISION&kinds=pods
 *
 * The answer is a stream of records (kube/network/network_record.h) that does not end. Pods are a
 * stream of their own, `kinds=pods`, as nodes need them only while there are network policies. The
 * header Logship-Network says how the stream begins: "whole" with all that there is, "changes" with
 * what has changed since that revision; Logship-Revision says which revision this master knows. Then
 * live changes follow. After changes, and when only other
 * objects have changed, a REVISION record says how far the stream is; it is repeated now and then,
 * so that a silent connection is a broken one.
 *
 * Each edge keeps the records in an index (record_index.h) while nodes listen to it, so any master
 * serves them, whether it leads or not, and a new leader changes nothing. */
#ifndef LOGSHIP_API_NETWORK_NETWORK_FEED_H
#define LOGSHIP_API_NETWORK_NETWORK_FEED_H

#include "api/network/record_index.h"
#include "api/server/core_access.h"
#include "api/watch/watch.h"

/* The records of some kinds, and the streams of them. */
struct record_set {
    struct network_feed *feed;
    bool pods;
    enum { RECORD_SET_IDLE, RECORD_SET_LOADING, RECORD_SET_READY } phase;
    bool again; /* the state was replaced while it was being loaded */
    struct record_index index;
    struct list streams;
    uint64_t used_ms; /* when it had streams last */
    struct history_query history;
    bool catching_up; /* the history query is running */
};

struct network_feed {
    struct api *api;
    struct hub_follower follower;
    struct record_set record_sets[2]; /* the second one: of pods */
    uv_timer_t timer;                 /* the next time that streams are told something */
    uint64_t due_ms, told_ms;
    uint64_t told_bytes; /* to all streams */
    unsigned pause_ms;   /* after the last time, at least: it grows with what was told then */
};

struct network_feed *network_feed_new(struct api *a);
/* Ends every stream. */
void network_feed_close(struct network_feed *f, uv_close_cb timer_closed);
void network_feed_end_streams(struct network_feed *f); /* The nodes then ask again. */
void network_feed_free(struct network_feed *f);
void network_feed_tick(struct network_feed *f, uint64_t now_ms); /* once a second */

/* Reads the objects, if that has not been done. */
void record_set_load(struct record_set *t);
/* Learns which objects have gone since an earlier revision. False: it takes a while, and the streams
 * that wait for it are served afterwards. */
bool record_set_catch_up(struct record_set *t, uint64_t since);

/* --- network_stream.c --- */

struct node_stream {
    struct list link;
    struct request *request;
    struct record_set *records;
    struct record_reader reader;
    struct viewer *viewer; /* of a client that is no node; NULL: it gets all records */
    uint64_t since;        /* as the node asked */
    bool whole;            /* it gets everything */
    bool begun;            /* the answer has begun */
    enum { QUORUM_UNASKED, QUORUM_ASKED, QUORUM_CONFIRMED } quorum; /* is there such a revision? */
    bool behind;        /* the node reads more slowly than it is told */
    uint64_t revision;  /* of the last REVISION record */
    uint64_t spoken_ms; /* when it was written */
    uint64_t end_ms;    /* then the node has to ask again */
};
/* Sends what there is to tell; a stream that has not begun begins as soon as it can. May remove the
 * stream from the list. */
void node_stream_serve(struct node_stream *s);
void node_stream_end(struct node_stream *s);

#endif
