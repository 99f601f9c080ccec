/* Runs the built-in mutating plugins on the object of a review. They come before each round of mutating policies and
 * webhooks. */
#pragma once

#include "actors/objects/command/review.h"

struct world;

/* Replaces `*document`, the review's whole object, with a reference to the mutated one. Returns false if a plugin
 * rejected it, which r->result then says. It runs on the core thread. */
bool review_plugins_run(struct world *w, struct review *r, struct doc **document);
