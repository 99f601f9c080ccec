#include "store/compression/schedule.h"

/* The newest segment is sealed when it holds this share of the log. Segments thus grow with the log, so that a long log
 * does not consist of thousands of files. */
enum { NEWEST_SHARE = 64 };

const struct compression_limits compression_default_limits = {
    .start_bytes = 8 << 20, .quiet_bytes = 1 << 20, .quiet_ms = 5000, .busy_ms = 120000};

void compression_load_note(struct compression_load *load, const struct compression_limits *limits,
                           uint64_t now_ms, uint64_t appended_bytes)
{
    if (!load->window_ms) load->window_ms = load->quiet_at_ms = now_ms;
    bool exceeded = appended_bytes - load->window_bytes >= limits->quiet_bytes;
    if (exceeded || now_ms - load->window_ms >= limits->quiet_ms) {
        load->quiet = !exceeded;
        load->window_ms = now_ms;
        load->window_bytes = appended_bytes;
    }
    if (load->quiet) load->quiet_at_ms = now_ms;
}

void compression_load_interrupt(struct compression_load *load, uint64_t now_ms)
{
    load->quiet = false;
    load->window_ms = now_ms;
}

enum compression_action compression_choose(const struct compression_limits *limits,
                                           const struct compression_load *load,
                                           const struct compression_inventory *inventory,
                                           uint64_t now_ms, bool disk_is_low)
{
    if (!inventory->marked && inventory->uncompressed_bytes < limits->start_bytes)
        return COMPRESSION_WAIT;
    if (!load->quiet) {
        bool overdue = disk_is_low || now_ms - load->quiet_at_ms >= limits->busy_ms;
        return overdue && inventory->waiting_files ? COMPRESSION_OLD_FILE : COMPRESSION_WAIT;
    }
    if (inventory->waiting_files || inventory->waiting_recent_keyframes)
        return COMPRESSION_ANY_FILE;
    bool seals = !disk_is_low && inventory->newest_bytes >= limits->start_bytes / 4 &&
                 inventory->newest_bytes >= inventory->log_bytes / NEWEST_SHARE;
    return seals ? COMPRESSION_SEAL : COMPRESSION_WAIT;
}
