using System.Net;

namespace Barnabas.WebConsole.Tests;

/// <summary>Tests static file serving and cross-origin protection.</summary>
public sealed class PagesTests
{
    [Fact]
    public async Task Content_security_policy_allows_only_the_scripts_of_the_index_page()
    {
        await using var console = await TestConsole.StartAsync();
        foreach (var path in (string[])["/", "/topics/orders"])
        {
            var page = await console.SendAsync(path);
            Assert.Equal(TestConsole.FirstPage, await page.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
            // printf 'start()' | openssl dgst -sha256 -binary | base64
            Assert.Contains(
                "script-src 'self' 'wasm-unsafe-eval' 'sha256-DIm7WJS6ZKDYe5qFLPy+h4JFI9Bol5QmYC57mt3Fb00=';",
                page.Headers.GetValues("Content-Security-Policy").Single(),
                StringComparison.Ordinal
            );
            Assert.Equal("no-cache", page.Headers.CacheControl!.ToString());
        }
    }

    [Theory]
    [InlineData("/app.0123456789.js", "gzip, deflate", "plain", null)]
    [InlineData("/app.0123456789.js", "gzip, br", "by br", "br")]
    [InlineData("/large.wasm", "", "by gzip", "gzip")]
    public async Task Static_files_are_served_precompressed(string path, string accepted, string content, string? encoding)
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
    public async Task Unknown_path_returns_404(string path)
    {
        await using var console = await TestConsole.StartAsync();
        Assert.Equal(HttpStatusCode.NotFound, (await console.SendAsync(path)).StatusCode);
    }

    [Fact]
    public async Task Cross_origin_requests_and_unknown_hosts_are_rejected()
    {
        await using var console = await TestConsole.StartAsync();
        Assert.Equal(HttpStatusCode.MisdirectedRequest, (await console.SendAsync("/api/topics", headers: ("Host", "other.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await console.SendAsync("/api/topics", headers: ("Sec-Fetch-Site", "cross-site"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await console.SendAsync("/api/topics", headers: ("Origin", "http://other.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await console.SendAsync("/index.html", HttpMethod.Post)).StatusCode);
    }
}
