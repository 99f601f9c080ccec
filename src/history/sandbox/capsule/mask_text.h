/* Finds people, addresses and credentials in free text. docs/reference/capsule-masking.md lists the rules. Pure; linear in the text. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_TEXT_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_TEXT_H

#include "history/sandbox/capsule/stand_ins.h"

/* Appends the text with stand-ins. */
void mask_text(struct stand_ins *s, struct str text, struct buf *out);
/* Appends the stand-in of a value that is known to be a credential. What cannot be one stays: "true", "$(NAME)". */
void mask_credential(struct stand_ins *s, struct str value, struct buf *out);

/* What the name of a key, variable or option says of its value. */
bool mask_names_credential(struct str name); /* DB_PASSWORD, apiKey, --token */
bool mask_names_person(struct str name);     /* owner, created-by, userName */

#endif
