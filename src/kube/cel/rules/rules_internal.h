/* Compiled rules. Private to the files of this folder. */
#ifndef LOGSHIP_KUBE_CEL_RULES_RULES_INTERNAL_H
#define LOGSHIP_KUBE_CEL_RULES_RULES_INTERNAL_H

#include "kube/cel/rules/rules.h"

enum { RULE_SELF, RULE_OLD_SELF, RULE_VARIABLES };

struct cel_rule {
    struct str text;       /* without space around it, for messages */
    struct str message;    /* or "" */
    struct str field_path; /* of the errors, below the value; or "" */
    const char *reason;    /* FieldValueInvalid, ... */
    struct cel_program *condition;
    struct cel_program *message_expression; /* or NULL */
    bool uses_old;                          /* runs only if there is an old value, */
    bool optional_old;                      /* unless that is optional */
};

struct cel_rules_field {
    struct str name;
    const struct cel_rules *rules;
};

/* The rules of one schema and of those below it that have any. */
struct cel_rules {
    const struct structural *schema;
    const struct cel_type *type;
    const struct cel_rule *rules;
    uint32_t rule_count, field_count;
    const struct cel_rules_field *fields; /* of `properties` */
    const struct cel_rules *additional, *items;
};

#endif
