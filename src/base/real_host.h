/* Implements `struct host` (base/host.h) with the machine's clocks and random numbers. Any thread may use it. */
#pragma once

#include "base/host.h"

struct host real_host(void);
