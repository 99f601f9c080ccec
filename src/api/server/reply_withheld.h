/* Lets a handler try a synchronous step whose failure is not final. */
#pragma once

struct request;

/* Discards the request's Status responses until reply_withheld_end, which must be called before control returns to the
 * event loop. That function returns whether there was one. */
void reply_withheld_begin(const struct request *r);
bool reply_withheld_end(void);
