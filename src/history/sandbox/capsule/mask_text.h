/* Finds and masks people, addresses and credentials in free text. docs/reference/capsule-masking.md lists the rules.
 * These functions do no I/O, and take time linear in the length of the text. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_TEXT_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_TEXT_H

#include "history/sandbox/capsule/stand_ins.h"

/* Appends the text, with each sensitive part replaced by its placeholder. */
void mask_text(struct stand_ins *s, struct str text, struct buf *out);
/* Appends the placeholder for a value that is known to be a credential. Values that cannot be one, such as "true" or
 * "$(NAME)", are appended unchanged. */
void mask_credential(struct stand_ins *s, struct str value, struct buf *out);

/* These return whether the name of a key, variable or option suggests that its value is sensitive. */
/* Matches names such as DB_PASSWORD, apiKey and --token. */
bool mask_names_credential(struct str name);
/* Matches names such as owner, created-by and userName. */
bool mask_names_person(struct str name);

#endif
