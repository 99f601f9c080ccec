/* Predicts when a disk will be full if it keeps filling at its recent rate. This code does no I/O.
 *
 * It keeps up to 96 samples of the free space, initially one per minute. Whenever the array is full, every second
 * sample is discarded and the sampling interval doubles. The forecast is therefore based on the last few hours soon
 * after startup, and on several days later on. It uses the median of the slopes between all pairs of samples, so a
 * one-time jump, such as a copied file, has little effect. */
#pragma once

#include <stdint.h>

enum { FORECAST_SAMPLES = 96 };

struct disk_forecast {
    struct disk_sample {
        uint64_t at_ms, free_bytes;
    } samples[FORECAST_SAMPLES];
    unsigned count;
    uint64_t every_ms; /* The current sampling interval, or 0 before the first sample. */
};

void disk_forecast_add(struct disk_forecast *f, uint64_t now_ms, uint64_t free_bytes);
/* Returns the seconds from the last sample until the disk is full. Returns 0 if the disk is not filling up, if it will
 * be full only in more than ten years, or if the samples cover less than an hour. */
uint64_t disk_forecast_full_s(const struct disk_forecast *f);
