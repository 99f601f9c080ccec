#include "node/host/service_manager.h"

#include "base/mem.h"
#include "base/redact.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static istr notify_socket;

void service_manager_open(void)
{
    const char *path = getenv("NOTIFY_SOCKET");
    if (path) notify_socket = istr_of(path);
    unsetenv("NOTIFY_SOCKET");
}

bool service_manager_is_shutting_down(void)
{
    const struct exec_options options = {.timeout_ms = 10 * 1000};
    buf_auto struct buf state = BUF_INIT;
    if (!path_exists("/run/systemd/system")) return false;
    /* The exit status is nonzero for every state but "running", so only the output matters. */
    (void)exec_run(EXEC("systemctl", "is-system-running"), &options, &state, NULL);
    return str_starts(buf_str(&state), "stopping");
}

/* This sends the datagram that sd_notify(3) specifies. A leading "@" stands for the abstract namespace. */
void service_manager_extend_timeout(unsigned ms)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    size_t length = str_of(notify_socket).n;
    if (!length || length >= sizeof to.sun_path) return;
    memcpy(to.sun_path, notify_socket, length);
    if (to.sun_path[0] == '@') to.sun_path[0] = '\0';
    mem_auto char *text = mem_printf("EXTEND_TIMEOUT_USEC=%llu", ms * 1000ULL);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || sendto(fd, text, strlen(text), MSG_NOSIGNAL, (struct sockaddr *)&to,
                         (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length)) < 0)
        trace_warn("node", "systemd may not wait for the pods to terminate: %s", strerror(errno));
    if (fd >= 0) close(fd);
}

int service_manager_put_journal(struct buf *out, struct error *err)
{
    const struct exec_options options = {.timeout_ms = 20 * 1000};
    buf_auto struct buf text = BUF_INIT;
    int rc =
        exec_run(EXEC("journalctl", "--no-pager", "--output=cat", "--lines=3000",
                      "--unit=logship-master", "--unit=logship-file-broker", "--unit=logship-node"),
                 &options, &text, err);
    if (!rc && !text.len) return error_set(err, E_IO, "the journal has no messages of Logship");
    if (!rc) redact_put_log(buf_str(&text), out);
    return rc;
}
