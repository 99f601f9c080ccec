#include "api/connect/html_links.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void put_marked(void *ctx, struct str link, struct buf *out)
{
    (void)ctx;
    buf_printf(out, "[%.*s]", (int)link.n, link.p);
}

static const char *const pages[][2] = {
    {"<a href=\"/x\">test</a>", "<a href=\"[/x]\">test</a>"},
    {"<IMG alt='a > b' SRC='/i.png'/>text", "<IMG alt='a > b' SRC='[/i.png]'/>text"},
    {"<form action=/go method=post>", "<form action=[/go] method=post>"},
    {"<object data=\"/d\"><p data=\"/d\">", "<object data=\"[/d]\"><p data=\"/d\">"},
    {"<script src=\"/s\">if (a<b) x='<a href=\"/no\">';</script><a href=\"/yes\">",
     "<script src=\"[/s]\">if (a<b) x='<a href=\"/no\">';</script><a href=\"[/yes]\">"},
    {"<!-- <a href=\"/no\"> --><a href=\"/yes\">", "<!-- <a href=\"/no\"> --><a href=\"[/yes]\">"},
    {"<!doctype html>1 < 2 <<a href=\"/x\"", "<!doctype html>1 < 2 <<a href=\"/x\""},
    {"it's <b>a 'quote</b> <a\nhref = \"/x\" >", "it's <b>a 'quote</b> <a\nhref = \"[/x]\" >"},
};

static void only_links_are_changed_however_the_page_is_cut(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof pages / sizeof *pages; i++)
        for (size_t piece = 1; piece < 100; piece = piece * 2 + 1) {
            struct html_links l = {.put_link = put_marked};
            buf_auto struct buf out = BUF_INIT;
            struct str page = str_of(pages[i][0]);
            for (size_t at = 0; at < page.n; at += piece)
                html_links_pass(
                    &l, (struct str){page.p + at, page.n - at < piece ? page.n - at : piece}, &out);
            html_links_pass(&l, (struct str){0}, &out);
            assert_string_equal(out.data, pages[i][1]);
            buf_free(&l.held);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_links_are_changed_however_the_page_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
