#include "base/activity.h"

__thread struct activity activity_current;
