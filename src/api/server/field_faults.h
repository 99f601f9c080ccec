/* Orders and words the unknown and duplicate fields of a request body as Kubernetes does (?fieldValidation).
 *
 * Parsers leave notes of duplicates, in the formats of proto/codec/yaml.h. This module does no I/O. */
#pragma once

#include "proto/schema/causes.h"

/* Replaces the notes of a JSON patch, so that they also name the unknown fields of its operations. */
void field_faults_note_json_patch(struct mp patch, struct buf *notes);
/* Replaces the notes of an apply configuration that was parsed as JSON with those that the YAML parser gives. */
void field_faults_note_as_yaml(struct str text, struct buf *notes);

/* Adds the noted faults to `faults`, which lists the unknown fields, and sorts them all. If `doc` is given, they get
 * the order of its fields. Otherwise the noted ones come first. */
void field_faults_complete(struct causes *faults, struct str notes, struct mp doc);
/* Appends the text of one fault, with at most `most` bytes of its field. */
void field_fault_put(const struct cause *fault, size_t most, struct buf *out);
void field_faults_put_all(const struct causes *faults, struct buf *out);
