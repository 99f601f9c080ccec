#include "raft/wire/compressed_frame.h"

#include "base/mem.h"
#include "raft/wire/columns.h"

#include <zstd.h>

enum { FRAME_ZSTD_LEVEL = 3, COMPRESSIBLE_MIN = 1024 };

static const char compressed_prefix[] = {(char)0x92, WIRE_COMPRESSED};

static bool frame_is_compressed(struct str frame)
{
    return frame.n > sizeof compressed_prefix &&
           memcmp(frame.p, compressed_prefix, sizeof compressed_prefix) == 0;
}

/* The entries of APPEND and RECORDS frames are in an array at the end. Each one starts a row. */
static size_t frame_put_columns(struct str frame, struct buf *out)
{
    struct mp root = mp_read(frame.p, frame.n);
    struct mp entries = root.type == MP_ARRAY && root.count ? mp_at(root, root.count - 1) : root;
    /* The two numbers of a struct wire_stamp may follow the entries. */
    if (root.type == MP_ARRAY && root.count > 2 && entries.type == MP_INT)
        entries = mp_at(root, root.count - 3);
    if (entries.type != MP_ARRAY || entries.count >= COLUMNS_ROWS_MAX)
        return columns_encode(&frame, 1, out);
    mem_auto struct str *rows = mem_alloc((entries.count + 1) * sizeof *rows);
    const char *start = frame.p;
    size_t count = 0;
    for (struct mp_iter it = mp_items(entries); mp_iter_next(&it); start = it.value.raw.p)
        rows[count++] = (struct str){start, (size_t)(it.value.raw.p - start)};
    rows[count++] = (struct str){start, (size_t)(frame.p + frame.n - start)};
    return columns_encode(rows, count, out);
}

/* The differences start a new block of zstd, because their bytes have other frequencies than those of the rows. Returns
 * false if the result does not fit. */
static bool frame_run_zstd(struct str columns, size_t differences, ZSTD_outBuffer *out)
{
    ZSTD_inBuffer in = {columns.p, differences, 0};
    ZSTD_CCtx *context = ZSTD_createCCtx();
    if (!context) abort(); /* Running out of memory is fatal. */
    ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, FRAME_ZSTD_LEVEL);
    ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
    ZSTD_CCtx_setPledgedSrcSize(context, columns.n);
    size_t left = ZSTD_compressStream2(context, out, &in, ZSTD_e_flush);
    in.size = columns.n;
    if (!left) left = ZSTD_compressStream2(context, out, &in, ZSTD_e_end);
    ZSTD_freeCCtx(context);
    return !left;
}

bool frame_compress(struct buf *frame)
{
    enum { HEADER_MAX = 8 };
    buf_auto struct buf columns = BUF_INIT;
    if (frame->len < COMPRESSIBLE_MIN || frame->len > WIRE_FRAME_MAX) return false;
    size_t differences = frame_put_columns(buf_str(frame), &columns);
    size_t room = ZSTD_compressBound(columns.len);
    mem_auto char *bytes = mem_alloc(room);
    ZSTD_outBuffer out = {bytes, room, 0};
    if (columns.len > WIRE_FRAME_MAX || !frame_run_zstd(buf_str(&columns), differences, &out) ||
        out.pos + HEADER_MAX >= frame->len)
        return false;
    buf_clear(frame);
    buf_append(frame, compressed_prefix, sizeof compressed_prefix);
    mp_put_bin(frame, bytes, out.pos);
    return true;
}

/* Only the current format of zstd is accepted, so that its decoders for old formats never see the input. */
static bool frame_decode(struct str frame, struct buf *out)
{
    static const char magic[] = {0x28, (char)0xb5, 0x2f, (char)0xfd};
    if (!frame_is_compressed(frame)) return false;
    size_t n = frame.n - sizeof compressed_prefix;
    struct mp bin = mp_read(frame.p + sizeof compressed_prefix, n);
    if (bin.type != MP_BIN || bin.raw.n != n || bin.s.n < sizeof magic ||
        memcmp(bin.s.p, magic, sizeof magic) != 0 ||
        ZSTD_findFrameCompressedSize(bin.s.p, bin.s.n) != bin.s.n)
        return false;
    unsigned long long size = ZSTD_getFrameContentSize(bin.s.p, bin.s.n);
    if (size > WIRE_FRAME_MAX) return false; /* This includes the codes for an unknown size. */
    mem_auto char *columns = mem_alloc(size + 1);
    return ZSTD_decompress(columns, size, bin.s.p, bin.s.n) == size &&
           columns_decode((struct str){columns, size}, WIRE_FRAME_MAX, out);
}

int frame_expand(struct str frame, struct buf *out, struct error *err)
{
    if (frame_decode(frame, out)) return 0;
    return error_set(err, E_INVALID, "a compressed frame is damaged or too long");
}

int frame_read(struct str frame, struct buf *space, struct wire *out, struct error *err)
{
    if (!frame_is_compressed(frame)) return wire_read(frame, out, err);
    buf_clear(space);
    int rc = frame_expand(frame, space, err);
    return rc ? rc : wire_read(buf_str(space), out, err);
}
