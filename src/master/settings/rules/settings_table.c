/* Makes the rows of proto/settings/settings.def, with the parsers and limits that only a master knows. */
#include "master/settings/rules/settings_parsers.h"

#include "node/node.h"
#include "proto/schema/kubernetes_version.h"

enum { DAY_MS = 24 * 3600 * 1000 };

/* A row names its option only if that differs from its name. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverride-init"
const struct setting_row setting_rows[SETTING_COUNT] = {
#define SETTING(id, key, text, ...)                                                                \
    {.name = (key), .option = (key), .default_text = (text), __VA_ARGS__},
#define SETTING_NUMBER(id, key, number, ...)                                                       \
    SETTING(id, key, #number, .shape = SETTING_AS_NUMBER, __VA_ARGS__)
#include "proto/settings/settings.def"
#undef SETTING
#undef SETTING_NUMBER
};
#pragma GCC diagnostic pop
