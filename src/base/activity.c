#include "base/activity.h"

__thread struct activity activity_current;
__thread void (*activity_alarm)(void);

void activity_raise_alarm(void)
{
    void (*alarm)(void) = activity_alarm;
    activity_alarm = 0;
    alarm();
}
