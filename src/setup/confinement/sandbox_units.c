#include "setup/confinement/sandbox_units.h"

#include "setup/confinement/confinement.h"
#include "setup/machine/machine.h"

#include <fnmatch.h>

#define GENERATED "# 'logship master prepare' writes this file before each start of the master.\n"
/* The broker stops after the master, which needs it to the end, and restarts with it. If it cannot start, systemd gives
 * up and closes the socket, so that the master's calls fail instead of waiting. */
#define BROKER_UNIT                                                                                \
    GENERATED "[Unit]\n"                                                                           \
              "Description=Logship file broker\n"                                                  \
              "Documentation=man:logship(1)\n"                                                     \
              "PartOf=" SANDBOX_MASTER_UNIT "\n"                                                   \
              "Before=" SANDBOX_MASTER_UNIT "\n"                                                   \
              "IgnoreOnIsolate=yes\n"                                                              \
              "StartLimitBurst=20\n\n"

/* Writes a path for a setting that systemd splits into words `rounds` times. Each round removes one backslash from
 * before a character. */
static void put_path(struct buf *out, const char *path, unsigned rounds)
{
    for (; *path; path++) {
        for (unsigned i = strchr(" \t:\"'\\", *path) ? (1U << rounds) - 1 : 0; i; i--)
            buf_putc(out, '\\');
        if (*path == '%') buf_putc(out, '%');
        buf_putc(out, *path == '\n' || *path == '\r' ? '?' : *path);
    }
}

void sandbox_put_broker_socket(struct buf *out, const char *broker_dir)
{
    /* The broker itself checks who connects. */
    buf_printf(out,
               BROKER_UNIT "[Socket]\n"
                           "ListenStream=%s/" CONFINEMENT_SOCKET "\n"
                           "SocketMode=0666\n"
                           "RemoveOnStop=yes\n",
               broker_dir);
}

void sandbox_put_broker_service(struct buf *out, const char *broker_dir, const char *program,
                                const char *working_dir)
{
    buf_puts(out, BROKER_UNIT "[Service]\nExecStart=\"");
    put_path(out, program, 0);
    buf_puts(out, "\" master broker\nWorkingDirectory=");
    put_path(out, working_dir, 0);
    buf_printf(out,
               "\nEnvironment=" CONFINEMENT_VARIABLE "=%s\n"
               "# After a rollback, the older program rejects this command with status 2.\n"
               "SuccessExitStatus=2\n"
               "OOMScoreAdjust=-999\n"
               "CapabilityBoundingSet=CAP_DAC_OVERRIDE\n"
               "NoNewPrivileges=yes\n"
               "RestrictAddressFamilies=none\n"
               "RestrictNamespaces=yes\n"
               "RestrictRealtime=yes\n"
               "RestrictSUIDSGID=yes\n"
               "LockPersonality=yes\n"
               "MemoryDenyWriteExecute=yes\n"
               "SystemCallArchitectures=native\n"
               "SystemCallFilter=@system-service\n"
               "SystemCallFilter=~@privileged @resources\n"
               "SystemCallErrorNumber=EPERM\n",
               broker_dir);
}

bool sandbox_hides(const char *path)
{
    return fnmatch("/@(dev|home|root|run/user|tmp|var/tmp)?(/*)", path, FNM_EXTMATCH) == 0;
}

bool sandbox_may_write(const char *path)
{
    return fnmatch(MACHINE_DATA_DIR "?(/*)", path, FNM_EXTMATCH) == 0;
}

#define REMOVE_UNLESS_SET(variable)                                                                \
    "+/bin/sh -c 'test -n \"$$" variable "\" || { rm -f " SANDBOX_DROP_IN                          \
    "; systemctl daemon-reload; }'"

static void put_setting(struct buf *drop_in, const char *name)
{
    /* clang-format off */
    static const char head[] = GENERATED
        "[Service]\n"
        "# These mounts would hide the keys from an older master, so the file removes itself after a rollback.\n"
        "ExecStartPre=" REMOVE_UNLESS_SET(CONFINEMENT_VARIABLE) "\n"
        "# A preparation may have failed because the mounts hide the program, so the file is then removed too.\n"
        "ExecStopPost=" REMOVE_UNLESS_SET("EXIT_CODE") "\n"
        "# Some versions of systemd apply the umask to the parents that they create for a mount.\n"
        "UMask=0022\n";
    /* clang-format on */
    if (!drop_in->len) buf_puts(drop_in, head);
    buf_printf(drop_in, "%s=", name);
}

void sandbox_put_cover(struct buf *drop_in, const char *dir)
{
    /* The unit's ReadWritePaths would override TemporaryFileSystem for the same directory. */
    if (strcmp(dir, MACHINE_DATA_DIR) == 0) {
        put_setting(drop_in, "ReadWritePaths");
        buf_putc(drop_in, '\n');
    }
    put_setting(drop_in, "TemporaryFileSystem");
    put_path(drop_in, dir, 2);
    buf_puts(drop_in, ":ro\n");
}

/* The source is optional, so that the next preparation still starts after the directory has been moved. */
void sandbox_put_mount(struct buf *drop_in, const char *source, const char *target, bool may_write)
{
    put_setting(drop_in, may_write ? "BindPaths" : "BindReadOnlyPaths");
    buf_putc(drop_in, '-');
    put_path(drop_in, source, 1);
    buf_putc(drop_in, ':');
    put_path(drop_in, target, 1);
    buf_putc(drop_in, '\n');
}
