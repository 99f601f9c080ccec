/* YAML to msgpack, as Kubernetes reads it: the part of YAML that JSON can express.
 *
 * libyaml parses the text, and yaml.c turns its events into a document. A text that is JSON, the
 * usual case, goes to the JSON parser, which is much faster. Plain scalars have the types that YAML
 * 1.1 and the parsers of Kubernetes give them: null, booleans (true, yes, on ...), integers (also
 * 0x, 0o and 0), floats, and strings for all else; quoted scalars are strings. Merge keys (<<)
 * work. A text holds one document; keys must be scalars, and each occurs once.
 *
 * Size and depth are bounded as for JSON, and an alias counts as much as the value that it repeats,
 * so that a small text cannot become a huge document. */
#ifndef LOGSHIP_PROTO_CODEC_YAML_H
#define LOGSHIP_PROTO_CODEC_YAML_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* Appends one msgpack value to out; on failure out is unchanged. E_INVALID, with the line in the
 * text, or E_TOOBIG. */
int yaml_parse(const char *text, size_t n, struct buf *out, struct error *err);

struct yaml_source {
    struct str text;
    size_t skipped; /* lines of the file before the text: errors count them, too */
    /* NULL: a key may occur once. Else its last value counts, and the first such keys are appended here: as by
     * json_parse_noting if the text is JSON, else each as a list of its line and its name. */
    struct buf *repeated;
    size_t size_max; /* of the text and of the document; 0: that of a request's body */
};
int yaml_parse_source(const struct yaml_source *source, struct buf *out, struct error *err);

#endif
