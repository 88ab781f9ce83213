using System.Net;

namespace Barnabas.WebConsole.Tests;

/// <summary>What browsers get, and what other sites do not.</summary>
public sealed class PagesTests
{
    [Fact]
    public async Task The_first_page_allows_its_own_scripts_and_no_others()
    {
        await using var console = await TestConsole.StartAsync();
        foreach (var path in (string[])["/", "/topics/orders"])
        {
            var page = await console.SendAsync(path);
            Assert.Equal(TestConsole.FirstPage, await page.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
            // printf 'start()' | openssl dgst -sha256 -binary | base64
            Assert.Contains(
                "script-src 'self' 'wasm-unsafe-eval' 'sha256-DIm7WJS6ZKDYe5qFLPy+h4JFI9Bol5QmYC57mt3Fb00=';",
                page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
            Assert.Equal("no-cache", page.Headers.CacheControl!.ToString());
        }
    }

    [Theory]
    [InlineData("/app.0123456789.js", "gzip, deflate", "plain", null)]
    [InlineData("/app.0123456789.js", "gzip, br", "by br", "br")]
    [InlineData("/large.wasm", "", "by gzip", "gzip")]
    public async Task Files_come_packed_where_the_browser_unpacks_them(string path, string accepted, string content, string? encoding)
    {
        await using var console = await TestConsole.StartAsync();
        var file = await console.SendAsync(path, headers: ("Accept-Encoding", accepted));
        Assert.Equal(content, await file.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.Equal(encoding, file.Content.Headers.ContentEncoding.FirstOrDefault());
    }

    [Theory]
    [InlineData("/missing.js")]
    [InlineData("/..%2f..%2fetc/passwd.txt")]
    [InlineData("/api/nothing")]
    public async Task What_is_not_there_is_not_found(string path)
    {
        await using var console = await TestConsole.StartAsync();
        Assert.Equal(HttpStatusCode.NotFound, (await console.SendAsync(path)).StatusCode);
    }

    [Fact]
    public async Task Other_sites_learn_nothing()
    {
        await using var console = await TestConsole.StartAsync();
        Assert.Equal(HttpStatusCode.MisdirectedRequest, (await console.SendAsync("/api/topics", headers: ("Host", "other.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await console.SendAsync("/api/topics", headers: ("Sec-Fetch-Site", "cross-site"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await console.SendAsync("/api/topics", headers: ("Origin", "http://other.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await console.SendAsync("/index.html", HttpMethod.Post)).StatusCode);
    }
}
