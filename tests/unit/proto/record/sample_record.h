/* A record with a member of every type, for the tests and the fuzzer of layouts. */
#pragma once

#include "proto/record/layout.h"

struct sample_part {
    uint16_t port;
    char name[8];
    uint8_t later;
    struct str last;
};

struct sample {
    bool flag;
    int small;
    int64_t large, at_s, at_ms;
    uint64_t revision;
    double share;
    struct str text, map, array, binary;
    struct mp any;
    unsigned char bytes[4];
    struct sample_part one, parts[3];
    unsigned part_count;
};

static const struct record_layout sample_part_layout =
    LAYOUT_ARRAY(sample_part, MEMBER(sample_part, port, "port"), MEMBER(sample_part, name, "name"),
                 MEMBER(sample_part, later, "later", .empty = RECORD_EMPTY_OMITTED),
                 MEMBER(sample_part, last, "last", .empty = RECORD_EMPTY_OMITTED));

static const struct record_layout sample_layout = LAYOUT_MAP(
    sample, MEMBER(sample, flag, "flag"),
    MEMBER(sample, small, "small", .empty = RECORD_EMPTY_OMITTED), MEMBER(sample, large, "large"),
    MEMBER_TIME(sample, at_s, "at", .empty = RECORD_EMPTY_NULL),
    MEMBER_TIME_MS(sample, at_ms, "exactly", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(sample, revision, "revision"), MEMBER(sample, share, "share"),
    MEMBER(sample, text, "text"), MEMBER_MAP(sample, map, "map", .empty = RECORD_EMPTY_NULL),
    MEMBER_ARRAY(sample, array, "array"), MEMBER(sample, any, "any"),
    MEMBER_BINARY(sample, binary, "binary", .optional = true), MEMBER_BYTES(sample, bytes, "bytes"),
    MEMBER_STRUCT(sample, one, &sample_part_layout, "one"),
    MEMBER_STRUCTS(sample, parts, part_count, &sample_part_layout, "parts"));
