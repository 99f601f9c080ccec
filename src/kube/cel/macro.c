#include "kube/cel/macro.h"

#include "base/mem.h"

#include <stddef.h>

static const struct cel_macro macros[] = {
    {"all", CEL_MACRO_ALL, 1, 1, 0, 3, 0, 1},
    {"exists", CEL_MACRO_EXISTS, 1, 1, 0, 4, 0, 1},
    {"exists_one", CEL_MACRO_EXISTS_ONE, 1, 1, 0, 0, 2, 2},
    {"existsOne", CEL_MACRO_EXISTS_ONE, 1, 1, 0, 0, 2, 2},
    {"filter", CEL_MACRO_FILTER, 1, 1, 0, 0, 13, 1},
    {"map", CEL_MACRO_MAP, 1, 1, 0, 0, 12, 1},
    {"map", CEL_MACRO_MAP, 1, 2, 0, 0, 12, 1},
    {"all", CEL_MACRO_ALL, 2, 1, 32, 3, 0, 1},
    {"exists", CEL_MACRO_EXISTS, 2, 1, 32, 4, 0, 1},
    {"existsOne", CEL_MACRO_EXISTS_ONE, 2, 1, 32, 0, 2, 2},
    {"exists_one", CEL_MACRO_EXISTS_ONE, 2, 1, 32, 0, 2, 2},
    {"transformList", CEL_MACRO_MAP, 2, 1, 32, 0, 12, 1},
    {"transformList", CEL_MACRO_MAP, 2, 2, 32, 0, 12, 1},
    {"transformMap", CEL_MACRO_TRANSFORM, 2, 1, 32, 0, 3, 1},
    {"transformMap", CEL_MACRO_TRANSFORM, 2, 2, 32, 0, 3, 1},
    {"transformMapEntry", CEL_MACRO_ENTRIES, 2, 1, 32, 0, 2, 1},
    {"transformMapEntry", CEL_MACRO_ENTRIES, 2, 2, 32, 0, 2, 1},
    {"sortBy", CEL_MACRO_SORT, 1, 1, 34, 0, 12, 3},
    {"optMap", CEL_MACRO_OPTIONAL, 1, 1, 28, 0, 3, 0},
    {"optFlatMap", CEL_MACRO_FLAT, 1, 1, 28, 0, 2, 0},
};

const struct cel_macro *cel_macro_find(struct str name, uint32_t arguments, unsigned version)
{
    for (size_t i = 0; i < COUNT_OF(macros); i++)
        if (str_is(name, macros[i].name) && macros[i].since <= version &&
            arguments == (uint32_t)macros[i].variables + macros[i].bodies)
            return &macros[i];
    return NULL;
}
