/* CEL, the Common Expression Language, as Kubernetes uses it: `self.replicas <= self.max`.
 *
 * An expression is compiled once: parsed, checked against the types of its variables, and its
 * highest cost estimated. The program never changes, so that threads can share it. An evaluation has
 * its own memory and its own limits (run.h), and only reads the program and the document:
 *
 *     struct cel_program *p;
 *     int rc = cel_compile(&env, STR("self > 0"), &p, &err);
 *     struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
 *     struct cel_value result = cel_evaluate(run, p, values, CEL_COST_CALL);
 *     cel_run_free(run);
 *
 * Nothing here reads files or the clock. Whatever the text and the document are, time and memory
 * stay bounded. */
#ifndef LOGSHIP_KUBE_CEL_CEL_H
#define LOGSHIP_KUBE_CEL_CEL_H

#include "base/error.h"
#include "kube/cel/container.h"

struct cel_program;

struct cel_variable {
    struct str name; /* may have dots: "authorizer.requestResource" */
    const struct cel_type *type;
};

/* What an expression may use. */
struct cel_environment {
    const struct cel_variable *variables;
    uint32_t variable_count;
    /* The minor version of Kubernetes whose functions it may use: CEL_VERSION_ALL for those that are
     * stored already. */
    unsigned version;
    /* Refuses what cannot be meant: constant patterns and times that cannot be read, and lists of
     * several types. For expressions that are new. */
    bool strict;
    bool unchecked; /* types are only known when the expression runs */
    /* It may make changes to objects: Object{spec: Object.spec{replicas: 3}}, JSONPatch{op: 'add'}. */
    bool makes_changes;
};

enum {
    CEL_VERSION_ALL = 1000,
    CEL_VERSION_NEW = 36,       /* for expressions that are new */
    CEL_COST_CALL = 1000000,    /* the most that one expression may cost, */
    CEL_COST_OBJECT = 10000000, /* and all rules on one object */
};

/* E_INVALID: "ERROR: <input>:1:5: ...", as Kubernetes writes it. The program refers to the types of
 * `env`, which must live as long, but not to the text. */
int cel_compile(const struct cel_environment *env, struct str text, struct cel_program **out,
                struct error *err);
void cel_program_free(void *program); /* or NULL; the type fits arena_on_free */
const struct cel_type *cel_program_type(const struct cel_program *p);
/* The most that it can cost with documents of these types. */
uint64_t cel_program_estimate(const struct cel_program *p);
bool cel_program_uses(const struct cel_program *p, uint32_t variable);

/* Memory and limits for evaluations on one object. */
struct cel_run *cel_run_new(uint64_t cost_max);
void cel_run_free(struct cel_run *run);
/* `variables` in the order of the environment. The result lives as long as the run. A failure is a
 * value of the kind CEL_ERROR; run->stopped tells those that end all further evaluations. */
struct cel_value cel_evaluate(struct cel_run *run, const struct cel_program *p,
                              const struct cel_value *variables, uint64_t cost_max);

#endif
