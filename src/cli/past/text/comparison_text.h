/* Formats the differences between two clusters as a table, with a row for each side of a field. This module does no
 * I/O. */
#pragma once

#include "cli/past/text/changes_text.h"

/* Adds the titles and the rows for the `items` of a ClusterComparison. */
void comparison_put(struct grid *g, struct mp items, const struct changes_style *style);
