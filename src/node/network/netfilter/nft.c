#include "node/network/netfilter/nft_internal.h"

#include "base/mem.h"
#include "node/host/exec.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>

enum { NAMES_SPACE = 1024, SEND_SPACE = 1024 * 1024 };

int nft_open(struct nft **out, struct error *err)
{
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_NETFILTER, SOCK_CLOEXEC);
    if (!socket || mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) < 0) {
        int rc = error_set(err, E_IO, "netfilter: %s", strerror(errno));
        if (socket) mnl_socket_close(socket);
        return rc;
    }
    struct nft *n = mem_new(struct nft);
    n->socket = socket;
    *out = n;
    return 0;
}

void nft_close(struct nft *n)
{
    mnl_socket_close(n->socket);
    mem_free(n);
}

/* --- transactions --- */

struct nlmsghdr *nft_batch_begin(struct nft_batch *b, unsigned type, unsigned flags, size_t space)
{
    struct nlmsghdr *h = mnl_nlmsg_put_header(buf_reserve(&b->messages, space + NAMES_SPACE));
    h->nlmsg_type = (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | type);
    h->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
    h->nlmsg_seq = ++b->sequence;
    struct nfgenmsg *g = mnl_nlmsg_put_extra_header(h, sizeof *g);
    g->nfgen_family = NFPROTO_INET;
    g->version = NFNETLINK_V0;
    return h;
}

void nft_batch_end(struct nft_batch *b, const struct nlmsghdr *message)
{
    b->messages.len += MNL_ALIGN(message->nlmsg_len);
}

static void batch_mark(struct nft_batch *b, unsigned type)
{
    struct nlmsghdr *h = nft_batch_begin(b, type, 0, 0);
    h->nlmsg_type = (uint16_t)type;
    struct nfgenmsg *g = mnl_nlmsg_get_payload(h);
    g->nfgen_family = AF_UNSPEC;
    g->res_id = htons(NFNL_SUBSYS_NFTABLES);
    nft_batch_end(b, h);
}

struct nft_batch nft_batch_new(const struct nft *n)
{
    struct nft_batch b = {.sequence = n->sequence};
    batch_mark(&b, NFNL_MSG_BATCH_BEGIN);
    return b;
}

int nft_errno_error(int number, struct error *err)
{
    /* EINTR means that a set changed while it was being read. */
    int code = number == ENOENT   ? E_NOTFOUND
               : number == EEXIST ? E_EXISTS
               : number == EINTR  ? E_BUSY
                                  : E_IO;
    return error_set(err, code, "nftables: %s", strerror(number));
}

/* Reads the kernel's replies to a transaction. The kernel processes the whole batch before the send returns, so the
 * replies are already queued. There is one for each message that failed, and one for the last message. */
static int answers_read(struct nft *n, struct error *err)
{
    int failed = 0;
    bool answered = false;
    for (;;) {
        ssize_t got = recv(mnl_socket_get_fd(n->socket), n->answer, NFT_ANSWER_MAX, MSG_DONTWAIT);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0 && errno == ENOBUFS) failed = failed ? failed : ENOBUFS;
        if (got < 0 && errno != ENOBUFS) break;
        int left = got < 0 ? 0 : (int)got;
        for (struct nlmsghdr *h = (struct nlmsghdr *)n->answer; mnl_nlmsg_ok(h, left);
             h = mnl_nlmsg_next(h, &left)) {
            if (h->nlmsg_type != NLMSG_ERROR) continue;
            const struct nlmsgerr *e = mnl_nlmsg_get_payload(h);
            answered = true;
            if (e->error && !failed) failed = -e->error;
        }
    }
    if (failed) return nft_errno_error(failed, err);
    return answered ? 0 : error_set(err, E_UNKNOWN, "nftables: the kernel did not answer");
}

static void send_space(struct nft *n, size_t size)
{
    int wanted = SEND_SPACE;
    while ((size_t)wanted < size + size / 4 && wanted < INT32_MAX / 4) wanted *= 2;
    if (wanted <= n->send_space) return;
    setsockopt(mnl_socket_get_fd(n->socket), SOL_SOCKET, SO_SNDBUFFORCE, &wanted, sizeof wanted);
    n->send_space = wanted;
}

static struct nlmsghdr *last_message(const struct nft_batch *b)
{
    size_t at = 0, last = 0;
    while (at < b->messages.len) {
        last = at;
        at += MNL_ALIGN(((const struct nlmsghdr *)(b->messages.data + at))->nlmsg_len);
    }
    return (struct nlmsghdr *)(b->messages.data + last);
}

int nft_batch_commit(struct nft *n, struct nft_batch *b, struct error *err)
{
    last_message(b)->nlmsg_flags |= NLM_F_ACK;
    batch_mark(b, NFNL_MSG_BATCH_END);
    n->sequence = b->sequence;
    send_space(n, b->messages.len);
    ssize_t sent = mnl_socket_sendto(n->socket, b->messages.data, b->messages.len);
    int rc = sent < 0 ? nft_errno_error(errno, err) : answers_read(n, err);
    buf_free(&b->messages);
    return rc;
}

int nft_commit(struct nft *n, const char *table, struct nft_changes *c, struct error *err)
{
    if (!nft_changes_size(c)) return 0;
    struct nft_batch b = nft_batch_new(n);
    nft_changes_write(c, table, &b);
    nft_changes_clear(c);
    return nft_batch_commit(n, &b, err);
}

static void table_message(struct nft_batch *b, unsigned type, struct str name, bool awake)
{
    char text[NFT_NAME_MAXLEN];
    snprintf(text, sizeof text, "%.*s", STR_ARGS(name));
    struct nlmsghdr *h = nft_batch_begin(b, type, 0, 0);
    mnl_attr_put_strz(h, NFTA_TABLE_NAME, text);
    if (awake) mnl_attr_put_u32(h, NFTA_TABLE_FLAGS, 0);
    nft_batch_end(b, h);
}

int nft_replace_tables(struct nft *n, const char *table, struct str old, struct error *err)
{
    struct nft_batch b = nft_batch_new(n);
    struct str name;
    if (table) table_message(&b, NFT_MSG_NEWTABLE, str_of(table), true);
    while (old.n && str_split(&old, ' ', &name))
        if (name.n) table_message(&b, NFT_MSG_DELTABLE, name, false);
    return nft_batch_commit(n, &b, err);
}

int nft_remove_tables(struct nft *n, const char *prefix, struct error *err)
{
    buf_auto struct buf names = BUF_INIT;
    int rc = nft_tables(n, prefix, &names, err);
    if (rc < 0 || !names.len) return rc;
    return nft_replace_tables(n, NULL, buf_str(&names), err);
}

int nft_run(const struct buf *text, struct error *err)
{
    mem_auto char *program = exec_find("nft");
    if (!program) {
        return error_set(err, E_NOTFOUND,
                         "the program nft is missing: install the package nftables");
    }
    buf_auto struct buf output = BUF_INIT;
    struct exec_options options = {.input = text->data, .input_len = text->len, .errors = &output};
    int rc = exec_run(EXEC(program, "-f", "-"), &options, NULL, err);
    /* Only the line with the cause is kept, because nft goes on to repeat the command, which may be very long. */
    const char *cause = rc && output.len ? strstr(output.data, "Error: ") : NULL;
    if (!cause) return rc;
    cause += strlen("Error: ");
    return error_set(err, rc, "nft: %.*s", (int)strcspn(cause, "\n"), cause);
}
