/* Finds the controllers and deployment tools that will revert an undo, and says what to change instead. */
#pragma once

#include "client/past/past_cli.h"
#include "history/versions/undo/steps.h"

/* Sets the `warning` of each step whose object something else keeps in its current state. It reads Argo CD's
 * Applications and the HorizontalPodAutoscalers, and does without those that the user may not read. */
void undo_find_reverters(struct past_cli *p, struct undo_steps *s);
