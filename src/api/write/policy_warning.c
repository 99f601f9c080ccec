#include "api/write/policy_warning.h"

static const char *_Atomic current_policy_warning;

void policy_warning_set(const char *text)
{
    current_policy_warning = text;
}

const char *policy_warning_get(void)
{
    return current_policy_warning;
}
