/* The file `site` in a master's data directory, which says whether the master votes or follows. It exists once the
 * cluster has had a second site. A master changes its role by writing this file and starting again, so that no crash
 * leaves it in between. The file is JSON, followed by a line with its checksum. */
#pragma once

#include "history/site_view/site_view.h"

#define SITE_FILE "site"

/* The changes that this master had, but that the site which took over did not. */
struct site_loss {
    /* The branch that replaced them and its generation. The ID is 0 if nothing is kept. */
    uint64_t branch, generation;
    uint64_t after_revision, last_revision;
    /* The last entry of the lost log. Of several masters, the one with the highest term and index has all changes that
     * were acknowledged, provided that they are a majority. */
    uint64_t last_term, last_index;
};
extern const struct record_layout site_loss_layout;

/* The steps with which the log is taken back to the fork of a new branch (site_rewind.h). */
enum site_rewind_step { SITE_REWIND_NONE, SITE_REWIND_SAVE, SITE_REWIND_CUT };

struct site_file {
    bool follows;
    /* A random number that identifies one period in which this directory follows. It founds at most one branch, so a
     * master that has voted cannot start over under the same ID. It is 0 for a voter. */
    uint64_t key;
    /* The master ID that a switch or promotion gave this master, which replaces --id. It is 0 if there was none. */
    uint64_t id;
    /* The standby master has been up to date at least once. Before that, it has old permissions and serves nothing. */
    bool has_copy;
    enum site_rewind_step rewind_step;
    /* For SITE_REWIND_SAVE, the fork. For SITE_REWIND_CUT, the last entry to keep. */
    struct site_fork rewind_to;
    struct site_loss loss;
    struct site_view view;
};

/* Returns E_NOTFOUND if the directory has no such file. */
MUST_CHECK int site_file_load(const char *dir, struct site_file *out, struct error *err);
MUST_CHECK int site_file_parse(struct str text, struct site_file *out, struct error *err);
void site_file_put(const struct site_file *f, struct buf *text);
/* Replaces the file atomically and durably. */
int site_file_save(const char *dir, const struct site_file *f, struct error *err);
/* Returns the directory of the backup that holds the lost changes. The caller frees the result with mem_free. */
char *site_loss_path(const char *dir, const struct site_loss *loss);
