/* Determines which node the scheduler prefers when constraints and preferences leave several candidates. Kubernetes
 * calls this the scoringStrategy of NodeResourcesFit. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_RANKING_SCORING_STRATEGY_H
#define LOGSHIP_ACTORS_SCHEDULER_RANKING_SCORING_STRATEGY_H

enum scoring_strategy {
    LEAST_ALLOCATED, /* Spreads pods over the nodes. */
    MOST_ALLOCATED,  /* Fills one node after another, so that other nodes become empty. */
};

#endif
