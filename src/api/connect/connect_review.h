/* Runs admission (operation CONNECT) for connections to pods, services and nodes. */
#ifndef LOGSHIP_API_CONNECT_CONNECT_REVIEW_H
#define LOGSHIP_API_CONNECT_CONNECT_REVIEW_H

struct request;

/* Calls `serve` immediately if no admission rule can match the connection, and otherwise once admission has allowed
 * it. */
void connect_review(struct request *r, void (*serve)(struct request *r));

#endif
