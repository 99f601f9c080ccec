/* The calls with which the engine and the master processes hand over to the profiles with several sites. */
#pragma once

#include "masters/process.h"

/* These bits of guards_off are read only by the simulation. */
enum {
    GUARD_SITE_LOST = 1 << 13,    /* A master saves the changes that it rewinds. */
    GUARD_SITE_WELCOME = 1 << 14, /* A welcome message names the master's branch. */
    GUARD_SITE_SEAL = 1 << 15,    /* Secrets are encrypted before they enter the log. */
};

/* Returns false if the name is not that of a profile with several sites. */
bool site_profile_choose(struct sim *s, const char *name);
void site_profile_draw(struct sim *s);
void site_profile_play(struct sim *s);

/* Runs site_start, and adjusts the options to the master's role. */
int site_process_configure(struct master_process *proc, struct core_options *o, struct error *err);
/* These two functions are called after core_open and after core_start, respectively. */
void site_process_opened(struct master_process *proc);
void site_process_started(struct master_process *proc);
/* Runs the checks that follow every event of a master. */
void site_process_check(struct master_process *proc);
