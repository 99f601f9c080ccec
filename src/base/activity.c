#include "base/activity.h"

thread_local struct activity activity_current;
thread_local void (*activity_alarm)(void);

void activity_raise_alarm(void)
{
    void (*alarm)(void) = activity_alarm;
    activity_alarm = 0;
    alarm();
}
