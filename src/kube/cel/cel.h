/* CEL, the Common Expression Language, as Kubernetes uses it: `self.replicas <= self.max`.
 *
 * An expression is compiled once, which parses it, checks it against the types of its variables, and estimates its
 * worst-case cost. The program is immutable, so threads can share it. Each evaluation has its own memory and limits
 * (run.h), and only reads the program and the document:
 *
 *     struct cel_program *p;
 *     int rc = cel_compile(&env, STR("self > 0"), &p, &err);
 *     struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
 *     struct cel_value result = cel_evaluate(run, p, values, CEL_COST_CALL);
 *     cel_run_free(run);
 *
 * This module never reads the clock, and reads no files other than time zones (through time_zone_load). Time and memory
 * are bounded for any expression and any document. */
#pragma once

#include "base/error.h"
#include "kube/cel/container.h"

struct cel_program;

struct cel_variable {
    struct str name; /* The name, which may contain dots, as in "authorizer.requestResource". */
    const struct cel_type *type;
};

/* The variables and language features that are available to an expression. */
struct cel_environment {
    const struct cel_variable *variables;
    uint32_t variable_count;
    /* The minor Kubernetes version whose functions are available. Expressions that are already stored use
     * CEL_VERSION_ALL. */
    unsigned version;
    /* Rejects obvious mistakes at compile time: invalid constant patterns, timestamps and durations, and literals with
     * items of mixed types. It is set for newly submitted expressions. */
    bool strict;
    /* Type errors are not reported at compile time, but only when the expression runs. */
    bool unchecked;
    /* The expression may construct mutations, such as Object{spec: Object.spec{replicas: 3}} or JSONPatch{op:
     * 'add'}. */
    bool makes_changes;
    /* The expression selects devices. It may use cel.bind, and `map.key` has the declared size of the map's values. */
    bool selects_devices;
};

enum {
    CEL_VERSION_ALL = 1000,
    CEL_VERSION_NEW = 36,       /* The version for newly submitted expressions. */
    CEL_COST_CALL = 1000000,    /* The cost limit for one expression. */
    CEL_COST_OBJECT = 10000000, /* The cost limit for all rules on one object. */
};

/* Compiles an expression. If it is invalid, returns E_INVALID with a message in the format of Kubernetes: "ERROR:
 * <input>:1:5: ...". The program keeps a copy of the text, but refers to the types in `env`, which must outlive it. */
int cel_compile(const struct cel_environment *env, struct str text, struct cel_program **out,
                struct error *err);
/* Frees a program, which may be NULL. The parameter is void * so that the function can be passed to arena_on_free. */
void cel_program_free(void *program);
const struct cel_type *cel_program_type(const struct cel_program *p);
/* Returns the program's worst-case cost for any values that the types of its variables allow. */
uint64_t cel_program_estimate(const struct cel_program *p);
bool cel_program_uses(const struct cel_program *p, uint32_t variable);

/* Creates a run, which provides the memory and the total cost budget for all evaluations on one object. */
struct cel_run *cel_run_new(uint64_t cost_max);
void cel_run_free(struct cel_run *run);
/* Evaluates the program. `variables` holds the values in the order of the environment's variables. The result lives as
 * long as the run. A failure is returned as a CEL_ERROR value. If the failure also prevents further evaluations,
 * run->stopped is set. */
struct cel_value cel_evaluate(struct cel_run *run, const struct cel_program *p,
                              const struct cel_value *variables, uint64_t cost_max);
