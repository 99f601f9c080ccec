/* Implements `struct host` (base/host.h) with the machine's clocks and random numbers. Any thread may use it. */
#ifndef LOGSHIP_BASE_REAL_HOST_H
#define LOGSHIP_BASE_REAL_HOST_H

#include "base/host.h"

struct host real_host(void);

#endif
