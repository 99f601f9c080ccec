#include "api/routing/verbs.h"

const struct verb_name verb_names[VERB_NAMES] = {
    {.bit = VERB_CREATE, .name = "create"},
    {.bit = VERB_DELETE, .name = "delete"},
    {.bit = VERB_DELETECOLLECTION, .name = "deletecollection"},
    {.bit = VERB_GET, .name = "get"},
    {.bit = VERB_LIST, .name = "list"},
    {.bit = VERB_PATCH, .name = "patch"},
    {.bit = VERB_UPDATE, .name = "update"},
    {.bit = VERB_WATCH, .name = "watch"},
};

const char *verb_name(uint32_t verb)
{
    for (unsigned i = 0; i < VERB_NAMES; i++)
        if (verb_names[i].bit == verb) return verb_names[i].name;
    return "";
}
