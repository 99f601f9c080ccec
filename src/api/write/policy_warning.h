/* The warning for clients that write a NetworkPolicy which will not be enforced everywhere. The core thread knows the
 * settings and the nodes, so it sets the text for all API threads. */
#pragma once

/* `text` is a string constant, or NULL if policies are enforced. */
void policy_warning_set(const char *text);
const char *policy_warning_get(void);
