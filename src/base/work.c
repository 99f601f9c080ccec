#include "base/work.h"

__thread uint64_t work_counter;
