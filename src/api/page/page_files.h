/* The built files of the web UI, which scripts/build-page generates as C source. */
#pragma once

#include <stddef.h>

struct page_file {
    const char *name, *type; /* The file name, such as "page.js", and its media type. */
    const char *etag;        /* The ETag, which changes with the content. */
    const char *bytes;
    size_t size;
    const char *packed; /* The content, compressed with gzip. */
    size_t packed_size;
};
/* The first file is the main HTML document. An entry with a NULL name ends the array. */
extern const struct page_file page_files[];
