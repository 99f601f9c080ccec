/* The query `devices` lists who held which device at a point in time or during a period, and who waited for one. */
#pragma once

#include "history/query/question.h"

int past_devices(struct past_question *q, struct past_log *log);
