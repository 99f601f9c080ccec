/* Converts YAML to msgpack the way Kubernetes reads it. Only the subset of YAML that JSON can express is supported.
 *
 * libyaml parses the text, and yaml.c turns its events into a document. A text that is JSON, which is the usual case,
 * goes to the much faster JSON parser. Plain scalars get the types that YAML 1.1 and the Kubernetes parsers give them:
 * null, booleans (true, yes, on and so on), integers (also with the prefixes 0x, 0o and 0), floats, and strings for
 * everything else. Quoted scalars are always strings. Merge keys (<<) are supported. A text must hold one document, and
 * keys must be unique scalars.
 *
 * Size and depth have the same limits as for JSON. An alias counts as much as the value that it repeats, so that a
 * small text cannot expand into a huge document. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* Parses the YAML text and appends it to `out` as one msgpack value. On failure, it appends nothing and returns
 * E_TOOBIG, or E_INVALID with a message that names the line. */
MUST_CHECK int yaml_parse(const char *text, size_t n, struct buf *out, struct error *err);

struct yaml_source {
    struct str text;
    /* The number of lines of the file that precede the text. They are included in the line numbers of errors. */
    size_t skipped;
    /* If this is NULL, a duplicate key is an error. Otherwise the key's last value wins, and the first duplicates are
     * appended to this buffer. For JSON input they have the format of json_parse_noting; for YAML, each is an array of
     * the line number and the key. */
    struct buf *repeated;
    /* The size limit for both the text and the resulting document. 0 means the limit for a request body. */
    size_t size_max;
    /* Plain scalars other than null stay strings, so that 1.20 and `off` keep their spelling. */
    bool keeps_spelling;
    /* Reads as kubectl and Helm do where they depart from YAML. The last value of a key wins, even if it comes from a
     * merge key. Keys are typed and then spelled again, so `on` becomes "true". Unknown tags mean strings. */
    bool is_like_kubectl;
};
MUST_CHECK int yaml_parse_source(const struct yaml_source *source, struct buf *out,
                                 struct error *err);
