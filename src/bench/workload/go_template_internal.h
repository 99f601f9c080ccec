/* The syntax tree and the functions of a template, which its parser and its evaluator share. */
#pragma once

#include "bench/workload/go_template.h"

enum { TEMPLATE_ARGUMENTS_MAX = 16, TEMPLATE_DEPTH_MAX = 64, TEMPLATE_OUTPUT_MAX = 3 << 20 };

struct template_call {
    const struct template_function *function;
    struct mp arguments[TEMPLATE_ARGUMENTS_MAX];
    size_t count;
    struct buf text; /* Holds the content of the result if that is a new string. */
};

struct template_function {
    const char *name;
    int (*run)(struct template_call *call, struct mp *out, struct error *err);
    size_t least, most; /* The allowed numbers of arguments. */
    /* The arithmetic operator or the results that satisfy a comparison, for functions that share `run`. */
    const char *variant;
    bool whole; /* An arithmetic result is truncated to an integer. */
};

const struct template_function *template_function_find(struct str name);
bool template_is_true(struct mp value);
/* Appends a number, string or Boolean as text, and rejects all other values. */
int template_print(struct mp value, struct buf *out, struct error *err);

/* An expression is a function call, a literal, or a path of fields that starts at a variable or at ".". */
struct template_expression {
    const struct template_function *function;
    struct template_expression *arguments, *next;
    struct mp literal;
    struct str variable, path;
};

enum template_action {
    ACTION_TEXT,
    ACTION_PRINT,
    ACTION_DECLARE,
    ACTION_ASSIGN,
    ACTION_IF,
    ACTION_WITH,
    ACTION_RANGE,
};

/* A template is a list of actions. */
struct go_template {
    enum template_action action;
    unsigned line;
    struct str text;
    struct str variable, position; /* `position` is the variable for the index of a `range`. */
    struct template_expression *value;
    struct go_template *body, *otherwise, *next;
};
