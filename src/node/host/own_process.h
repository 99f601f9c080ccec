/* What a master or node agent knows about its own process, and about the program that is installed at the path from
 * which it was started. A package upgrade replaces that file, and takes effect with the next restart.
 *
 * A restart runs only what the machine's operator has installed, with the privileges that the process already has.
 * Unless a comment says otherwise, any thread may call these functions. */
#pragma once

#include "proto/node/program_version.h"
#include "proto/record/record.h"

/* Logship's systemd units set this variable, to say that they restart a process that exits. */
#define SUPERVISED_VARIABLE "LOGSHIP_SUPERVISED"

/* The output of `logship --version`, and the same in parsed form. */
extern const char own_version_text[];
struct program_version own_version(void);

/* Call this once, before any thread starts. `words` is the command line without the program, and `options` is a
 * msgpack map of the options in effect, without secrets. Both are copied. A process that does not call it can be
 * neither restarted nor upgraded. */
void own_process_begin(const char *const *words, struct str options);
/* Returns an ID that changes with every restart. */
const char *own_process_instance(void);
bool own_process_is_supervised(void);
/* Appends a msgpack map that describes the process, apart from the installed program. */
void own_process_describe(struct buf *out);
/* Exits so that systemd starts the installed program, or else replaces the process with it. */
[[noreturn]] void own_process_restart(void);

struct installed_program {
    struct program_version version;
    struct error problem; /* Its code is 0 unless the program would not start. */
};
/* Returns whether the caller should call installed_program_find again. This check only calls stat, so it is cheap.
 * Each caller keeps its own counter in `seen`, initially 0, so that it also notices changes that others found first. */
bool installed_program_has_changed(uint64_t *seen);
/* Runs the installed program for its version, unless the file is unchanged and worked before. The call blocks. */
void installed_program_find(struct installed_program *out);
/* Sets p->problem if the process would not notice a new file at its program's path. */
void installed_program_check_visible(struct installed_program *p);
/* Returns the name of the program's version, or INSTALLED_BROKEN. */
const char *installed_program_name(const struct installed_program *p);
/* Lets the program check this process's options and configuration file. The call blocks. */
MUST_CHECK int installed_program_check(const struct installed_program *p, struct error *err);
