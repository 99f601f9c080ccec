/* The built files of the page, which scripts/build-page writes as C. */
#ifndef LOGSHIP_API_PAGE_PAGE_FILES_H
#define LOGSHIP_API_PAGE_PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *name, *type; /* "page.js", its media type */
    const char *etag;        /* changes with the content */
    const char *bytes;
    size_t size;
    const char *packed; /* the same with gzip */
    size_t packed_size;
};
extern const struct page_file
    page_files[]; /* the first one is the document; ends with a NULL name */

#endif
