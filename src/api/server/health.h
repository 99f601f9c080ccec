/* Lets a master that lacks the usual controllers define when it is ready. */
#pragma once

struct world;

/* If this is not NULL, it replaces the readiness check for the initial objects. It must be set before any thread
 * starts, and is called on the core thread. */
extern bool (*health_is_bootstrapped)(struct world *w);
