#include "api/page/page.h"

#include "api/encoding/accept.h"
#include "api/encoding/gzip.h"
#include "api/page/page_files.h"
#include "api/server/request.h"
#include "net/http_server/http_server.h"

/* The web UI shows user-supplied names and messages as text. If a bug ever lets markup through, this policy still keeps
 * the browser from running injected scripts and from exchanging data with other origins. */
#define PAGE_POLICY                                                                                \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; img-src 'self'; "             \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; "                                    \
    "require-trusted-types-for 'script'; trusted-types 'none'; "
#define POLICY_OF_PAGE PAGE_POLICY "style-src 'self'; frame-src 'self'; frame-ancestors 'none'\r\n"
/* The terminal emulator writes inline style sheets, so it runs in a separate frame with a looser policy. */
#define POLICY_OF_SHELL PAGE_POLICY "style-src 'self' 'unsafe-inline'; frame-ancestors 'self'\r\n"
#define PAGE_HEADERS                                                                               \
    "X-Content-Type-Options: nosniff\r\n"                                                          \
    "Referrer-Policy: no-referrer\r\n"                                                             \
    "Cross-Origin-Opener-Policy: same-origin\r\n"                                                  \
    "Cross-Origin-Resource-Policy: same-origin\r\n"                                                \
    "Cache-Control: no-cache\r\n"

static const char page_missing[] = "This build of Logship has no web UI: npm was missing when it "
                                   "was built. Install npm, and build it again.\n";

static void page_plain(struct http_exchange *x, int status, const char *headers, const char *text)
{
    http_reply(x, status, "text/plain; charset=utf-8", headers, text, strlen(text));
}

static const struct page_file *page_find(struct str name)
{
    const struct page_file *f = page_files;
    while (name.n && f->name && !str_is(name, f->name)) f++;
    return f->name ? f : NULL;
}

bool page_exists(void)
{
    return page_files[0].name != NULL;
}

void page_reply(struct http_exchange *x, struct str path)
{
    static const struct str root = STR(PAGE_ROOT);
    if (!page_exists()) {
        page_plain(x, 404, NULL, page_missing);
        return;
    }
    if (path.n < root.n) {
        /* Without the trailing slash, the UI's relative URLs would be wrong. */
        page_plain(x, 307, "Location: " PAGE_ROOT "\r\n", "");
        return;
    }
    const struct page_file *f = page_find((struct str){path.p + root.n, path.n - root.n});
    if (!f) {
        page_plain(x, 404, NULL, "There is no such file.\n");
        return;
    }
    buf_auto struct buf headers = BUF_INIT;
    bool packed = accept_gzip(http_header(x, "Accept-Encoding"));
    struct str body =
        packed ? (struct str){f->packed, f->packed_size} : (struct str){f->bytes, f->size};
    buf_puts(&headers, strcmp(f->name, "shell.html") == 0 ? POLICY_OF_SHELL : POLICY_OF_PAGE);
    buf_printf(&headers, PAGE_HEADERS "ETag: %s\r\n%s", f->etag, packed ? GZIP_HEADERS : "");
    bool known = str_is(http_header(x, "If-None-Match"), f->etag);
    http_reply(x, known ? 304 : 200, f->type, headers.data, body.p, known ? 0 : body.n);
}

void serve_page(struct request *r)
{
    page_reply(r->x, http_path(r->x));
}
