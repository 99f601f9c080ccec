/* Extracts values from the XML documents with which S3 answers. Those use only plain elements and character references,
 * so this is not a general XML parser. It does no I/O. */
#pragma once

#include "base/buf.h"

/* Finds the next element with this name, stores its content in *content, and advances *rest past it. Returns false if
 * there is none. Elements of the same name must not be nested. */
bool s3_xml_next(struct str *rest, const char *name, struct str *content);
/* Appends the text of the first element with this name, with its character references resolved, and terminates `out`
 * with a NUL. Returns false if there is no such element. */
bool s3_xml_text(struct str document, const char *name, struct buf *out);
