/* The representation of compiled validation rules. This header is private to this directory. */
#pragma once

#include "kube/cel/rules/rules.h"

enum { RULE_SELF, RULE_OLD_SELF, RULE_VARIABLES };

struct cel_rule {
    /* The rule's expression without surrounding whitespace, for use in messages. */
    struct str text;
    struct str message; /* The static error message, or "" if the rule has none. */
    /* The field that errors are reported on, relative to the checked value, or "" for the value itself. */
    struct str field_path;
    const char *reason; /* The reason of the error's cause, such as "FieldValueInvalid". */
    struct cel_program *condition;
    struct cel_program *message_expression; /* The compiled messageExpression, or NULL. */
    /* The rule uses oldSelf, so it runs only if there is a previous value, unless optional_old is set. */
    bool uses_old;
    /* The rule sets optionalOldSelf, so oldSelf is an optional and the rule runs even without a previous value. */
    bool optional_old;
};

struct cel_rules_field {
    struct str name;
    const struct cel_rules *rules;
};

/* The rules of one schema node, with links to the nested schemas that contain rules. */
struct cel_rules {
    const struct structural *schema;
    const struct cel_type *type;
    const struct cel_rule *rules;
    uint32_t rule_count, field_count;
    const struct cel_rules_field *fields; /* The entries of `properties` that contain rules. */
    const struct cel_rules *additional, *items;
    bool uses_old; /* A rule or message of this node or of a nested one uses oldSelf. */
};
