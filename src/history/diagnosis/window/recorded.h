/* What differs when the log is a recording of another cluster: objects are older than their first event, users may be
 * unidentified, and periods may be missing. */
#pragma once

#include "history/diagnosis/window/window.h"

/* Returns whether the event only notes that the object existed when the recorder first listed it. */
bool event_is_first_sight(const struct past_event *e);
/* Moves such an event back to the time since which, by its own timestamps, the object has been in that state. */
void event_backdate_first_sight(struct past_event *e);
/* Returns the revision at which `o` was created, or, if that was before the recording, the last change of `owner` that
 * preceded the creation. */
uint64_t recorded_creation(struct window *w, const struct object *o, struct timeline *owner);

/* Returns whether the change is from an audit log that does not show the values that it replaced. */
bool event_is_partly_known(struct window *w, const struct past_event *e);
/* Returns the field manager that stands in for the user, unless it is a tool that people operate by hand. */
struct str event_automatic_manager(const struct past_event *e);
bool event_has_unidentified_user(const struct past_event *e);
/* Many people use one program, so unidentified users count as the same only within one run of it. */
bool events_have_same_user(const struct past_event *a, const struct past_event *b);

bool recorded_is_too_young(const struct window *w, int64_t onset_ms);
bool recorded_is_from_audit_log(const struct window *w, int64_t time_ms);
/* Returns whether the user has kept objects out of the recording on which this one may depend. */
bool recorded_has_exclusions(const struct window *w, const struct timeline *t, int64_t from_ms);
/* Returns whether changes of the object's kind, or of the kinds that most failures involve, may be missing. Every
 * response names all other gaps too. */
bool recorded_has_gap(const struct window *w, const struct timeline *t, int64_t from_ms,
                      int64_t to_ms);
