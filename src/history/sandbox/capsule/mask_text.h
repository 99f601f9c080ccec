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

/* Returns whether the name of a key, variable or option suggests that its value is a credential, as DB_PASSWORD, apiKey
 * and --token do. */
bool mask_names_credential(struct str name);
/* Returns whether the name of a key, variable or option suggests that its value identifies a person, as owner,
 * created-by and userName do. */
bool mask_names_person(struct str name);

#endif
