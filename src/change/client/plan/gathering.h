/* The state that the files of this directory share while they turn the inputs into writes. inputs.c reads files and
 * names, programs.c runs kubectl, helm.c runs Helm, and origins.c leads from their output back to the user's files. */
#pragma once

#include "change/client/plan/inputs.h"
#include "client/catalog.h"

struct origin;

struct gathering {
    const struct plan_inputs *inputs;
    struct plan_request request;
    const struct plan_source *source;
    struct catalog types;
    struct arena *memory;
    struct buf writes;
    enum plan_verb verb;
    /* The manifests come from a program, so their own lines mean nothing to the user. */
    bool is_rendered;
    struct yaml_place place; /* The items of a List share this copy of its text. */
    struct str template;     /* The source of the last manifest, according to Helm. */
    /* The directories of the inputs, in which findings may have been accepted. */
    struct option_list directories;
    struct plan_locator locator;
    struct origin *origins;
};

/* Adds the manifests that a program has printed. `name` stands for them in errors. */
MUST_CHECK int inputs_add_rendered(struct gathering *g, const char *name, struct str text,
                                   struct error *err);
/* Notes a file or directory among the inputs. It ignores anything else, such as a pipe or a URL. */
void inputs_note_path(struct gathering *g, const char *path);

/* Runs kubectl or Helm until the plan's deadline. On failure, `errors` has what the program has said. */
MUST_CHECK int programs_run(struct gathering *g, const char *const *argv, const char *const *env,
                            struct buf *out, struct buf *errors, struct error *err);
MUST_CHECK int programs_kustomize(struct gathering *g, const char *directory, struct error *err);
MUST_CHECK int programs_download(struct gathering *g, const char *url, struct error *err);
MUST_CHECK int helm_render(struct gathering *g, struct error *err);

/* These functions add places from which a rendered manifest may have a value. A later one takes precedence. */
void origins_add_values(struct gathering *g, const char *file);
void origins_add_kustomization(struct gathering *g, const char *directory);
const char *origins_find(struct plan_locator *locator, const struct plan_write *write,
                         struct str field, struct mp value, size_t *line);
