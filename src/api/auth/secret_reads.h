/* Which requests show live Secrets, for --audit secret-reads. */
#ifndef LOGSHIP_API_AUTH_SECRET_READS_H
#define LOGSHIP_API_AUTH_SECRET_READS_H

#include "api/server/request.h"

/* For every request about Secrets that is authorized. Calls `then` as access_note_request does. */
void secret_read_record(struct request *r, uint32_t verb, request_handler *then);

#endif
