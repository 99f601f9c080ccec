/* Unpacks a capsule into a master's data directory, which any tool that reads a log can open. */
#pragma once

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/fork/fork.h"

MUST_CHECK int capsule_unpack(const struct capsule *c, const struct fork_options *options,
                              struct error *err);
/* Works like capsule_unpack, for a sandbox whose log ends at the revision of `at`, a state of this capsule. The changes
 * that fork_detach makes are applied to `at`, and appended as the last entry. */
int capsule_fork(struct capsule *c, struct world *at, struct fork_times times,
                 const struct fork_options *options, struct error *err);
