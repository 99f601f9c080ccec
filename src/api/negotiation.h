/* Chooses the format of a request's response. */
#pragma once

#include "api/server/request.h"

/* Sets r->form. If the client accepts none of the available formats, it sends an error response and returns false. */
bool negotiation_choose_form(struct request *r);
