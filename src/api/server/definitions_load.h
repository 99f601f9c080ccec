/* Fills the tables of custom resources and aggregated APIs from the core's state. */
#pragma once

#include "api/server/api_internal.h"

/* Clears the tables and reads all CRDs and APIServices again. It is called when the feed starts and after the feed is
 * reset. Changes that arrive from the feed during the load are newer, and are kept. */
void definitions_load(struct api *a);
