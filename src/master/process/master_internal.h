/* The master process: its core, its loop, and what the edges use of it. */
#ifndef LOGSHIP_MASTER_PROCESS_MASTER_INTERNAL_H
#define LOGSHIP_MASTER_PROCESS_MASTER_INTERNAL_H

#include "master/core.h"
#include "master/keys/keyring.h"
#include "master/master.h"
#include "master/process/certificate_files.h"
#include "master/process/certificate_issuer.h"
#include "master/process/data_size.h"
#include "master/process/directory_format.h"
#include "master/process/extension_watch.h"
#include "master/process/reach_watch.h"
#include "master/process/room_job.h"
#include "master/process/spare_memory.h"
#include "master/process/token_issuer.h"
#include "net/tls/derived_ca.h"

#include <uv.h>

struct edge;
struct master_audit;
struct past_thread;
struct peers;
struct request_metrics;

struct master {
    struct master_options options;
    struct core core;
    uv_loop_t *loop;
    uv_async_t wake;
    uv_check_t check;
    uv_timer_t heartbeat, alarm, stop_deadline;
    uv_signal_t terminate, interrupt, hangup;
    struct inbox inbox;
    struct host host;
    struct bulk bulk;
    struct spare_memory spare_memory;
    struct data_size data_size;
    struct room_job room;
    struct extension_watch extensions;
    struct reach_watch reach;
    struct directory_format directory_format;
    struct store *store;
    struct disk *disk;
    struct peers *peers;
    struct past_thread *past;
    struct request_metrics *request_metrics; /* of all edges */
    struct master_audit *audit;              /* or NULL */
    struct edge **edges;
    unsigned edge_count, edges_stopped;
    struct certificate_files certificates;
    struct tls_config *peer_tls, *api_tls, *node_tls, *node_client_tls;
    struct keyring keys;
    struct derived_ca front_proxy;      /* of the first seal key */
    struct buf front_proxy_authorities; /* of all, which aggregated servers trust */
    struct reviewer *reviewer;
    struct master_token_issuer token_issuer;
    struct master_certificate_issuer certificate_issuer;
};

/* edge.c */
struct edge *edge_start(struct master *m, unsigned number, struct error *err);
/* Lets the edge's running requests finish. The master's loop ends when those of all edges have. */
void edge_stop(struct edge *e);

#endif
