#include "client/ui/browser.h"

#include "base/mem.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

enum { BROWSER_START_MS = 20 * 1000 };

struct browser {
    uv_process_t process;
    uv_timer_t timer;
    char file[512];
};

static void browser_remove_file(uv_timer_t *timer)
{
    unlink(container_of(timer, struct browser, timer)->file);
}

/* Browsers installed with Snap or Flatpak can read only the home directory, so they cannot open this file. It is still
 * not put there, because it contains the secret and would be left behind if this program were killed. */
static bool browser_write_file(struct browser *b, const char *link)
{
    const char *dir = getenv("XDG_RUNTIME_DIR");
    snprintf(b->file, sizeof b->file, "%s/logship-ui-XXXXXX.html", dir && *dir ? dir : "/tmp");
    int fd = mkstemps(b->file, 5); /* The file is created with mode 0600. */
    if (fd < 0) return false;
    dprintf(fd, "<!doctype html><meta http-equiv=\"refresh\" content=\"0;url=%s\">\n", link);
    return close(fd) == 0;
}

bool browser_open(struct uv_loop_s *loop, const char *link)
{
    const char *x11 = getenv("DISPLAY"), *wayland = getenv("WAYLAND_DISPLAY");
    if (!(x11 && *x11) && !(wayland && *wayland)) return false;
    struct browser *b = mem_new(struct browser);
    if (!browser_write_file(b, link)) {
        mem_free(b);
        return false;
    }
    char *args[] = {"xdg-open", b->file, NULL};
    /* The browser's output is discarded, because browsers are noisy. */
    uv_stdio_container_t output[3] = {0};
    uv_timer_init(loop, &b->timer);
    uv_timer_start(&b->timer, browser_remove_file, BROWSER_START_MS, 0);
    int rc = uv_spawn(loop, &b->process,
                      &(uv_process_options_t){.file = args[0],
                                              .args = args,
                                              .flags = UV_PROCESS_DETACHED,
                                              .stdio_count = 3,
                                              .stdio = output});
    if (rc) unlink(b->file);
    return rc == 0;
}
