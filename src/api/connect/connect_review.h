/* Runs admission (operation CONNECT) for connections to pods, services and nodes. */
#pragma once

struct request;

/* Calls `serve` immediately if no admission rule can match the connection, and otherwise once admission has allowed
 * it. */
void connect_review(struct request *r, void (*serve)(struct request *r));
