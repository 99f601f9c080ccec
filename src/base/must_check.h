/* MUST_CHECK marks a parser or a request. The compiler rejects a call that ignores the result, because the caller would
 * then mistake a failure for empty data. */
#pragma once

/* The tests define the macro as empty, because fuzzers ignore results on purpose. */
#ifndef MUST_CHECK
#define MUST_CHECK __attribute__((warn_unused_result))
#endif
