#include "terminal/pager.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "terminal/grid.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

static bool colors_are_kept;

void output_keep_colors(void)
{
    colors_are_kept = output_has_colors();
}

bool output_has_colors(void)
{
    if (colors_are_kept) return true;
    const char *off = getenv("NO_COLOR"), *terminal = getenv("TERM");
    return isatty(STDOUT_FILENO) && !(off && *off) && terminal && strcmp(terminal, "dumb") != 0;
}

void output_fit_tables(void)
{
    struct winsize size = {0};
    if (!ioctl(STDOUT_FILENO, TIOCGWINSZ, &size)) grid_set_width(size.ws_col);
}

static FILE *pager_start(void)
{
    const char *pager = getenv("PAGER");
    if (!isatty(STDOUT_FILENO)) return NULL;
    mem_auto char *less = pager ? NULL : exec_find("less");
    if (!pager) pager = less ? "less" : "";
    if (!*pager || strcmp(pager, "cat") == 0) return NULL;
    /* These flags make less exit if the text fits on one screen, show colors, and leave the text on the screen. */
    setenv("LESS", "FRX", 0);
    setenv("LV", "-c", 0);
    return popen(pager, "w"); // NOLINT: the user's own command, which setenv does not free
}

void output_show(struct str text)
{
    fflush(stdout);
    FILE *pager = pager_start();
    /* The pager handles Ctrl-C. */
    void (*before)(int) = pager ? signal(SIGINT, SIG_IGN) : NULL;
    size_t written = fwrite(text.p, 1, text.n, pager ? pager : stdout);
    if (!pager) {
        fflush(stdout);
        return;
    }
    int status = pclose(pager);
    signal(SIGINT, before);
    enum { NOT_FOUND = 127 };
    if (written == text.n && WIFEXITED(status) && WEXITSTATUS(status) == NOT_FOUND)
        fwrite(text.p, 1, text.n, stdout);
}

void output_show_grid(struct grid *g)
{
    buf_auto struct buf text = BUF_INIT;
    grid_write(g, output_has_colors(), &text);
    output_show(buf_str(&text));
    grid_free(g);
}
