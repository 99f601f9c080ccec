/* The machine's clock and random numbers (base/host.h). Any thread. */
#ifndef LOGSHIP_BASE_REAL_HOST_H
#define LOGSHIP_BASE_REAL_HOST_H

#include "base/host.h"

struct host real_host(void);

#endif
