/* Options for masters that are far behind. Both are off until they are set, and may change at any time. */
#pragma once

struct quorum;

struct catch_up_options {
    /* All masters read compressed frames (wire/compressed_frame.h), so this one sends them while it leads. */
    bool compresses_frames;
    /* This master compresses each segment as soon as a backfill has filled it. */
    bool compresses_segments;
};
void quorum_set_catch_up(struct quorum *q, struct catch_up_options options);
