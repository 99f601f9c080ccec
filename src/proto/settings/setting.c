#include "proto/settings/setting.h"

#include "proto/schema/kubernetes_version.h"

static const char *const defaults[SETTING_COUNT] = {
#define SETTING(id, name, text, ...)          text,
#define SETTING_NUMBER(id, name, number, ...) #number,
#include "proto/settings/settings.def"
#undef SETTING
#undef SETTING_NUMBER
};

const char *setting_default(enum setting which)
{
    return defaults[which];
}

const char *setting_text(const struct live_settings *live, enum setting which)
{
    istr text = live ? live->of[which] : NULL;
    return text ? text : defaults[which];
}

uint64_t setting_number(const struct live_settings *live, enum setting which)
{
    uint64_t n;
    return str_to_u64(str_of(setting_text(live, which)), &n) ? n : 0;
}
