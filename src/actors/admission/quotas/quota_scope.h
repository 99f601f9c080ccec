/* The scopes of a quota: which pods or claims it counts. Pure. */
#ifndef LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_SCOPE_H
#define LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_SCOPE_H

#include "proto/object/object.h"

/* quota: the quota's spec. A quota with scopes counts only pods, or only claims. */
bool scope_is_narrow(struct mp quota);
bool scope_takes(struct mp quota, const struct kind *kind, struct mp body);

#endif
