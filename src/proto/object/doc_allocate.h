/* Lets code that assembles a document from pieces write them in place. */
#pragma once

#include "proto/object/doc.h"

/* Returns a document with `n` undefined bytes in `own`, which the caller fills before anyone else sees it. */
struct doc *doc_allocate(size_t n);
