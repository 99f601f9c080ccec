/* Which node the scheduler prefers if rules and preferences leave several. Kubernetes calls this the
 * scoringStrategy of NodeResourcesFit. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_RANKING_SCORING_STRATEGY_H
#define LOGSHIP_ACTORS_SCHEDULER_RANKING_SCORING_STRATEGY_H

enum scoring_strategy {
    LEAST_ALLOCATED, /* pods are spread over the nodes */
    MOST_ALLOCATED,  /* one node after another is filled, so that others become empty */
};

#endif
