/* Splits a multi-document YAML text into its documents, because yaml_parse reads only one at a time. */
#pragma once

#include "base/str.h"

/* Removes the next document from the front of *rest and stores it in *document, without the surrounding "---" lines.
 * Documents that contain only comments and whitespace are skipped. Returns false if no document is left. */
bool yaml_documents_next(struct str *rest, struct str *document);
/* Splits such a document further, because JSON objects may follow each other without "---". If *rest starts with one,
 * this removes and returns it, and otherwise all of *rest. */
struct str yaml_documents_take_json(struct str *rest);
