/* Determines which node the scheduler prefers when constraints and preferences leave several candidates. Kubernetes
 * calls this the scoringStrategy of NodeResourcesFit. */
#pragma once

enum scoring_strategy {
    LEAST_ALLOCATED, /* Spreads pods over the nodes. */
    MOST_ALLOCATED,  /* Fills one node after another, so that other nodes become empty. */
};
